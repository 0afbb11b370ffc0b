// Tests the data path between the members of a running swarm, and stores the faults that it finds.

import { isIP } from 'node:net';
import { maxBurst } from '../../../protocol/commands.ts';
import { groupBy } from '../../../shared/group-by.ts';
import type { Run } from '../../operations/action.ts';
import { createConcurrencyLimit } from '../../platform/concurrency-limit.ts';
import { Failure } from '../../platform/failure.ts';
import type { HostDeps } from '../deps.ts';
import type { Host } from '../host.ts';
import { type DataPathFault, type DataPathFaults, toDirectionKey } from './data-path-faults.ts';
import { type DataPathResult, measureDataPath } from './measure-data-path.ts';
import { defaultOverlayMtu } from './overlay-mtu.ts';

export type DataPathDeps = Pick<HostDeps, 'commands' | 'clock'> & { dataPathFaults: DataPathFaults };

/** `mtu` is that of the interface with the address. `isGuessed` means that the swarm may use another address. */
export type DataPathMember = { host: Host; address: string; isGuessed: boolean; mtu: number | null };

/** One direction between two members. */
export type DataPathLink = {
  clusterId: string;
  from: DataPathMember;
  to: DataPathMember;
  port: number;
  /** The size of the largest packets that the cluster's overlay networks send, or null if they cannot be read. */
  requiredMtu: number | null;
  /** False if the caller chose another port or address than the swarm uses. The result is then not stored. */
  isInUse: boolean;
  /** One of the two is down or cut off altogether, so lost packets say nothing about this port. */
  isCutOff: boolean;
};

export type CheckedDataPath = DataPathLink & { result: DataPathResult };

const timeoutMs = 120_000;
const maxConcurrentReceivers = 32;

export const dataPathCommands = ['CountDatagrams', 'SendDatagrams'];

export const canTestDataPath = ({ report }: Host): boolean =>
  dataPathCommands.every((name) => report?.allow.includes(name));

const readDataPathAddresses = async (
  { commands }: DataPathDeps,
  { id }: Host,
): Promise<readonly string[]> => {
  try {
    return (await commands.read(id, { kind: 'ReadDataPathAddresses' }, 5_000)).addresses;
  } catch (error) {
    if (error instanceof Failure) return [];
    throw error;
  }
};

/**
 * Returns the address that a member joined with as `--data-path-addr`, or else the address of its node.
 * `isGuessed` means that the member may use another one. Engine 20.10 reveals the address of every member, but 26.1
 * does not for one without tasks.
 */
export const findDataPathAddress = async (
  deps: DataPathDeps,
  host: Host,
): Promise<{ address: string | null; isGuessed: boolean }> => {
  const { report } = host;
  const nodeAddress = report?.swarm?.nodeAddress ?? null;
  if (nodeAddress === null || !report) return { address: null, isGuessed: false };
  // Docker's bridges have the same addresses on every host.
  const others = report.addresses
    .filter(({ address, interface: name }) => address !== nodeAddress && !/^(docker|br-|veth)/.test(name))
    .map(({ address }) => address);
  const inUse = report.allow.includes('ReadDataPathAddresses') ? await readDataPathAddresses(deps, host) : [];
  const found = [nodeAddress, ...others].find((address) => inUse.includes(address));
  return {
    address: found ?? nodeAddress,
    isGuessed: found === undefined && others.some((address) => isIP(address) === isIP(nodeAddress)),
  };
};

/** The sender's kernel would fragment a packet that is larger than its interface allows, which hides the fault. */
export const getTestedBytes = ({ from, requiredMtu }: DataPathLink): number =>
  Math.min(requiredMtu ?? defaultOverlayMtu, from.mtu ?? maxBurst.bytes, maxBurst.bytes);

const toFault = (checked: CheckedDataPath, foundAt: string): DataPathFault | null => {
  const { clusterId, from, to, port, requiredMtu, result } = checked;
  const base = { clusterId, from: from.host.id, to: to.host.id, port, foundAt };
  if (result.state === 'BLOCKED') return { ...base, kind: 'BLOCKED' };
  if (requiredMtu === null) return null;
  if (result.state === 'MTU_LOW') return { ...base, kind: 'MTU_LOW', mtu: result.mtu, requiredMtu };
  return result.state === 'OPEN' && from.mtu !== null && from.mtu < requiredMtu
    ? { ...base, kind: 'MTU_LOW', mtu: from.mtu, requiredMtu }
    : null;
};

