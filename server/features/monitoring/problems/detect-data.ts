// Detects tasks that run on another node than the one with their data.

import { formatNames } from '../../../../shared/format-names.ts';
import { followsPin } from '../../../../shared/service-pins.ts';
import { quoteForShell, sh } from '../../../../shared/shell-quote.ts';
import { mutationStep, type NextStep, nextStep, stepView, viewStep } from '../../../platform/next-step.ts';
import { chain } from '../../../platform/steps/command.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import type { NodeObservation } from '../../../swarm/clusters/observe/observation.ts';
import { formatLocalData, formatMount } from '../../../swarm/nodes/impact/local-data.ts';
import type { HostNames } from '../../../swarm/nodes/node-reference.ts';
import { type DataHome, findHomeNode } from '../../../swarm/services/data/inventory/homes.ts';
import { toCachedImpactService } from '../../../swarm/services/impact-state.ts';
import type { CachedService } from '../../../swarm/services/state.ts';
import { matchesAllConstraints } from '../../../swarm/tasks/constraints.ts';
import { isRunning, type Task } from '../../../swarm/tasks/tasks.ts';
import { listNodeReferences, planReturn } from './plan-return.ts';
import type { DetectedProblem } from './problem.ts';

/** Replicas that swap nodes during an update leave their data only for a moment. */
const swapGraceMs = 30_000;

const listNames = (names: readonly string[]): string => formatNames([...new Set(names)], 3);

const isOnNamesake = ({ hostname, move }: DataHome): boolean => move?.hostname === hostname;

/** Docker cannot tie one replica to a node, but it starts a replacement on the node with the fewest replicas. */
const suggestReplicaReturn = (
  cluster: Cluster,
  service: CachedService,
  home: DataHome,
  tasks: readonly Task[],
): NextStep => {
  const target = findHomeNode(cluster, home);
  const running = tasks.filter(
    ({ state, desiredState }) => state === 'RUNNING' && desiredState === 'RUNNING',
  );
  const container = running.find(({ slot }) => slot === home.slot)?.containerId?.slice(0, 12);
  const replica = `replica ${home.slot}`;
  if (target?.status.state !== 'READY')
    return nextStep(`Start ${home.hostname}, so that ${replica} can return`);
  if (target.availability !== 'ACTIVE')
    return viewStep(`Activate ${home.hostname}, so that ${replica} can return`, skep.activateNode(target.id));
  const restartsAlways = toCachedImpactService(service, tasks).restarts === 'ALWAYS';
  if (!container || !restartsAlways || !matchesAllConstraints(service.constraints, target))
    return nextStep(
      `Copy the data to the new node, then give up the old copy. Find the data on ${home.hostname}`,
      home.kind === 'VOLUME' ? sh`docker volume inspect ${home.source}` : sh`ls ${home.source}`,
    );
  const countReplicas = ({ id }: NodeObservation): number =>
    running.filter(({ nodeId, slot }) => nodeId === id && slot !== home.slot).length;
  const limit = service.maxReplicasPerNode;
  if (limit && countReplicas(target) >= limit) {
    const text = `${home.hostname} has no room for ${replica}, because of the limit of ${limit} per node. Remove it until the replicas are back`;
    return followsPin(service)
      ? mutationStep(text, skep.unpinService(service.name), cluster.id)
      : viewStep(text, skep.updateService(service.name, { 'replicas-max-per-node': 0 }));
  }
  const rivals = [...cluster.nodes.values()].filter(
    (node) =>
      node.id !== target.id &&
      node.availability === 'ACTIVE' &&
      node.status.state === 'READY' &&
      matchesAllConstraints(service.constraints, node) &&
      (service.preferences.length > 0 || countReplicas(node) <= countReplicas(target)),
  );
  if (rivals.length > 0)
    return mutationStep(
      `Pause ${listNames(rivals.map(({ hostname }) => hostname))} until ${replica} is back on ${home.hostname}. This problem then shows the next step`,
      skep.setAvailability(
        'PAUSE',
        rivals.map(({ id }) => id),
      ),
      cluster.id,
    );
  // With the restart condition on-failure, Docker does not replace a task that exits cleanly.
  const verb = service.restartPolicy?.condition === 'on-failure' ? 'kill' : 'stop';
  return nextStep(
    `Stop ${replica} on ${home.move?.hostname}. Docker then starts it on ${home.hostname}`,
    `docker ${verb} ${quoteForShell(container)}`,
  );
};

