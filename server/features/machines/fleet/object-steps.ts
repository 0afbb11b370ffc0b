// Builds the steps that create or update networks, services and stacks.
import type { MutationInputs } from '../../../../shared/generated/mutations.ts';
import type { MutationRequest } from '../../../operations/mutation.ts';
import { orderStacks, toObjectKey } from '../../deploy/stacks/order.ts';
import type { NetworkComparison } from './compare-networks.ts';
import type { ServiceComparison } from './compare-services.ts';
import type { StackComparison } from './compare-stacks.ts';
import { type FleetStep, stepStages } from './fleet-plan.ts';
import { rolloutPath } from './unfinished-rollouts.ts';

export const buildNetworkSteps = (
  clusterId: string | null,
  comparisons: readonly NetworkComparison[],
): FleetStep[] =>
  comparisons.flatMap(({ entry, network, differences }) =>
    network
      ? []
      : [
          {
            key: `network:${entry.name}`,
            stage: stepStages.networks,
            mutation: 'createNetwork',
            input: { cluster: clusterId, ...entry.input },
            kind: 'NETWORK' as const,
            id: null,
            name: entry.name,
            ready: clusterId !== null,
            differences,
          },
        ],
  );

/**
 * Picks the top-level input fields that differ. A nested object is sent in full, and the other fields stay
 * unchanged.
 */
const pickChangedInput = ({
  entry,
  differences,
}: ServiceComparison): Partial<MutationInputs['updateService']> => {
  const changed = new Set(
    differences.filter(({ changeable }) => changeable).map(({ path }) => path.split('.', 1)[0]),
  );
  return Object.fromEntries(Object.entries(entry.input).filter(([field]) => changed.has(field)));
};

const selectMutation = (clusterId: string | null, comparison: ServiceComparison): MutationRequest => {
  const { entry, service } = comparison;
  if (!service) return { mutation: 'createService', input: { cluster: clusterId, ...entry.input } };
  const { deadlineSeconds = null } = entry.input;
  const rollout = comparison.differences.find(({ path }) => path === rolloutPath);
  if (rollout) {
    // An update to the current labels writes nothing, and only waits for the tasks.
    const change = rollout.actual === 'paused' ? { forceUpdate: true } : { labels: service.labels };
    return {
      mutation: 'updateService',
      input: { cluster: clusterId, service: service.id, ...change, deadlineSeconds },
    };
  }
  const { replicas, ...otherFields } = pickChangedInput(comparison);
  if (Object.keys(otherFields).length === 0)
    return {
      mutation: 'scaleService',
      input: {
        cluster: clusterId,
        services: [{ service: service.id, replicas: replicas ?? 0 }],
        deadlineSeconds,
      },
    };
  return {
    mutation: 'updateService',
    input: { cluster: clusterId, service: service.id, ...pickChangedInput(comparison), deadlineSeconds },
  };
};

export const buildServiceSteps = (
  clusterId: string | null,
  comparisons: readonly ServiceComparison[],
): FleetStep[] =>
  comparisons.flatMap((comparison) => {
    const differences = comparison.differences.filter(({ changeable }) => changeable);
    if (differences.length === 0) return [];
    const request = selectMutation(clusterId, comparison);
    return [
      {
        key: `service:${comparison.entry.name}`,
        stage: stepStages.services,
        ...request,
        mayNeedHostAccess: request.mutation !== 'scaleService',
        networks: comparison.entry.input.networks ?? [],
        kind: 'SERVICE' as const,
        id: comparison.service?.id ?? null,
        name: comparison.entry.name,
        ready: clusterId !== null,
        differences,
      },
    ];
  });

export const buildStackSteps = (
  clusterId: string | null,
  comparisons: readonly StackComparison[],
): FleetStep[] => {
  const created = new Set(comparisons.flatMap(({ creates }) => creates.map(toObjectKey)));
  return orderStacks(
    comparisons
      .filter(({ differences }) => differences.length > 0)
      .map((comparison) => ({ ...comparison, name: comparison.entry.name })),
  ).map(({ name, input, differences, needs }) => ({
    key: `stack:${name}`,
    stage: stepStages.services,
    mutation: 'deployStack',
    mayNeedHostAccess: true,
    input: { ...input, cluster: clusterId } as MutationInputs['deployStack'],
    kind: 'STACK' as const,
    id: null,
    name,
    ready: clusterId !== null && input !== null,
    needsEarlierStack: needs.some((object) => created.has(toObjectKey(object))),
    differences,
  }));
};
