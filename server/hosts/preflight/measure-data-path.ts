// Measures one direction of the data path between two swarm members: whether datagrams arrive, and up to which
// size.
import { randomInt } from 'node:crypto';
import { isIPv6 } from 'node:net';
import { maxBurst } from '../../../protocol/commands.ts';
import { catchFailure, Failure } from '../../platform/failure.ts';
import type { Commands } from '../agents/commands.ts';
import type { SourceMismatch } from './check-source-address.ts';
import { type CounterWindow, estimateDelivery } from './estimate-delivery.ts';

type DataPathEnd = { hostId: string; address: string };

/** `packetBytes` is the size of the IP packets to test, and `senderMtu` the MTU of the sender's interface. */
export type DataPath = {
  from: DataPathEnd;
  to: DataPathEnd;
  port: number;
  packetBytes: number;
  senderMtu: number;
};

/** Why a measurement proves nothing. */
type Inconclusive = { reason: string };

export type DataPathResult =
  | { state: 'OPEN' }
  /** One of the agents lacks the commands for the test. */
  | { state: 'UNSUPPORTED' }
  | { state: 'BLOCKED'; isOwnFirewall: boolean }
  /** The check of the source address decides this, because the counters also count what the receiver then drops. */
  | { state: 'WRONG_SOURCE'; mismatch: SourceMismatch; isGuessed: boolean }
  /** `mtu` is the largest size that arrived. */
  | { state: 'MTU_LOW'; mtu: number }
  /** `isPortOpen` means that only the packet size is unknown. */
  | ({ state: 'INCONCLUSIVE'; isPortOpen: boolean } & Inconclusive);

type Measurement = 'ARRIVED' | 'LOST' | 'REFUSED_BY_SENDER' | Inconclusive;

/** A busy receiver needs larger bursts. */
const burstSizes = [
  { count: 100, durationMs: 10 },
  { count: 800, durationMs: 30 },
  { count: maxBurst.count, durationMs: 100 },
] as const;
const maxBurstsPerSize = 12;
const commandTimeoutMs = 10_000;
export const smallPacketBytes = 100;
/** The other datagrams, such as those of gossip, that a quiet host may receive during one burst. */
const maxStrayDatagrams = 2;
/** The MTUs of common tunnels and clouds. */
const commonMtus = [
  576, 1_000, 1_200, 1_280, 1_300, 1_350, 1_380, 1_400, 1_420, 1_450, 1_460, 1_480, 1_492, 1_500,
];

const sendErrorReasons: Readonly<Record<string, string>> = {
  NOT_A_MEMBER: 'the sender’s engine does not list that address as a member of its swarm',
  EADDRNOTAVAIL: 'the sender’s agent does not have its data path address, as behind NAT or in a container',
};
const overdue: Inconclusive = { reason: 'the time for the check was up; name fewer hosts' };
const noCounters: Inconclusive = {
  reason: 'the receiver’s agent does not have its data path address, as behind NAT or in a container',
};

const ipv4HeaderBytes = 20;

/**
 * Linux sets "don't fragment" on a datagram that fits the interface, and Node cannot change that. Docker's VXLAN does not
 * set it, and neither do the fragments of a larger datagram. This returns the size that makes two full fragments, so
 * that a path which drops large packets leaves no small remainder in the receiver's reassembly queue.
 */
const getFragmentedBytes = (mtu: number): number =>
  ipv4HeaderBytes + Math.min(2 * 8 * Math.floor((mtu - ipv4HeaderBytes) / 8), maxBurst.bytes + 8);

export type MeasureOptions = {
  /** Whether the time for the check is up. */
  isOverdue: () => boolean;
  /** Nobody has asked for the measurement, so the sender must not read its engine's tables. */
  isRoutine?: boolean;
  /** Accepts one burst that a quiet host receives exactly. That is too weak to end a fault. */
  allowsShortcut?: boolean;
  /** The result of an earlier search, which is not repeated while large packets are lost. */
  knownMtu?: number | undefined;
};

