// Builds the steps that join hosts and give nodes their declared role, availability and labels.

import type { MutationRequest } from '../../../operations/mutation.ts';
import { joinRolePermissions } from '../../../platform/additional-permissions.ts';
import type { Availability, NodeRole } from '../../../swarm/clusters/observe/observation.ts';
import type { NodeComparison } from './compare-nodes.ts';
import type { FleetDocument } from './document.ts';
import { type Difference, type FleetStep, stepStages } from './fleet-plan.ts';
import type { FleetState } from './state.ts';

type JoiningHost = NodeComparison & { node: null };
const isJoining = (comparison: NodeComparison): comparison is JoiningHost =>
  comparison.node === null && !comparison.differences.some(({ isSkipped }) => isSkipped);

const getAddresses = ({ entry }: NodeComparison) => ({
  advertiseAddr: entry.advertiseAddr,
  listenAddr: entry.listenAddr,
  dataPathAddr: entry.dataPathAddr,
});

/** Builds the `initCluster` step for the document's first manager. */
export const buildInitStep = (
  document: FleetDocument,
  founder: NodeComparison,
  cluster: Difference,
): FleetStep => ({
  key: `init:${founder.host.name}`,
  stage: stepStages.init,
  mutation: 'initCluster',
  input: { host: founder.host.id, name: document.cluster, ...getAddresses(founder), ...document.init },
  kind: 'CLUSTER',
  id: null,
  name: document.cluster,
  ready: true,
  differences: [cluster, ...founder.differences],
});

const buildJoinStep = (
  clusterId: string | null,
  joining: readonly NodeComparison[],
  role: NodeRole,
  availability: Availability,
): FleetStep[] => {
  const selected = joining.filter(({ entry }) => entry.role === role && entry.availability === availability);
  if (selected.length === 0) return [];
  const keySuffix = availability === 'ACTIVE' ? '' : `:${availability.toLowerCase()}`;
  return [
    {
      key: `join-${role.toLowerCase()}s${keySuffix}`,
      stage: role === 'MANAGER' ? stepStages.joinManagers : stepStages.joinWorkers,
      mutation: 'joinHosts',
      additionalPermissions: joinRolePermissions[role],
      input: {
        cluster: clusterId,
        role,
        availability,
        hosts: selected.map((comparison) => ({
          host: comparison.host.id,
          ...getAddresses(comparison),
          labels: comparison.entry.labels,
        })),
      },
      kind: 'HOST',
      id: selected.length === 1 ? (selected[0]?.host.id ?? null) : null,
      name: selected.map(({ host }) => host.name).join(', '),
      ready: clusterId !== null,
      differences: selected.flatMap(({ differences }) => differences),
    },
  ];
};

/**
 * Builds one step for the nodes that differ at the matching paths. A node that does not exist yet is
 * identified by its host's id.
 */
const buildNodesStep = (
  { cluster }: FleetState,
  comparisons: readonly NodeComparison[],
  matchesPath: (path: string) => boolean,
  step: Pick<FleetStep, 'key' | 'stage'>,
  toRequest: (input: { cluster: string | null; nodes: string[] }) => MutationRequest,
): FleetStep[] => {
  const selectDifferences = (comparison: NodeComparison): Difference[] =>
    comparison.differences.filter(
      ({ kind, path, isSkipped }) => kind === 'NODE' && matchesPath(path) && !isSkipped,
    );
  const selected = comparisons.filter((comparison) => selectDifferences(comparison).length > 0);
  if (selected.length === 0) return [];
  return [
    {
      ...step,
      ...toRequest({
        cluster: cluster?.id ?? null,
        nodes: selected.map(({ node, host }) => node?.id ?? host.id),
      }),
      kind: 'NODE',
      id: selected.length === 1 ? (selected[0]?.node?.id ?? null) : null,
      name: selected.map(({ host }) => host.name).join(', '),
      ready: cluster !== null && selected.every(({ node }) => node !== null),
      differences: selected.flatMap(selectDifferences),
    },
  ];
};

const buildLabelSteps = (state: FleetState, comparisons: readonly NodeComparison[]): FleetStep[] =>
  comparisons.flatMap((comparison) => {
    const differs = (key: string): boolean =>
      comparison.differences.some(({ kind, path }) => kind === 'NODE' && path === `labels.${key}`);
    const set = comparison.entry.labels.filter(({ key }) => differs(key));
    const remove = comparison.entry.withoutLabels.filter(differs);
    return buildNodesStep(
      state,
      [comparison],
      (path) => path.startsWith('labels.'),
      { key: `labels:${comparison.host.name}`, stage: stepStages.labels },
      (input) => ({ mutation: 'updateNodeLabels', input: { ...input, set, remove } }),
    );
  });

const buildRoleStep = (
  state: FleetState,
  comparisons: readonly NodeComparison[],
  role: NodeRole,
): FleetStep[] => {
  const stageName = role === 'MANAGER' ? 'promote' : 'demote';
  return buildNodesStep(
    state,
    comparisons.filter(({ entry }) => entry.role === role),
    (path) => path === 'role',
    { key: stageName, stage: stepStages[stageName] },
    (input) => ({ mutation: `${stageName}Nodes`, input }),
  );
};

/** Draining uses drainNodes, which drains one node at a time and waits until it is empty. */
const buildAvailabilityStep = (
  state: FleetState,
  comparisons: readonly NodeComparison[],
  availability: Availability,
): FleetStep[] => {
  const stageName = availability.toLowerCase() as Lowercase<Availability>;
  return buildNodesStep(
    state,
    comparisons.filter(({ entry }) => entry.availability === availability),
    (path) => path === 'availability',
    { key: `availability:${stageName}`, stage: stepStages[stageName] },
    (input) =>
      availability === 'DRAIN'
        ? { mutation: 'drainNodes', input }
        : { mutation: 'setNodeAvailability', input: { ...input, availability } },
  );
};

/** @param founder the host on which the cluster is created. It is also in `comparisons`. */
export const buildNodeSteps = (
  state: FleetState,
  comparisons: readonly NodeComparison[],
  founder: NodeComparison | null,
): FleetStep[] => {
  const clusterId = state.cluster?.id ?? null;
  const joining = comparisons.filter((comparison) => isJoining(comparison) && comparison !== founder);
  const buildJoinSteps = (role: NodeRole): FleetStep[] =>
    (['ACTIVE', 'PAUSE', 'DRAIN'] as const).flatMap((availability) =>
      buildJoinStep(clusterId, joining, role, availability),
    );
  return [
    ...buildJoinSteps('MANAGER'),
    ...buildJoinSteps('WORKER'),
    ...buildLabelSteps(state, comparisons),
    ...buildAvailabilityStep(state, comparisons, 'ACTIVE'),
    ...buildRoleStep(state, comparisons, 'MANAGER'),
    ...buildRoleStep(state, comparisons, 'WORKER'),
    ...buildAvailabilityStep(state, comparisons, 'PAUSE'),
    ...buildAvailabilityStep(state, comparisons, 'DRAIN'),
  ];
};
