// Refuses the services that a move must not stop, start or separate from their data.

import { formatNames } from '../../../../shared/format-names.ts';
import { sh } from '../../../../shared/shell-quote.ts';
import { listTemporaryChanges } from '../../../../shared/temporary-changes.ts';
import { readOwnContainerId } from '../../../hosts/own-host.ts';
import { Failure } from '../../../platform/failure.ts';
import { type NextStep, nextStep } from '../../../platform/next-step.ts';
import { describeBlocker } from '../../../platform/remedies.ts';
import { skep } from '../../../platform/steps/skep.ts';
import { formatLocalData } from '../../../swarm/nodes/impact/local-data.ts';
import { isGlobal } from '../../../swarm/nodes/impact/state.ts';
import { getServiceKind } from '../../../swarm/services/kinds/service-kind.ts';
import type { SwarmState } from '../../../swarm/services/state.ts';
import { findUnfinishedUpdate, isUpdateRunning } from '../../../swarm/services/update-status.ts';
import type { MoveDeps } from './deps.ts';
import type { ClusterView, Member } from './find-group.ts';
import { createNotMovable } from './refusal.ts';

const perPlaceTemplate = /\{\{[^}]*\.(?:Task|Node|Service\.Labels)\b/;

const useReplication = nextStep('Move its data with the replication or the backup of the application');
const seeProblems = nextStep('See what to do', skep.listProblems());

/** The server could not finish a move that stops itself or its PostgreSQL. */
const isPartOfSkep = (
  { state }: { state: SwarmState },
  clusterId: string,
  { read, name }: Member,
): boolean => {
  const ownContainerId = readOwnContainerId();
  if (ownContainerId !== null && read.tasks.some(({ containerId }) => containerId === ownContainerId))
    return true;
  const names = [name, ...read.service.aliases.map((alias) => alias.name)];
  const networks = new Set(read.service.aliases.map(({ network }) => network));
  return state.services(clusterId).some(({ env, aliases }) =>
    env.some((variable) => {
      const host = /^SKEP_DATABASE=\w+:\/\/(?:.*@)?([\w.-]+)/.exec(variable)?.[1] ?? '';
      return host === name || (names.includes(host) && aliases.some(({ network }) => networks.has(network)));
    }),
  );
};

/** @throws Failure BUSY or UPDATE_PAUSED */
export const assertIdle = (deps: MoveDeps, { id, name, read }: Member): void => {
  const open = deps.operations().listOpen();
  // A decommission keeps each service on its node until the move takes over.
  const owner = listTemporaryChanges(read.service.labels).find(({ kind, operationId }) =>
    open.some(
      ({ id, traits }) =>
        id === operationId && !(kind === 'AFFINITY' && traits?.outOfService?.isDecommission),
    ),
  );
  if (owner)
    throw new Failure(
      'BUSY',
      `operation ${owner.operationId} is still moving ${name}`,
      sh`wait for it: skep op wait ${owner.operationId}`,
      describeBlocker(owner.operationId, `another operation is still moving ${name}`),
    );
  const isUnfinished = deps.moves
    .list()
    .some(
      ({ services, pending, isRestored }) =>
        !isRestored && pending.includes('SERVICES') && services.some((service) => service.id === id),
    );
  if (isUnfinished)
    throw new Failure('BUSY', `an earlier move of ${name} has not finished`, 'see: skep problems');
  if (isUpdateRunning(read))
    throw new Failure('BUSY', `${name} is still being updated`, sh`see its tasks: skep service ps ${name}`);
  const unfinishedUpdate = findUnfinishedUpdate(read);
  if (unfinishedUpdate) throw unfinishedUpdate;
};

/** @throws Failure NOT_MOVABLE */
export const assertMovable = (deps: MoveDeps, view: ClusterView, requested: Member, member: Member): void => {
  const { name, read, spec, replicas, homes, nodeIds } = member;
  const refuse = (detail: string, ...steps: NextStep[]): Failure =>
    createNotMovable(requested, member, detail, ...steps);
  if (isGlobal(spec))
    throw refuse('is a global service, which has its own data on each node', useReplication);
  const { kind } = getServiceKind(read);
  if (spec.mode !== 'REPLICATED') throw refuse('is a job, and any update would run it');
  if (kind !== 'server' && replicas > 0)
    throw refuse(
      `is ${kind === 'once' ? 'a one-time service' : 'periodic'}, and a move would start another run`,
      nextStep('Scale it to 0 first. It then stays at 0', skep.scaleService(name, 0)),
    );
  if (isPartOfSkep(deps, view.clusterId, member))
    throw refuse(
      'is the Skep server or its database, which the move needs',
      nextStep('Make a backup, and restore it on the other machine'),
    );
  const abandoned = homes.find(({ move }) => move !== null);
  if (abandoned)
    throw refuse(
      `runs on ${abandoned.move?.hostname}, away from its ${formatLocalData(abandoned)}`,
      seeProblems,
    );
  const stale = nodeIds
    .flatMap((nodeId) => spec.mounts.map(({ source }) => deps.dataTracker.findStaleCopy(nodeId, source)))
    .find((copy) => copy !== undefined);
  if (stale) throw refuse(`runs on a stale copy: ${formatLocalData(stale)}`, seeProblems);
  if (nodeIds.length > 1) {
    const hostnames = nodeIds.map((id) => view.nodes.find((node) => node.id === id)?.hostname ?? id);
    throw refuse(
      `${homes.length > 1 ? 'has data' : 'runs'} on several nodes: ${formatNames(hostnames.sort(), 4)}`,
      ...(homes.length > 1 ? [useReplication] : []),
    );
  }
  const templated = spec.mounts.find(({ source, holdsData }) => holdsData && perPlaceTemplate.test(source));
  if (templated)
    throw refuse(`mounts ${templated.source}, whose name depends on its task or node`, useReplication);
  if (spec.clusterVolumes.length > 0)
    throw refuse(`mounts the cluster volume ${spec.clusterVolumes[0]}, which Swarm places itself`);
};
