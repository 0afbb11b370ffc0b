// Probes the data path of one cluster in turn among its nodes, after events, and again where packets were lost.
import type { Clock } from '../../../shared/clock.ts';
import {
  type DataPathChecker,
  type DataPathLink,
  getLinkKey,
} from '../../hosts/preflight/check-data-paths.ts';
import type { DataPathMember } from '../../hosts/preflight/data-path-addresses.ts';
import {
  type DataPathFault,
  type DataPathFaults,
  toDirectionKey,
} from '../../hosts/preflight/data-path-faults.ts';
import type { Cluster } from '../clusters/cluster.ts';
import { getDetectionMs } from '../clusters/health/health-delays.ts';
import type { ManagerDeps } from '../clusters/managers/query-manager.ts';
import { readOverlayMtu } from '../networks/mtu.ts';
import { isGossipPortOpen } from './gossip-port.ts';
import {
  allowsRoutineProbes,
  hasNodeAddress,
  type OverlayMember,
  toDataPathLink,
  toDataPathMember,
} from './members.ts';
import type { NetworkEvents } from './network-events.ts';
import { createProbeLedger } from './probe-ledger.ts';
import { createProbeSchedule, type Probe } from './probe-schedule.ts';

export type ProberDeps = ManagerDeps & {
  config: { fullProbeSeconds: number };
  dataPaths: DataPathChecker;
  dataPathFaults: DataPathFaults;
  clock: Clock;
};

/** This limits the server's work, so a round of a large cluster takes longer than a minute. */
const maxProbesPerRun = 25;
/** Reading the networks lists all services, so one read serves a whole round. */
const mtuLifetimeMs = 300_000;