export const measureDataPath = async (
  commands: Pick<Commands, 'read'>,
  { from, to, port, packetBytes, senderMtu }: DataPath,
  { isOverdue, isRoutine = false, allowsShortcut = false, knownMtu }: MeasureOptions,
): Promise<DataPathResult> => {
  const headerBytes = isIPv6(to.address) ? 48 : 28;
  const readCounter = () =>
    commands.read(to.hostId, { kind: 'CountDatagrams', address: to.address }, commandTimeoutMs);

  const sendBurst = (bytes: number, count: number, durationMs: number) => {
    const burst = {
      source: from.address,
      address: to.address,
      port,
      bytes: bytes - headerBytes,
      count,
      durationMs,
    };
    return commands.read(from.hostId, { kind: 'SendDatagrams', ...burst, isRoutine }, commandTimeoutMs);
  };

  /** The count is random, so other traffic rarely adds up to it. */
  const arrivesExactly = async (): Promise<boolean> => {
    const count = randomInt(20, 60);
    const before = await readCounter();
    if (before.count === null || (await sendBurst(packetBytes, count, 4)).error !== null) return false;
    const surplus = ((await readCounter()).count ?? 0) - before.count - count;
    return surplus >= 0 && surplus <= maxStrayDatagrams;
  };

  const measureWith = async (
    bytes: number,
    { count, durationMs }: (typeof burstSizes)[number],
  ): Promise<Measurement | null> => {
    const windows: CounterWindow[] = [];
    if (isOverdue()) return overdue;
    let before = await readCounter();
    for (let pair = 0; pair < maxBurstsPerSize; pair++) {
      // The order is random, so that periodic traffic does not look like the bursts.
      for (const hasBurst of randomInt(2) === 0 ? [true, false] : [false, true]) {
        if (before.count === null) return noCounters;
        if (isOverdue()) return overdue;
        const { error } = await sendBurst(bytes, hasBurst ? count : 0, durationMs);
        if (error === 'EPERM') return 'REFUSED_BY_SENDER';
        if (error !== null) return { reason: sendErrorReasons[error] ?? `sending failed with ${error}` };
        const after = await readCounter();
        if (after.count === null) return noCounters;
        windows.push({
          hasBurst,
          received: after.count - before.count,
          durationMs: after.atMs - before.atMs,
        });
        before = after;
      }
      const delivery = estimateDelivery(windows, count);
      if (delivery === 'NOISY') return null;
      if (delivery !== 'UNDECIDED') return delivery;
    }
    return null;
  };

  // Small routine probes are frequent, and a host whose port is blocked has little other traffic.
  const sizeCount = allowsShortcut && packetBytes <= smallPacketBytes ? 1 : burstSizes.length;
  let firstSize = 0;
  const measure = async (bytes: number): Promise<Measurement> => {
    try {
      for (const [index, size] of [...burstSizes.entries()].slice(firstSize, sizeCount)) {
        firstSize = index;
        const measurement = await measureWith(bytes, size);
        if (measurement !== null) return measurement;
      }
      return { reason: 'the receiver has too much other UDP traffic, or only some datagrams arrive' };
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      return { reason: error.message };
    }
  };

  /** Returns the largest common MTU that is proven to work, or null if none is. */
  const findMtu = async (): Promise<number | null> => {
    let candidates = commonMtus.filter((mtu) => mtu < packetBytes);
    let largest: number | null = null;
    while (candidates.length > 0) {
      const middle = candidates[Math.floor(candidates.length / 2)] ?? 0;
      const hasArrived = (await measure(middle)) === 'ARRIVED';
      if (hasArrived) largest = middle;
      candidates = candidates.filter((mtu) => (hasArrived ? mtu > middle : mtu < middle));
    }
    return largest;
  };

  if (allowsShortcut && (await arrivesExactly().catch(catchFailure)) === true) return { state: 'OPEN' };
  const large = await measure(packetBytes);
  if (large === 'ARRIVED') return { state: 'OPEN' };
  const small = await measure(smallPacketBytes);
  if (typeof small === 'object') return { state: 'INCONCLUSIVE', isPortOpen: false, ...small };
  if (small !== 'ARRIVED') return { state: 'BLOCKED', isOwnFirewall: small === 'REFUSED_BY_SENDER' };
  // IPv6 routers never fragment.
  const fragmented =
    large === 'LOST' && packetBytes > smallPacketBytes && !isIPv6(to.address)
      ? await measure(getFragmentedBytes(senderMtu))
      : 'LOST';
  if (fragmented === 'ARRIVED') return { state: 'OPEN' };
  if (typeof fragmented === 'object') return { state: 'INCONCLUSIVE', isPortOpen: true, ...fragmented };
  // The path may have been repaired between the two measurements.
  const largeAgain = typeof large === 'object' ? large : await measure(packetBytes);
  if (largeAgain === 'ARRIVED') return { state: 'OPEN' };
  if (typeof largeAgain === 'object') return { state: 'INCONCLUSIVE', isPortOpen: true, ...largeAgain };
  const mtu = knownMtu ?? (await findMtu());
  const reason = `packets of ${packetBytes} bytes are lost, and only those of ${smallPacketBytes} are proven to arrive`;
  return mtu === null ? { state: 'INCONCLUSIVE', isPortOpen: true, reason } : { state: 'MTU_LOW', mtu };
};
