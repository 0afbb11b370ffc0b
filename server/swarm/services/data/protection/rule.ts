// The shared rule of a cluster that protects its data: it turns the risks that warnings declare into a safety check.

import { followsPin } from '../../../../../shared/service-pins.ts';
import type { Guard, Operation, Warning } from '../../../../operations/operation.ts';
import type { Operations } from '../../../../operations/operations.ts';
import type { Rule } from '../../../../operations/rules.ts';
import { listSubjects } from '../../../../operations/task-effect.ts';
import { isDataGuard, mergeGuards, overridesProtection } from '../../../../operations/validation.ts';
import type { Writes } from '../../../../operations/writes.ts';
import {
  formatSubject,
  pickFindingDetails,
  serviceSubject,
  withMessage,
} from '../../../../platform/finding.ts';
import { formatNames } from '../../../../platform/format-names.ts';
import { formatNextStep, nextStep } from '../../../../platform/next-step.ts';
import type { Cluster } from '../../../clusters/cluster.ts';
import type { Clusters } from '../../../clusters/registry.ts';
import { type DataRecord, formatRecord } from '../inventory/record.ts';
import { isInUse, type UsedDataDeps } from './used-data.ts';

type Deps = UsedDataDeps & { clusters: Clusters; operations: () => Pick<Operations, 'listOpen'> };

/** The message of a warning may advise on a change that is about to run, so a refusal lists the steps instead. */
const toGuard = (warning: Warning): Guard => ({
  guard: 'PROTECTED_DATA',
  message:
    warning.subjects?.length && warning.nextSteps?.length
      ? [...warning.subjects.map(formatSubject), ...warning.nextSteps.map(formatNextStep)].join('. ')
      : warning.message,
  ...pickFindingDetails(warning),
});

/** The action or one of its steps may have failed a check for the same data already. */
const isCovered = ({ subjects = [] }: Guard, guards: readonly Guard[]): boolean => {
  const names = guards.filter(isDataGuard).flatMap((guard) => guard.subjects?.map(({ name }) => name) ?? []);
  return subjects.length > 0 && subjects.every(({ name }) => names.includes(name));
};

/** Taking nodes out of service moves only their own tasks. Any other change may start a task that waits. */
const mayBeAffected = ({ traits }: Operation, { nodes }: Writes, { nodeId, hostId }: DataRecord): boolean =>
  !traits?.outOfService ||
  !nodes ||
  nodes.activates === true ||
  nodes.targets.some(({ id }) => id === nodeId || id === hostId);

/** Without the workload, only the inventory tells whether there is data to lose. */
const checkInventory = (deps: Deps, cluster: Cluster, operation: Operation, writes: Writes): Guard[] => {
  const isPinned = ({ role, serviceId }: DataRecord): boolean => {
    const service = deps.state.service(cluster.id, serviceId ?? '');
    // No pin keeps an anonymous volume.
    return role === 'HOME' && service !== null && followsPin(service);
  };
  const data = deps.dataTracker
    .listInCluster(cluster.id)
    .filter((record) => record.role !== 'OTHER' && isInUse(deps, cluster, record) && !isPinned(record))
    .filter((record) => mayBeAffected(operation, writes, record))
    .map((record) => ({ ...record, name: record.serviceName ?? record.source }));
  if (data.length === 0) return [];
  const names = formatNames([...new Set(data.map(({ name }) => name))].sort(), 3);
  return [
    withMessage({
      guard: 'PROTECTED_DATA',
      title: `Skep cannot read the services, so it cannot tell whether the data of ${names} is at risk`,
      subjects: listSubjects(data, (record) =>
        serviceSubject(record, `may lose the ${formatRecord({ ...record, serviceName: null })}`),
      ),
      nextSteps: [nextStep('Try again in a moment')],
    }),
  ];
};

/** It must be the last rule, because the others can declare risks too. */
export const createProtectedDataRule = (deps: Deps): Rule => ({
  validate: async (operation, writes, { guards = [], warnings = [], effect }) => {
    const cluster = deps.clusters.find(operation.clusterId ?? '');
    if (!cluster?.protectData) return {};
    const parents = deps
      .operations()
      .listOpen()
      .filter(({ id }) => id === operation.parentId);
    const lineage = [operation, ...parents];
    if (lineage.some(({ traits }) => traits?.checksDataItself)) return {};

    const risks = [...warnings, ...(effect?.warnings ?? [])].filter(({ dataRisk }) => dataRisk);
    const known = risks.filter(({ dataRisk }) => dataRisk !== 'UNKNOWN');
    const isUnread = effect?.hasUnknownMounts || known.length < risks.length;
    const added = [
      ...known.map(toGuard),
      ...(isUnread ? checkInventory(deps, cluster, operation, writes) : []),
    ].filter((guard) => !isCovered(guard, guards));
    // An implied override is recorded like an explicit one, so that no client has to know what implies it.
    const hasFailed = [...guards, ...added].some(({ guard }) => guard === 'PROTECTED_DATA');
    if (hasFailed && lineage.some(overridesProtection))
      operation.overrides = [...new Set([...operation.overrides, 'PROTECTED_DATA' as const])];
    return { guards: mergeGuards(added) };
  },
});
