// Tests the data path between the members of a running swarm, for users and for the network watcher.

import { maxBurst } from '../../../protocol/commands.ts';
import { groupBy } from '../../../shared/group-by.ts';
import type { Run } from '../../operations/action.ts';
import { createConcurrencyLimit } from '../../platform/concurrency-limit.ts';
import type { HostDeps } from '../deps.ts';
import type { Host } from '../host.ts';
import { createSourceCheck, type SourceLink, type SourceResult } from './check-source-address.ts';
import { createDataPathAddresses, type DataPathMember } from './data-path-addresses.ts';
import { type DataPathFault, type DataPathFaults, toDirectionKey } from './data-path-faults.ts';
import {
  type DataPathResult,
  type MeasureOptions,
  measureDataPath,
  smallPacketBytes,
} from './measure-data-path.ts';
import { defaultOverlayMtu } from './overlay-mtu.ts';
import type { MismatchedPath } from './source-address-findings.ts';

export type DataPathChecker = ReturnType<typeof createDataPathChecker>;

/** One direction between two members. */
export type DataPathLink = Pick<MeasureOptions, 'allowsShortcut' | 'knownMtu'> & {
  clusterId: string;
  from: DataPathMember;
  to: DataPathMember;
  port: number;
  /** The size of the largest packets that the cluster's overlay networks send, or null if they cannot be read. */
  requiredMtu: number | null;
  /** Only small packets are sent, so the result says nothing about the MTU. */
  isSmall?: boolean;
  /** False if the caller chose another port or address than the swarm uses. The result is then not stored. */
  isInUse: boolean;
  /** One of the two is down or cut off altogether, so lost packets say nothing about this port. */
  isCutOff: boolean;
};

/** `isGossipPortOpen` is set if 7946/tcp was tested in the same direction. */
export type CheckedDataPath = DataPathLink & {
  result: DataPathResult;
  source: SourceResult;
  isGossipPortOpen?: boolean | undefined;
};

const timeoutMs = 120_000;
const maxConcurrentReceivers = 32;
const maxConcurrentSourceChecks = 200;

export const dataPathCommands = ['CountDatagrams', 'SendDatagrams'];

export const canTestDataPath = ({ report }: Host): boolean =>
  dataPathCommands.every((name) => report?.allow.includes(name));

/** The sender's kernel would fragment a packet that is larger than its interface allows, which hides the fault. */
export const getTestedBytes = ({ from, requiredMtu, isSmall }: DataPathLink): number =>
  isSmall
    ? smallPacketBytes
    : Math.min(requiredMtu ?? defaultOverlayMtu, from.mtu ?? maxBurst.bytes, maxBurst.bytes);

export const getLinkKey = ({ from, to }: DataPathLink): string =>
  toDirectionKey({ from: from.host.id, to: to.host.id });

/** Only measured loss is a fault. A kernel adapts its packets to a small MTU of its own interface. */
export const toFault = (checked: CheckedDataPath, foundAt: string): DataPathFault | null => {
  const { clusterId, from, to, port, requiredMtu, result } = checked;
  const isGuessed = from.isGuessed || to.isGuessed;
  const base = {
    clusterId,
    from: from.host.id,
    to: to.host.id,
    port,
    foundAt,
    ...(isGuessed && { isGuessed }),
  };
  if (result.state === 'WRONG_SOURCE')
    return { ...base, ...result.mismatch, kind: 'WRONG_SOURCE', isGuessed: result.isGuessed };
  if (result.state === 'BLOCKED') return { ...base, kind: 'BLOCKED' };
  return result.state === 'MTU_LOW' && requiredMtu !== null
    ? { ...base, kind: 'MTU_LOW', mtu: result.mtu, requiredMtu }
    : null;
};

export const listMismatchedPaths = (
  links: readonly (SourceLink & { result: DataPathResult })[],
): MismatchedPath[] =>
  links.flatMap(({ from, to, result }) =>
    result.state === 'WRONG_SOURCE'
      ? {
          ...result.mismatch,
          hostId: from.host.id,
          from: from.host.name,
          to: to.host.name,
          isGuessed: result.isGuessed,
        }
      : [],
  );

