// Lists what a rebuild leaves to the user, at the moment of the takeover.

import { sh } from '../../../../shared/shell-quote.ts';
import { isAutolocked } from '../../../swarm/clusters/settings.ts';
import { classifyMounts, hasLocalData } from '../../../swarm/nodes/impact/local-data.ts';
import type { SourcePause } from '../../deploy/git/follow/source.ts';
import { getReferencedIds } from '../../deploy/stacks/references.ts';
import type { DeployedService } from '../../deploy/stacks/stack-state.ts';
import type { LostService } from '../recovery/lost-state.ts';
import type { FollowUp, RebuildRecord } from '../recovery/rebuild-records.ts';
import type { RebuildContext } from './context.ts';
import { listDataPlaces } from './data-places.ts';
import type { RebuildDeps } from './deps.ts';
import { fitsNoNode } from './place-service.ts';

export const pauseReason = 'the cluster was rebuilt';

/** A pause that 0.5.0 or earlier stored has no action, and only its reason tells. */
const isPausedByRebuild = ({ action, reason }: SourcePause): boolean =>
  action === undefined ? reason === 'the cluster was rebuilt' : action === 'rebuildCluster';

export const getConstraints = ({ spec }: DeployedService): string[] => [
  ...(spec.TaskTemplate?.Placement?.Constraints ?? []),
];

/** A deployment could start a skipped service without its data, so another rebuild creates it. */
const listRequiredFlags = (deps: RebuildDeps, context: RebuildContext, service: LostService): string[] => {
  const { lost, newIds } = context;
  const { name, spec, isScheduled } = service;
  const needsNode = !isScheduled || listDataPlaces(deps, context, service).some(({ node }) => !node);
  const mounts = classifyMounts(spec.TaskTemplate?.ContainerSpec?.Mounts ?? [], spec.Labels);
  const usedIds = getReferencedIds(spec);
  return [
    ...((needsNode && hasLocalData({ mounts })) || fitsNoNode(context, service)
      ? [sh`--place ${name}=NODE`]
      : []),
    ...lost.files
      .filter(({ id, data }) => usedIds.includes(id) && data === null && !newIds.has(id))
      .map((file) => sh`--${file.kind.toLowerCase()} ${file.name}=FILE`),
  ];
};

const listForService = (deps: RebuildDeps, context: RebuildContext, lost: LostService): FollowUp[] => {
  const { name: service, stack, obstacle, isOneShot, isScheduled } = lost;
  const existing = context.current.services.find(({ name }) => name === service);
  if (!existing)
    return obstacle === null
      ? [{ kind: 'SKIPPED', service, flags: listRequiredFlags(deps, context, lost) }]
      : [{ kind: 'NOT_CREATED', service, stack, isOneShot: isOneShot && !isScheduled }];
  const [before, after] = [getConstraints(lost), getConstraints(existing)];
  return stack === null || before.toSorted().join() === after.toSorted().join()
    ? []
    : [{ kind: 'PLACEMENT', service, stack, before, after }];
};

/** The user may have changed or removed other services on purpose, so only those that were missing are compared. */
const updateFollowUps = (
  deps: RebuildDeps,
  context: RebuildContext,
  followUps: readonly FollowUp[],
): FollowUp[] =>
  followUps.flatMap((followUp) => {
    const wasMissing = followUp.kind === 'SKIPPED' || followUp.kind === 'NOT_CREATED';
    const service = wasMissing && context.lost.services.find(({ name }) => name === followUp.service);
    return service ? listForService(deps, context, service) : [followUp];
  });

export const listFollowUps = (
  deps: RebuildDeps,
  context: RebuildContext,
  { isTakenOver, followUps = [] }: RebuildRecord,
): FollowUp[] => {
  if (isTakenOver) return updateFollowUps(deps, context, followUps);
  const { from, into, lost } = context;
  return [
    ...lost.services.flatMap((service) => listForService(deps, context, service)),
    ...deps.gitSources
      .list(into.id)
      .flatMap(({ stack, pause }): FollowUp[] =>
        pause && isPausedByRebuild(pause) ? [{ kind: 'PAUSED', stack, operationId: pause.operationId }] : [],
      ),
    ...(isAutolocked(from.swarm?.spec) ? [{ kind: 'AUTOLOCK' } as const] : []),
    ...followUps,
  ];
};
