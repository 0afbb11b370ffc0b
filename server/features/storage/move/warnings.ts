// What a person has to know before a move: its downtime, what a copy loses, and what the pause endangers.

import { formatBytes } from '../../../../shared/format-bytes.ts';
import { formatNames } from '../../../../shared/format-names.ts';
import { groupBy } from '../../../../shared/group-by.ts';
import { followsPin } from '../../../../shared/service-pins.ts';
import { quoteForShell } from '../../../../shared/shell-quote.ts';
import { formatTimeSpan } from '../../../../shared/time-span.ts';
import type { Warning } from '../../../operations/operation.ts';
import { formatSubject, serviceSubject, withMessage } from '../../../platform/finding.ts';
import { nextStep } from '../../../platform/next-step.ts';
import { requireCluster } from '../../../swarm/clusters/find.ts';
import { isSchedulable } from '../../../swarm/nodes/impact/cluster-model.ts';
import { formatLocalData } from '../../../swarm/nodes/impact/local-data.ts';
import { suggestKeepingWithData } from '../../../swarm/nodes/impact/remedies.ts';
import { isGlobal } from '../../../swarm/nodes/impact/state.ts';
import { holdsLocalData } from '../../../swarm/services/data/inventory/record.ts';
import { findPinHosts } from '../../../swarm/services/data/pins/offer.ts';
import { locateCachedData } from '../../../swarm/services/data/service-data.ts';
import { warnOfScaledAwayData } from '../../../swarm/services/data/warnings/scaled-away.ts';
import { isEligibleNode } from '../../../swarm/tasks/placement.ts';
import type { MoveDeps } from './deps.ts';
import type { ClusterView } from './find-group.ts';
import type { PlannedMove } from './plan.ts';

export const warnAboutDowntime = (move: PlannedMove): Warning => {
  const { source, target, services, volumes, downtimeSeconds } = move;
  const name = services[0]?.name;
  const copied = volumes.map((volume) => `${volume.name} (${formatBytes(volume.bytes, 3)})`);
  const work = copied.length > 0 ? `copies ${formatNames(copied, 5)}` : 'has nothing to copy';
  const title = `moving ${name} from ${source.hostname} to ${target.hostname} takes about ${formatTimeSpan(downtimeSeconds * 1_000)} of downtime`;
  const subjects = services.map(({ id, name: own, replicas }, index) => {
    const stop = replicas > 0 ? 'is stopped' : 'stays at 0 replicas';
    const detail =
      index > 0
        ? `moves along with ${name}, and ${stop}`
        : `${stop} while Skep ${work}. Both nodes are paused meanwhile. If the Skep server goes down, the move waits for it, and nothing is started`;
    return serviceSubject({ serviceId: id, name: own }, detail);
  });
  return withMessage(
    { code: 'MOVE_DOWNTIME', target: services[0]?.id ?? null, title, subjects },
    `${title}: ${subjects.map(formatSubject).join('; ')}`,
  );
};

/** The engine leaves these attributes out of its archives, so only root on the host can find them. */
export const warnAboutCopyLosses = (moves: readonly PlannedMove[]): Warning[] => {
  const copied = moves.flatMap(({ source: { hostname }, volumes }) =>
    volumes.map(({ name }) => ({ hostname, name })),
  );
  const nextSteps = [...groupBy(copied, ({ hostname }) => hostname)].map(([hostname, volumes]) =>
    nextStep(
      `Skep cannot see whether a file has any. To list them, run as root on ${hostname}`,
      `getfattr -RPh -m '^(user|trusted|system)' $(docker volume inspect -f {{.Mountpoint}} ${volumes.map(({ name }) => quoteForShell(name)).join(' ')})`,
    ),
  );
  const title =
    'a copy loses ACLs and extended attributes other than file capabilities. A file with an ACL may give its group more rights';
  return copied.length > 0
    ? [withMessage({ code: 'COPY_LOSES_METADATA', target: null, title, nextSteps })]
    : [];
};

export const warnAboutUnusedData = (
  deps: MoveDeps,
  clusterId: string,
  { services, source, target }: PlannedMove,
): Warning[] =>
  services.flatMap(({ id }) => {
    const service = deps.state.service(clusterId, id);
    if (!service) return [];
    const places = locateCachedData(deps, requireCluster(deps.clusters, clusterId), service);
    return warnOfScaledAwayData(service, places, [source.nodeId, target.nodeId]);
  });

/** A task that ends on a paused node is replaced on another one, unless its constraints rule that out. */
export const warnAboutPause = (
  { dataTracker, state, clusters }: MoveDeps,
  { clusterId, nodes, specs }: ClusterView,
  moves: readonly PlannedMove[],
): Warning[] => {
  const movedIds = new Set(moves.flatMap(({ services }) => services.map(({ id }) => id)));
  const pausedIds = new Set(moves.flatMap(({ source, target }) => [source.nodeId, target.nodeId]));
  const others = nodes.filter((node) => !pausedIds.has(node.id) && isSchedulable(node));
  return [...dataTracker.listHomes(clusterId)].flatMap(([id, homes]): Warning[] => {
    const spec = specs.get(id);
    const exposed = homes.filter((home) => pausedIds.has(home.nodeId) && holdsLocalData(home) && !home.move);
    if (!spec || movedIds.has(id) || exposed.length === 0 || isGlobal(spec) || followsPin(spec)) return [];
    if (!state.service(clusterId, id)?.replicas || !others.some((node) => isEligibleNode(spec, node)))
      return [];
    const detail = `would restart on another node if it fails during the move, without its ${formatNames(exposed.map(formatLocalData), 3)}`;
    const subject = serviceSubject({ serviceId: id, name: spec.name }, detail);
    const canPin = findPinHosts({ state, dataTracker }, requireCluster(clusters, clusterId), id) !== null;
    const finding = {
      code: 'LOCAL_DATA' as const,
      target: id,
      title: `${spec.name} may restart without its data during the move`,
      subjects: [subject],
      nextSteps: canPin ? [suggestKeepingWithData(spec.name)] : [],
    };
    return [withMessage(finding, formatSubject(subject))];
  });
};