const hasArrived = (result: DataPathResult): boolean =>
  result.state === 'INCONCLUSIVE' ? result.isPortOpen : result.state === 'OPEN' || result.state === 'MTU_LOW';

/** Whether the result proves that a fault of this kind has ended. A blocked port says nothing about the packet size. */
export const disprovesFault = (
  { result, source, isSmall, isGossipPortOpen }: CheckedDataPath,
  kind: DataPathFault['kind'],
): boolean => {
  if (kind === 'GOSSIP_BLOCKED') return isGossipPortOpen === true;
  if (kind === 'MTU_LOW') return result.state === 'OPEN' && !isSmall;
  return kind === 'WRONG_SOURCE' ? source.state === 'NO_MISMATCH' : hasArrived(result);
};

/** Only the receiver can show that NAT has ended. */
const endsFault = (link: CheckedDataPath, fault: DataPathFault): boolean =>
  fault.kind === 'WRONG_SOURCE' && fault.isTranslated
    ? link.source.state === 'NO_MISMATCH' && link.source.isSeen
    : disprovesFault(link, fault.kind);

const toWrongSource = ({ mismatch, isGuessed }: SourceResult & { state: 'MISMATCH' }): DataPathResult => ({
  state: 'WRONG_SOURCE',
  mismatch,
  isGuessed,
});

/** A user gets no verdict from a loss between addresses that the swarm may not use. */
const doubtGuessedLoss = ({ from, to }: DataPathLink, result: DataPathResult): DataPathResult =>
  (result.state === 'BLOCKED' || result.state === 'MTU_LOW') && (from.isGuessed || to.isGuessed)
    ? {
        state: 'INCONCLUSIVE',
        isPortOpen: result.state === 'MTU_LOW',
        reason: `${result.state === 'BLOCKED' ? 'all' : 'large'} packets are lost, but the swarm may use other addresses; name them with --data-path-addr`,
      }
    : result;

