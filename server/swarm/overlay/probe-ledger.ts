// Remembers the recent results of one cluster's probes: which directions have passed, which losses wait for their
// confirmation, and when each loss is tested again. Hosts are named by their ids.
import {
  type CheckedDataPath,
  disprovesFault,
  getLinkKey,
  toFault,
} from '../../hosts/preflight/check-data-paths.ts';
import { type DataPathFault, toDirectionKey, toFaultKey } from '../../hosts/preflight/data-path-faults.ts';
import { gossipPort } from '../../hosts/preflight/pairs.ts';
import { mapPeers } from './blame.ts';
import { type Probe, toBothDirections } from './probe-schedule.ts';

export type FaultKind = DataPathFault['kind'];
const faultKinds: readonly FaultKind[] = ['BLOCKED', 'GOSSIP_BLOCKED', 'MTU_LOW', 'WRONG_SOURCE'];

/** A direction that has passed counts as working for this long. */
const passLifetimeMs = 600_000;
/** A loss is tested again after a quarter of its age, within these limits. */
const minRetestMs = 15_000;
const maxRetestMs = 60_000;
/** A port that no service uses may be closed on purpose. */
const maxUnusedRetestMs = 300_000;
/** More losses than these tell an operator nothing new, and would crowd out the other probes. */
const maxLosses = 200;

const listLosses = (link: CheckedDataPath, foundAt: string): DataPathFault[] => {
  const { clusterId, from, to, isGossipPortOpen } = link;
  const gossip = { clusterId, from: from.host.id, to: to.host.id, port: gossipPort, foundAt };
  return [
    toFault(link, foundAt),
    isGossipPortOpen === false && { ...gossip, kind: 'GOSSIP_BLOCKED' as const },
  ].flatMap((loss) => loss || []);
};