const storeResults = (
  { dataPathFaults, clock }: DataPathDeps,
  checked: readonly CheckedDataPath[],
): Promise<void> => {
  // The outage is a problem of its own, and a stored fault would outlive it.
  const inUse = checked.filter(
    ({ isInUse, isCutOff, result }) => isInUse && !(isCutOff && result.state === 'BLOCKED'),
  );
  const results = new Map(
    inUse.map(({ from, to, result }) => [toDirectionKey({ from: from.host.id, to: to.host.id }), result]),
  );
  const isOutdated = (fault: DataPathFault): boolean => {
    const result = results.get(toDirectionKey(fault));
    if (result === undefined || result.state === 'UNSUPPORTED') return false;
    if (result.state === 'INCONCLUSIVE') return result.isPortOpen && fault.kind === 'BLOCKED';
    // A blocked port says nothing about the packet size.
    return result.state !== 'BLOCKED' || fault.kind === 'BLOCKED';
  };
  const foundAt = clock.now().toISOString();
  return dataPathFaults.update(
    isOutdated,
    inUse.flatMap((link) => toFault(link, foundAt) ?? []),
  );
};

export const createCheckDataPaths = (deps: DataPathDeps) => {
  // A receiver cannot distinguish two senders, so checks take turns, and so do the senders within one.
  const limitChecks = createConcurrencyLimit(1);

  const checkLink = async (link: DataPathLink, isOverdue: () => boolean): Promise<DataPathResult> => {
    const { from, to, port } = link;
    if (!canTestDataPath(from.host) || !canTestDataPath(to.host)) return { state: 'UNSUPPORTED' };
    const toEnd = ({ host, address }: DataPathMember) => ({ hostId: host.id, address });
    const path = { from: toEnd(from), to: toEnd(to), port, packetBytes: getTestedBytes(link) };
    const result = await measureDataPath(deps.commands, path, isOverdue);
    if ((result.state === 'BLOCKED' || result.state === 'MTU_LOW') && (from.isGuessed || to.isGuessed))
      return {
        state: 'INCONCLUSIVE',
        isPortOpen: result.state === 'MTU_LOW',
        reason: `${result.state === 'BLOCKED' ? 'all' : 'large'} packets are lost, but the swarm may use other addresses; name them with --data-path-addr`,
      };
    if (result.state !== 'MTU_LOW' || link.requiredMtu !== null) return result;
    const reason = `the MTU is ${result.mtu}, and the networks could not be read to see whether that is enough`;
    return { state: 'INCONCLUSIVE', isPortOpen: true, reason };
  };

  /** @returns the results in the order of the links. */
  return async (
    links: readonly DataPathLink[],
    { signal, cancel }: Pick<Run, 'signal' | 'cancel'>,
  ): Promise<CheckedDataPath[]> => {
    if (links.length === 0) return [];
    return limitChecks(async () => {
      const deadlineMs = performance.now() + timeoutMs;
      const isOverdue = (): boolean => signal.aborted || cancel.aborted || performance.now() > deadlineMs;
      const limitReceivers = createConcurrencyLimit(maxConcurrentReceivers);
      const results = new Map<DataPathLink, DataPathResult>();
      await Promise.all(
        [...groupBy(links, ({ to }) => to.host.id).values()].map((incoming, index) =>
          limitReceivers(async () => {
            // Each receiver starts with another sender, so that no host sends to all of them at once.
            const start = index % incoming.length;
            for (const link of [...incoming.slice(start), ...incoming.slice(0, start)])
              results.set(link, await checkLink(link, isOverdue));
          }),
        ),
      );
      signal.throwIfAborted();
      const checked = links.flatMap((link) => {
        const result = results.get(link);
        return result ? [{ ...link, result }] : [];
      });
      await storeResults(deps, checked);
      return checked;
    });
  };
};