/** Brings the service back to the nodes with its data, if they are still there. */
const suggestWayBack = (
  hosts: HostNames,
  cluster: Cluster,
  service: CachedService,
  homes: readonly DataHome[],
  tasks: readonly Task[],
  replacedHostIds: readonly string[],
): NextStep => {
  const leftBehind = homes.filter(({ move }) => move !== null);
  const gone = leftBehind.filter((home) => !findHomeNode(cluster, home)).map(({ hostname }) => hostname);
  // A join would bring back nothing: the machine with that name is one without the data.
  const isLost = (home: DataHome): boolean =>
    isOnNamesake(home) || replacedHostIds.includes(home.hostId ?? '');
  if (gone.length > 0 && leftBehind.every(isLost))
    return nextStep(
      `Stop ${service.name}, restore its data on ${listNames(leftBehind.flatMap(({ move }) => move?.hostname ?? []))} from a backup, and start it again`,
      skep.scaleService(service.name, 0),
    );
  if (gone.length > 0)
    return nextStep(`Join ${listNames(gone)} to the swarm again, or restore the data from a backup`);
  const targets = [...new Set(homes.flatMap((home) => findHomeNode(cluster, home) ?? []))];
  const perSlot = leftBehind.find(({ mount }) => mount.includes('.Slot'));
  if (targets.length !== 1 && perSlot) return suggestReplicaReturn(cluster, service, perSlot, tasks);
  const inactive = targets.filter(({ availability }) => availability !== 'ACTIVE');
  const activation =
    inactive.length > 0 ? [skep.setAvailability('ACTIVE', listNodeReferences(cluster, inactive))] : [];
  const command = chain(...activation, planReturn(hosts, cluster, service, tasks, targets));
  const down = targets.filter(({ status }) => status.state !== 'READY').map(({ hostname }) => hostname);
  if (down.length > 0)
    return nextStep(
      `When ${leftBehind.every(isOnNamesake) ? 'the earlier ' : ''}${listNames(down)} is up again, move it back (if you do it now, ${service.name} stops until then)`,
      command,
    );
  return inactive[0]
    ? nextStep('Move it back', command, stepView('NODE_ACTIVATION', inactive[0].id))
    : mutationStep('Move it back', command, cluster.id);
};

/** Returns the local volumes that a moved replica now shares with another one. */
const listJointVolumes = (
  service: CachedService,
  homes: readonly DataHome[],
  tasks: readonly Task[],
): DataHome[] => {
  const { mounts } = toCachedImpactService(service, tasks);
  return homes.filter(
    (home) =>
      home.kind === 'VOLUME' &&
      mounts.some(({ source, isExclusive }) => isExclusive && source === home.mount) &&
      homes.some(({ move }) => move?.nodeId === home.nodeId && move.source === home.source) &&
      tasks.filter((task) => task.nodeId === home.nodeId && isRunning(task)).length > 1,
  );
};

export const detectDataProblems = (
  hosts: HostNames,
  cluster: Cluster,
  service: CachedService | null,
  homes: readonly DataHome[],
  tasks: readonly Task[],
  replacedHostIds: readonly string[] = [],
): DetectedProblem[] => {
  const leftBehind = homes.filter(({ move }) => move !== null);
  const moves = homes.flatMap(({ move }) => move ?? []);
  if (!service || moves.length === 0) return [];
  const { id, name } = service;
  // Its owner may have dealt with a move that Skep did not see, and an upgrade would report them all at once.
  const isPast = moves.every((move) => move.isPast);
  const isPlaced = tasks.some(
    ({ nodeId, desiredState }) => nodeId && ['READY', 'RUNNING'].includes(desiredState),
  );
  const summary = `${isPast ? 'may run' : isPlaced ? 'runs' : 'ran'} without its data`;
  const places = listNames(moves.map(({ hostname }) => hostname));
  const isScattered = new Set(moves.map(({ nodeId }) => nodeId)).size > 1;
  const change = leftBehind.every(isOnNamesake)
    ? `it started on another machine named ${places}, which lacks the ${listNames(leftBehind.map(formatMount))} of the earlier one`
    : isScattered
      ? `its replicas moved away from the ${listNames(leftBehind.map(formatLocalData))}`
      : `it moved to ${places}, away from the ${listNames(leftBehind.map(formatLocalData))}`;
  const joint = listJointVolumes(service, homes, tasks);
  const writers =
    joint.length > 0
      ? `. Two of its tasks now write to the ${listNames(joint.map(formatLocalData))}, which can corrupt a database`
      : '';
  const maySwap =
    (service.replicas ?? 1) > 1 &&
    leftBehind.every((home) => findHomeNode(cluster, home)?.status.state === 'READY');
  return [
    {
      kind: 'DATA_LEFT_BEHIND',
      severity: isPast ? 'NOTE' : 'ERROR',
      clusterId: cluster.id,
      subject: { kind: 'SERVICE', id, name },
      what: `${name} ${summary}`,
      summary,
      since: new Date(Math.min(...moves.map(({ at }) => Date.parse(at)))),
      cause: `${isPast ? 'according to its earlier tasks, ' : ''}${change}. What it ${isPlaced ? 'writes now' : 'wrote'} stays on ${isScattered ? 'the new nodes' : places}${writers}`,
      next: suggestWayBack(hosts, cluster, service, homes, tasks, replacedHostIds),
      destinationNodeIds: homes.flatMap((home) => findHomeNode(cluster, home)?.id ?? []),
      alternative: mutationStep(
        writers
          ? 'If its tasks can share the volume, give up the old data'
          : `Give up the data on ${listNames(leftBehind.map(({ hostname }) => hostname))}`,
        skep.acceptMove(name),
        cluster.id,
      ),
      graceMs: maySwap ? swapGraceMs : 0,
    },
  ];
};