export const createProbeLedger = () => {
  /** All by `toFaultKey`. A pass is listed under each kind of fault that it disproves. */
  const passedAtMs = new Map<string, number>();
  const testedAtMs = new Map<string, number>();
  const suspects = new Map<string, DataPathFault>();
  /** The tested addresses that have sent or received datagrams. A later loss there is a change, whatever the swarm uses. */
  const workingAddresses = new Set<string>();

  const areConnected = (a: string, b: string, kind: FaultKind): boolean =>
    passedAtMs.has(toFaultKey({ from: a, to: b, kind })) &&
    passedAtMs.has(toFaultKey({ from: b, to: a, kind }));

  const toRetest = ({ from, to, kind }: DataPathFault): Probe => ({
    from,
    to,
    isSmall: kind !== 'MTU_LOW',
    purpose: 'FOLLOW_UP',
  });

  /** A node is blamed only if two of the peers with which it fails reach each other. */
  const listPeerProbes = (losses: readonly DataPathFault[], due: readonly DataPathFault[]): Probe[] =>
    faultKinds.flatMap((kind) => {
      const dueIds = new Set(due.flatMap((loss) => (loss.kind === kind ? [loss.from, loss.to] : [])));
      const peersById = mapPeers(losses.filter((loss) => loss.kind === kind));
      return [...peersById].flatMap(([id, peers]) => {
        const pairs = peers.flatMap((a, index) => peers.slice(index + 1).map((b) => [a, b] as const));
        if (!dueIds.has(id) || pairs.some(([a, b]) => areConnected(a, b, kind))) return [];
        const pair = pairs.find(([a, b]) => !peersById.get(a)?.includes(b));
        return pair ? toBothDirections(...pair, { isSmall: kind !== 'MTU_LOW', purpose: 'FOLLOW_UP' }) : [];
      });
    });

  return {
    areConnected,
    hasWorked: (address: string): boolean => workingAddresses.has(address),
    /** Makes the stored losses of a direction due for a retest. */
    requestRetest: (from: string, to: string): void => {
      for (const kind of faultKinds) {
        const key = toFaultKey({ from, to, kind });
        if (!suspects.has(key)) testedAtMs.delete(key);
      }
    },
    /** Drops old passes, and the unconfirmed losses of hosts that can no longer be probed. */
    prune: (faults: readonly DataPathFault[], canProbe: (hostId: string) => boolean, nowMs: number): void => {
      for (const [key, atMs] of passedAtMs) if (nowMs - atMs > passLifetimeMs) passedAtMs.delete(key);
      for (const [key, { from, to }] of suspects) if (!canProbe(from) || !canProbe(to)) suspects.delete(key);
      const stored = new Set(faults.map(toFaultKey));
      for (const key of stored) passedAtMs.delete(key);
      for (const key of testedAtMs.keys()) if (!stored.has(key) && !suspects.has(key)) testedAtMs.delete(key);
    },
    /** @param faults the stored faults between hosts that can be probed. */
    listDueRetests: (
      faults: readonly DataPathFault[],
      { isUsed, confirmMs }: { isUsed: (fault: DataPathFault) => boolean; confirmMs: number },
      nowMs: number,
    ): Probe[] => {
      const getLastTestMs = (loss: DataPathFault): number => testedAtMs.get(toFaultKey(loss)) ?? 0;
      const isDue = (fault: DataPathFault): boolean => {
        const intervalMs = Math.max(minRetestMs, (nowMs - Date.parse(fault.foundAt)) / 4);
        return (
          nowMs - getLastTestMs(fault) >=
          Math.min(intervalMs, isUsed(fault) ? maxRetestMs : maxUnusedRetestMs)
        );
      };
      // A suspect whose retests stay inconclusive is tested less and less often.
      const isSuspectDue = (suspect: DataPathFault): boolean =>
        nowMs - getLastTestMs(suspect) >=
        Math.max(confirmMs, Math.min((nowMs - Date.parse(suspect.foundAt)) / 4, maxUnusedRetestMs));
      const due = [
        ...[...suspects.values()].filter(isSuspectDue),
        ...faults.filter(isDue).sort((a, b) => getLastTestMs(a) - getLastTestMs(b)),
      ];
      return due.length === 0
        ? []
        : [...listPeerProbes([...suspects.values(), ...faults], due), ...due.map(toRetest)];
    },
    /**
     * @returns `confirmed`: the losses to store. `suspected`: those that were found for the first time.
     */
    record: (
      checked: readonly CheckedDataPath[],
      faults: readonly DataPathFault[],
      confirmMs: number,
      now: Date,
    ): { confirmed: DataPathFault[]; suspected: DataPathFault[] } => {
      const stored = new Set(faults.map(toFaultKey));
      const [confirmed, suspected]: [DataPathFault[], DataPathFault[]] = [[], []];
      for (const link of checked) {
        if (disprovesFault(link, 'BLOCKED')) workingAddresses.add(link.from.address).add(link.to.address);
        const losses = listLosses(link, now.toISOString());
        for (const kind of faultKinds.filter((other) => !link.isSmall || other !== 'MTU_LOW')) {
          const loss = losses.find((other) => other.kind === kind);
          const key = `${getLinkKey(link)} ${kind}`;
          const suspect = suspects.get(key);
          if (disprovesFault(link, kind)) passedAtMs.set(key, now.getTime());
          if (loss) passedAtMs.delete(key);
          if (stored.has(key)) {
            testedAtMs.set(key, now.getTime());
            suspects.delete(key);
            if (loss) confirmed.push(loss);
          } else if (!loss) {
            if (disprovesFault(link, kind)) suspects.delete(key);
            else if (suspect) testedAtMs.set(key, now.getTime());
          } else if (suspect && now.getTime() - Date.parse(suspect.foundAt) >= confirmMs) {
            testedAtMs.set(key, now.getTime());
            suspects.delete(key);
            confirmed.push({ ...loss, foundAt: suspect.foundAt });
          } else if (!suspect && suspects.size + stored.size < maxLosses) {
            testedAtMs.set(key, now.getTime());
            suspects.set(key, loss);
            suspected.push(loss);
          }
        }
      }
      // The repair of a wrong source names each peer, so the losses of one sender are confirmed together.
      const senderIds = new Set(confirmed.flatMap(({ kind, from }) => (kind === 'WRONG_SOURCE' ? from : [])));
      for (const [key, suspect] of suspects) {
        if (suspect.kind !== 'WRONG_SOURCE' || !senderIds.has(suspect.from)) continue;
        suspects.delete(key);
        confirmed.push(suspect);
      }
      return { confirmed, suspected };
    },
    listSuspects: (): DataPathFault[] => [...suspects.values()],
    /** Whether the direction has a loss that waits for its confirmation. */
    isSuspected: (direction: { from: string; to: string }): boolean =>
      faultKinds.some((kind) => suspects.has(`${toDirectionKey(direction)} ${kind}`)),
  };
};
