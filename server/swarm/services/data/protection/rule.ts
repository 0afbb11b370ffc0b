// The shared rule of a cluster that protects its data: it turns the risks that warnings declare into a safety check.

import type { Guard, Operation, Warning } from '../../../../operations/operation.ts';
import type { Operations } from '../../../../operations/operations.ts';
import type { Rule } from '../../../../operations/rules.ts';
import { isDataGuard, mergeGuards, overridesProtection } from '../../../../operations/validation.ts';
import type { Writes } from '../../../../operations/writes.ts';
import { formatSubject, pickFindingDetails } from '../../../../platform/finding.ts';
import { formatStepWithFlags } from '../../../../platform/next-step.ts';
import { protectsData } from '../../../clusters/cluster.ts';
import type { Clusters } from '../../../clusters/registry.ts';
import type { DataRecord } from '../inventory/record.ts';
import { findDataRisks } from './find-data-risks.ts';
import { listLineage } from './open-requests.ts';
import type { UsedDataDeps } from './used-data.ts';

type Deps = UsedDataDeps & { clusters: Clusters; operations: () => Pick<Operations, 'listOpen'> };

/** The message of a warning may advise on a change that is about to run, so a refusal lists the steps instead. */
const toGuard = (warning: Warning): Guard => ({
  guard: 'PROTECTED_DATA',
  message:
    warning.subjects?.length && warning.nextSteps?.length
      ? [...warning.subjects.map(formatSubject), ...warning.nextSteps.map(formatStepWithFlags)].join('. ')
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

/** It must come after the rules that declare risks. */
export const createProtectedDataRule = (deps: Deps): Rule => ({
  validate: async (operation, writes, { guards = [], warnings = [], effect }) => {
    const cluster = deps.clusters.find(operation.clusterId ?? '');
    if (!cluster || !protectsData(cluster)) return {};
    const lineage = listLineage(deps.operations().listOpen(), operation);
    if (lineage.some(({ traits }) => traits?.checksDataItself)) return {};

    const { known, unchecked } = findDataRisks(
      deps,
      cluster,
      { warnings: [...warnings, ...(effect?.warnings ?? [])], hasUnknownMounts: effect?.hasUnknownMounts },
      (record) => mayBeAffected(operation, writes, record),
    );
    const added = [...known.map(toGuard), ...unchecked].filter((guard) => !isCovered(guard, guards));
    // An implied override is recorded like an explicit one, so that no client has to know what implies it.
    const hasFailed = [...guards, ...added].some(({ guard }) => guard === 'PROTECTED_DATA');
    if (hasFailed && lineage.some(overridesProtection))
      operation.overrides = [...new Set([...operation.overrides, 'PROTECTED_DATA' as const])];
    return { guards: mergeGuards(added) };
  },
});
