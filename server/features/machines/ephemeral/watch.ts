// Watches the ephemeral hosts: removes those that have been gone for their line's time, and prepares those that return.
import { plural } from '../../../../shared/wording.ts';
import { updateAutoJoin } from '../../../hosts/auto-join.ts';
import type { Host } from '../../../hosts/host.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import type { Operation } from '../../../operations/operation.ts';
import type { Operations } from '../../../operations/operations.ts';
import { createLoop } from '../../../platform/loop.ts';
import type { Platform } from '../../../platform/platform.ts';
import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import { updateAbandonedNodes } from './abandoned-nodes.ts';
import {
  type EphemeralHost,
  hasLeftSwarm,
  hasVanished,
  isPartlyAbsent,
  isPresent,
  toEphemeralHost,
} from './absence.ts';
import { type Blocker, type BlockerDeps, createBlockerFinder, unknownVolumes } from './blockers.ts';
import { createLineActions } from './line-actions.ts';
import { removeActionName } from './remove-host.ts';
import { findSharedOutages, type SharedOutage } from './shared-outage.ts';

export type EphemeralHosts = ReturnType<typeof createEphemeralHosts>;

const intervalMs = 2_000;
const idleIntervalMs = 60_000;
const minIntervalMs = 100;
/** A longer time between two runs means that the server was frozen, which does not count. */
const maxStepMs = 10_000;
/** After this many failed removals, the host's absence is an ordinary problem. */
const maxQuietFailures = 3;