export const createDataPathChecker = ({
  commands,
  dataPathFaults,
  clock,
}: Pick<HostDeps, 'commands' | 'clock'> & { dataPathFaults: DataPathFaults }) => {
  // A receiver cannot distinguish two senders, so checks take turns, and so do the senders within one.
  const limitChecks = createConcurrencyLimit(1);
  let userCheckCount = 0;

  const addresses = createDataPathAddresses({ commands, clock });
  const checkSource = createSourceCheck(commands, addresses);
  const limitSourceChecks = createConcurrencyLimit(maxConcurrentSourceChecks);

  const measureLink = async (
    link: DataPathLink,
    source: SourceResult,
    options: MeasureOptions,
  ): Promise<DataPathResult> => {
    const { from, to, port, allowsShortcut = false, knownMtu } = link;
    if (!canTestDataPath(from.host) || !canTestDataPath(to.host)) return { state: 'UNSUPPORTED' };
    if (source.state === 'MISMATCH' && source.isReachable) return toWrongSource(source);
    const toEnd = ({ host, address }: DataPathMember) => ({ hostId: host.id, address });
    const path = {
      from: toEnd(from),
      to: toEnd(to),
      port,
      packetBytes: getTestedBytes(link),
      senderMtu: from.mtu ?? defaultOverlayMtu,
    };
    const measured = await measureDataPath(commands, path, { ...options, allowsShortcut, knownMtu });
    if (source.state === 'MISMATCH' && hasArrived(measured)) return toWrongSource(source);
    const result = options.isRoutine ? measured : doubtGuessedLoss(link, measured);
    if (result.state !== 'MTU_LOW' || link.requiredMtu !== null) return result;
    const reason = `the MTU is ${result.mtu}, and the networks could not be read to see whether that is enough`;
    return { state: 'INCONCLUSIVE', isPortOpen: true, reason };
  };

  /** Returns the results in the order of the links. A routine check omits those that it did not finish. */
  const measureLinks = <Link extends DataPathLink>(
    links: readonly Link[],
    isRoutine: boolean,
    isInterrupted: () => boolean,
  ): Promise<(Link & CheckedDataPath)[]> =>
    limitChecks(async () => {
      const deadlineMs = performance.now() + timeoutMs;
      const isOverdue = (): boolean => isInterrupted() || performance.now() > deadlineMs;
      const limitReceivers = createConcurrencyLimit(maxConcurrentReceivers);
      // These checks send no datagrams, so they need not take turns.
      const sources = new Map<DataPathLink, SourceResult>();
      await Promise.all(
        links.map((link) =>
          limitSourceChecks(async () => {
            if (!isOverdue()) sources.set(link, await checkSource(link, isRoutine));
          }),
        ),
      );
      const results = new Map<DataPathLink, Pick<CheckedDataPath, 'result' | 'source'>>();
      await Promise.all(
        [...groupBy(links, ({ to }) => to.host.id).values()].map((incoming, index) =>
          limitReceivers(async () => {
            // Each receiver starts with another sender, so that no host sends to all of them at once.
            const start = index % incoming.length;
            for (const link of [...incoming.slice(start), ...incoming.slice(0, start)]) {
              if (isRoutine && isOverdue()) return;
              const source = sources.get(link) ?? { state: 'UNKNOWN' };
              const result = await measureLink(link, source, { isOverdue, isRoutine });
              if (!isRoutine || !isOverdue()) results.set(link, { result, source });
            }
          }),
        ),
      );
      return links.flatMap((link) => {
        const result = results.get(link);
        return result ? [{ ...link, ...result }] : [];
      });
    });

  /** Runs a user's check without storing its results. It interrupts the routine probes. */
  const measure = async (
    links: readonly DataPathLink[],
    { signal, cancel }: Pick<Run, 'signal' | 'cancel'>,
  ): Promise<CheckedDataPath[]> => {
    if (links.length === 0) return [];
    userCheckCount += 1;
    const checked = await measureLinks(links, false, () => signal.aborted || cancel.aborted).finally(() => {
      userCheckCount -= 1;
    });
    signal.throwIfAborted();
    return checked;
  };

  /** Ends the stored faults that the results disprove, and adds `found`. */
  const store = (checked: readonly CheckedDataPath[], found: readonly DataPathFault[]): Promise<void> => {
    const results = new Map(checked.map((link) => [getLinkKey(link), link]));
    return dataPathFaults.update((fault) => {
      const link = results.get(toDirectionKey(fault));
      return link !== undefined && endsFault(link, fault);
    }, found);
  };

  return {
    addresses,
    /**
     * Checks only the source addresses, which also works for hosts outside a swarm.
     * @param isAssumed the engines were not asked for their data path addresses.
     * @returns the links with a mismatch.
     */
    findMismatches: async <Link extends SourceLink>(
      links: readonly Link[],
      { isAssumed }: { isAssumed: boolean },
    ) => {
      const checked = await Promise.all(
        links.map(async (link) => {
          const source = await limitSourceChecks(() => checkSource(link, isAssumed));
          return source.state === 'MISMATCH' && source.isReachable
            ? [{ ...link, source, result: toWrongSource(source) }]
            : [];
        }),
      );
      return checked.flat();
    },
    measure,
    store,
    /** Runs a user's check, and stores the faults that it finds. */
    check: async (
      links: readonly DataPathLink[],
      run: Pick<Run, 'signal' | 'cancel'>,
    ): Promise<CheckedDataPath[]> => {
      const checked = await measure(links, run);
      // The outage is a problem of its own, and a stored fault would outlive it.
      const inUse = checked.filter(
        ({ isInUse, isCutOff, result }) => isInUse && !(isCutOff && result.state === 'BLOCKED'),
      );
      const foundAt = clock.now().toISOString();
      await store(
        inUse,
        inUse.flatMap((link) => toFault(link, foundAt) ?? []),
      );
      return checked;
    },
    /** Runs routine probes without storing their results. It omits the links that had to yield to a user's check. */
    probe: <Link extends DataPathLink>(links: readonly Link[], signal: AbortSignal) =>
      measureLinks(links, true, () => signal.aborted || userCheckCount > 0),
  };
};