/** @param isUsed whether a service uses the path of a stored fault. */
export const createProber = (deps: ProberDeps, isUsed: (fault: DataPathFault) => boolean) => {
  const { config, dataPaths, dataPathFaults, clock } = deps;
  const schedule = createProbeSchedule(config.fullProbeSeconds * 1_000);
  const ledger = createProbeLedger();
  /** For each direction with a stored loss that can be tested, the start of the last probe that found it. */
  let confirmedAtMs = new Map<string, number>();
  let lastMtu: { value: number | null; expiresAtMs: number } | undefined;

  /** A retest must see networks that were created again with a smaller MTU. */
  const readRequiredMtu = async (clusterId: string, isRetest: boolean): Promise<number | null> => {
    if (isRetest || !lastMtu?.value || clock.monotonicMs() >= lastMtu.expiresAtMs)
      lastMtu = {
        value: await readOverlayMtu(deps, clusterId),
        expiresAtMs: clock.monotonicMs() + mtuLifetimeMs,
      };
    return lastMtu.value;
  };

  const mapProbedMembers = (members: readonly OverlayMember[]): Map<string, DataPathMember> =>
    new Map(
      members.flatMap(({ host }) => {
        if (!hasNodeAddress(host) || !allowsRoutineProbes(host)) return [];
        const { address, isGuessed } = dataPaths.addresses.getKnown(host);
        return address === null
          ? []
          : [[host.id, toDataPathMember(host, address, isGuessed && !ledger.hasWorked(address))]];
      }),
    );

  const toLinks = async (
    cluster: Cluster,
    probes: readonly Probe[],
    ends: ReadonlyMap<string, DataPathMember>,
    faults: readonly DataPathFault[],
  ): Promise<(DataPathLink & { probe: Probe })[]> => {
    const fullSize = probes.filter(({ isSmall }) => !isSmall);
    const isRetest = fullSize.some(({ purpose }) => purpose === 'FOLLOW_UP');
    const requiredMtu = fullSize.length === 0 ? null : await readRequiredMtu(cluster.id, isRetest);
    const faultsByDirection = new Map(faults.map((fault) => [toDirectionKey(fault), fault]));
    // A full-size probe replaces a small one of the same direction.
    const unique = new Map([...probes, ...fullSize].map((probe) => [toDirectionKey(probe), probe]));
    return [...unique].flatMap(([key, probe]) => {
      const [from, to, fault] = [ends.get(probe.from), ends.get(probe.to), faultsByDirection.get(key)];
      if (!from || !to) return [];
      return {
        ...toDataPathLink(cluster, from, to, requiredMtu),
        probe,
        isSmall: probe.isSmall,
        allowsShortcut: probe.purpose === 'ROUTINE' && !fault && !ledger.isSuspected(probe),
        knownMtu: fault?.kind === 'MTU_LOW' ? fault.mtu : undefined,
      };
    });
  };

  return {
    areConnected: ledger.areConnected,
    listSuspects: ledger.listSuspects,
    requestRetest: ledger.requestRetest,
    /** Whether a direction has a stored loss that can be tested, and that no probe since that time has found again. */
    isRetestPending: (from: string, to: string, sinceMs: number): boolean =>
      (confirmedAtMs.get(toDirectionKey({ from, to })) ?? Number.POSITIVE_INFINITY) < sinceMs,
    run: async (
      cluster: Cluster,
      members: readonly OverlayMember[],
      events: NetworkEvents,
      signal: AbortSignal,
    ): Promise<void> => {
      const ends = mapProbedMembers(members);
      const faults = dataPathFaults.list(cluster.id);
      const blockedIds = new Set(
        faults.flatMap(({ kind, from, to }) => (kind === 'MTU_LOW' ? [] : [from, to])),
      );
      // A blamed node would fail with every peer in turn. Its retests show when it works again.
      const hostIds = members.flatMap(({ node, host }) =>
        ends.has(host.id) && !(node.faults?.network && blockedIds.has(host.id)) ? host.id : [],
      );
      for (const { host } of events.started) if (ends.has(host.id)) schedule.requestHost(host.id, hostIds);
      if (events.withChangedGossip.length > 0) schedule.requestFullRound();

      // A node that is cut off altogether is Down before its loss is confirmed.
      const confirmMs = getDetectionMs(cluster);
      ledger.prune(faults, (id) => ends.has(id), clock.now().getTime());
      const testable = faults.filter(({ from, to }) => ends.has(from) && ends.has(to));
      confirmedAtMs = new Map(testable.map(toDirectionKey).map((key) => [key, confirmedAtMs.get(key) ?? 0]));
      const retests = ledger
        .listDueRetests(testable, { isUsed, confirmMs }, clock.now().getTime())
        .slice(0, maxProbesPerRun);
      const probes = [...schedule.take(hostIds, maxProbesPerRun, clock.monotonicMs()), ...retests];
      if (probes.length === 0) return;

      const startedAtMs = clock.now().getTime();
      const links = await toLinks(cluster, probes, ends, faults);
      const [probed, gossipPorts] = await Promise.all([
        dataPaths.probe(links, signal),
        Promise.all(
          links.map(async (link) => [link.probe, await isGossipPortOpen(deps.commands, link)] as const),
        ),
      ]);
      const gossipByProbe = new Map(gossipPorts);
      const checked = probed.map((link) => ({ ...link, isGossipPortOpen: gossipByProbe.get(link.probe) }));
      const finished = new Set(checked.map(getLinkKey));
      schedule.addUrgent(links.flatMap((link) => (finished.has(getLinkKey(link)) ? [] : link.probe)));
      const { confirmed, suspected } = ledger.record(
        checked,
        dataPathFaults.list(cluster.id),
        confirmMs,
        clock.now(),
      );
      const routineKeys = new Set(checked.filter(({ probe }) => probe.purpose === 'ROUTINE').map(getLinkKey));
      for (const { from, to, kind } of suspected.filter((loss) => routineKeys.has(toDirectionKey(loss))))
        schedule.requestWitnesses({ from, to, isSmall: kind !== 'MTU_LOW', purpose: 'FOLLOW_UP' }, hostIds);
      // The repair names each peer, so all of them must be known.
      const senderIds = suspected.flatMap((loss) =>
        loss.kind === 'WRONG_SOURCE' && !loss.isGuessed ? loss.from : [],
      );
      for (const from of new Set(senderIds)) {
        const untested = [...ends.keys()].filter((to) => to !== from && !ledger.isSuspected({ from, to }));
        schedule.addUrgent(untested.map((to) => ({ from, to, isSmall: true, purpose: 'FOLLOW_UP' })));
      }
      for (const loss of confirmed) confirmedAtMs.set(toDirectionKey(loss), startedAtMs);
      await dataPaths.store(checked, confirmed);
    },
  };
};