export const createEphemeralHosts = (
  deps: BlockerDeps & Pick<Platform, 'clock' | 'log'> & { hosts: Hosts },
) => {
  const { hosts, clusters, dataTracker, clock, log } = deps;
  const onError = (err: unknown): void => log.warn({ err }, 'ephemeral hosts could not be checked');
  const loop = createLoop({ intervalMs, minIntervalMs, onError, clock });
  const actions = createLineActions(deps, loop.wake);
  const listeners: (() => void)[] = [];
  const startedAt = clock.now();
  let lastRunMs = clock.monotonicMs();
  /** These are by host id, and each run replaces them. */
  let goneForMs = new Map<string, number>();
  let blockers = new Map<string, Blocker>();
  let waitingIds = new Set<string>();
  let sharedOutages: SharedOutage[] = [];

  const ephemeralIds = new Set(hosts.list().flatMap(({ id, isEphemeral }) => (isEphemeral ? [id] : [])));
  hosts.onRemove((id) => ephemeralIds.delete(id));
  hosts.onChange(({ id, isEphemeral }) => {
    if (!isEphemeral) return void ephemeralIds.delete(id);
    if (ephemeralIds.size === 0) loop.wake();
    ephemeralIds.add(id);
  });

  const isReadable = (cluster: Cluster | null): boolean =>
    cluster?.readError === null && !cluster.split && (cluster.observedAt ?? startedAt) > startedAt;

  const assess = (entries: readonly EphemeralHost[], operations: readonly Operation[]): void => {
    const before = [...blockers.keys(), '', ...waitingIds].join();
    const findBlocker = createBlockerFinder(deps, operations);
    blockers = new Map();
    for (const entry of entries) {
      const blocker = isPresent(entry) ? null : findBlocker(entry.host, entry.node);
      if (blocker) blockers.set(entry.host.id, blocker);
    }
    sharedOutages = findSharedOutages(hosts, entries, operations, ({ id }) => blockers.has(id));
    waitingIds = new Set(sharedOutages.flatMap((outage) => outage.hosts.map(({ id }) => id)));
    if ([...blockers.keys(), '', ...waitingIds].join() !== before)
      for (const listener of listeners) listener();
  };

  const removeVanished = (entries: readonly EphemeralHost[], operations: Operations): void => {
    const [previous, nowMs] = [goneForMs, clock.monotonicMs()];
    const stepMs = Math.min(nowMs - lastRunMs, maxStepMs);
    [goneForMs, lastRunMs] = [new Map(), nowMs];
    for (const entry of entries) {
      const { host, line, cluster } = entry;
      if (!hasVanished(entry) || blockers.has(host.id) || waitingIds.has(host.id)) continue;
      const before = previous.get(host.id);
      const totalMs = before === undefined ? 0 : before + (isReadable(cluster) ? stepMs : 0);
      goneForMs.set(host.id, totalMs);
      const minutes = line.ephemeralMinutes ?? Number.POSITIVE_INFINITY;
      if (totalMs < minutes * 60_000 || !isReadable(cluster)) continue;
      const reason = hasLeftSwarm(host)
        ? 'its engine has left the swarm'
        : `it has been gone for ${plural(minutes, 'minute')}`;
      actions.start(operations, entry, removeActionName, { host: host.id, reason });
    }
  };

  /** A host whose node was drained or removed would otherwise stay connected, and never join again. */
  const finishRemovals = async (entries: readonly EphemeralHost[], operations: Operations): Promise<void> => {
    for (const entry of entries) {
      const { host, cluster, node } = entry;
      const removal = host.autoJoin?.removal;
      if (!removal || !isReadable(cluster)) continue;
      const input = { host: host.id, isRetry: true, reason: 'its removal was interrupted' };
      if (removal.leave || !node) actions.start(operations, entry, removeActionName, input);
      else if (node.status.state === 'READY') await updateAutoJoin(hosts, host.id, { removal: undefined });
    }
  };

  /** A returned engine may still run the tasks of its removed node. Leaving stops them, and its line then joins it. */
  const runsRemovedNode = ({ status, autoJoin, report, memberships }: Host): boolean => {
    const swarm = report?.swarm;
    if (status !== 'CONNECTED' || !autoJoin?.isReturning || autoJoin.state !== 'WAITING') return false;
    if (autoJoin.operationId || !swarm || swarm.controlAvailable) return false;
    if (swarm.nodeId === null) return swarm.localState === 'PENDING' || swarm.localState === 'ERROR';
    const pastNodeIds = [autoJoin.removedNodeId, ...memberships.map(({ nodeId }) => nodeId)];
    return !clusters.findByNode(swarm.nodeId) && pastNodeIds.includes(swarm.nodeId);
  };

  /** Docker forgets the tasks for which a host is kept: with their service, and after a day on a node that is Down. */
  const storeUnknownVolumes = async (entries: readonly EphemeralHost[]): Promise<void> => {
    for (const { host, node } of entries) {
      const isUnknown = blockers.get(host.id) === unknownVolumes && hasVanished({ host, node });
      if (isUnknown && host.volumesReadAt !== null && hosts.find(host.id)?.status === 'DISCONNECTED')
        await hosts.change(host.id, { volumesReadAt: null });
    }
  };

  /** The join could not read them, or they have become unknown. A machine may not live until the regular scan. */
  const readUnknownVolumes = async (entries: readonly EphemeralHost[]): Promise<void> => {
    const unread = entries.filter((entry) => entry.host.volumesReadAt === null && isPresent(entry));
    for (const cluster of clusters.list()) {
      const nodes = unread.flatMap((entry) => (entry.cluster?.id === cluster.id && entry.node) || []);
      await dataTracker.refresh(cluster.id, nodes, ({ isExempt }) => !isExempt);
    }
  };

  const run = async (operations: Operations): Promise<number> => {
    const entries = [...ephemeralIds].flatMap((id) => {
      const host = hosts.find(id);
      return (host && toEphemeralHost(deps, host)) ?? [];
    });
    assess(entries, operations.listOpen());
    removeVanished(entries, operations);
    if (ephemeralIds.size === 0) return idleIntervalMs;
    for (const entry of entries) {
      const { host } = entry;
      const input = { hosts: [host.id], reason: 'the host has returned, and its old node was removed' };
      if (runsRemovedNode(host)) actions.start(operations, entry, 'leaveSwarm', input);
    }
    // On a member of a swarm, a line changes only the agent.
    for (const { host } of entries)
      if (host.autoJoin?.state === 'SKIPPED' && !host.autoJoin.nodeId && host.report?.swarm?.nodeId)
        await hosts.change(host.id, { isEphemeral: false });
    await finishRemovals(entries, operations);
    await updateAbandonedNodes(hosts, operations, entries);
    await storeUnknownVolumes(entries);
    await readUnknownVolumes(entries);
    return intervalMs;
  };

  /** Returns why Skep keeps an ephemeral host that is absent, or null. */
  const findKeepReason = (hostId: string): string | null => {
    const failures = goneForMs.has(hostId) ? actions.findFailures(hostId) : null;
    const hasFailed = failures !== null && failures.count >= maxQuietFailures;
    return blockers.get(hostId)?.reason ?? (hasFailed ? `its removal fails: ${failures.message}` : null);
  };

  /** Whether the host is ephemeral, and Skep would remove it if it were gone. Its absence is then no problem. */
  const isRemovable = (host: Host): boolean => {
    const entry = toEphemeralHost(deps, host);
    return entry !== null && findKeepReason(host.id) === null && !isPartlyAbsent(entry, clock.now());
  };

  return {
    findKeepReason,
    isRemovable,
    /** Whether the host's absence is no outage either. */
    isAbsenceExpected: (host: Host): boolean => isRemovable(host) && !waitingIds.has(host.id),
    listSharedOutages: (): readonly SharedOutage[] => sharedOutages,
    onChange: (listener: () => void): void => void listeners.push(listener),
    /** Call it before the problems start, so that those of hosts which are kept continue across a restart. */
    start: (operations: Operations): void => loop.start(() => run(operations)),
    stop: loop.stop,
  };
};
