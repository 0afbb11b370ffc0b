// Finds the address at which a member receives the traffic of overlay networks.

import { isIP } from 'node:net';
import { isDockerInterface } from '../../../shared/docker-interface.ts';
import { Failure } from '../../platform/failure.ts';
import type { HostDeps } from '../deps.ts';
import type { Host } from '../host.ts';

/** `isGuessed` means that the member may use another one. */
export type DataPathAddress = { address: string | null; isGuessed: boolean };

/** `mtu` is that of the interface with the address. `isGuessed` means that the swarm may use another address. */
export type DataPathMember = { host: Host; address: string; isGuessed: boolean; mtu: number | null };

export type DataPathAddresses = ReturnType<typeof createDataPathAddresses>;

/** An engine that has revealed nothing is asked again after a pause that doubles, because each read adds to its log. */
const minRereadMs = 30_000;
const maxRereadMs = 900_000;

/** Docker's bridges have the same addresses on every host. */
const listOtherAddresses = ({ report }: Host, nodeAddress: string): string[] =>
  (report?.addresses ?? [])
    .filter(({ address, interface: name }) => address !== nodeAddress && !isDockerInterface(name))
    .map(({ address }) => address);

/** A worker keeps its id when a restart of Docker gives it another address. */
const toNodeKey = ({ report }: Host): string => `${report?.swarm?.nodeId} ${report?.swarm?.nodeAddress}`;

export const createDataPathAddresses = ({ commands, clock }: Pick<HostDeps, 'commands' | 'clock'>) => {
  /** By host id, what the engine revealed last. */
  const revealed = new Map<string, { nodeKey: string; address: string }>();
  const lastReads = new Map<string, { done: Promise<unknown>; atMs: number; pauseMs: number }>();

  const remember = (host: Host, address: string): void =>
    void revealed.set(host.id, { nodeKey: toNodeKey(host), address });

  /** Returns the address that was last revealed, or else the address of the host's node. */
  const getKnown = (host: Host): DataPathAddress => {
    const nodeAddress = host.report?.swarm?.nodeAddress ?? null;
    if (nodeAddress === null) return { address: null, isGuessed: false };
    const last = revealed.get(host.id);
    if (last?.nodeKey === toNodeKey(host)) return { address: last.address, isGuessed: false };
    const isGuessed = listOtherAddresses(host, nodeAddress).some(
      (other) => isIP(other) === isIP(nodeAddress),
    );
    return { address: nodeAddress, isGuessed };
  };

  const readAddressesInUse = async ({ id, report }: Host): Promise<readonly string[]> => {
    if (!report?.allow.includes('ReadDataPathAddresses')) return [];
    try {
      return (await commands.read(id, { kind: 'ReadDataPathAddresses' }, 5_000)).addresses;
    } catch (error) {
      if (error instanceof Failure) return [];
      throw error;
    }
  };

  /**
   * Returns the address that a member joined with as `--data-path-addr`, or else the address of its node. Engine 20.10
   * reveals the address of every member, but 26.1 does not for one without tasks. This is a verbose network inspect.
   */
  const read = async (host: Host): Promise<DataPathAddress> => {
    const nodeAddress = host.report?.swarm?.nodeAddress ?? null;
    const others = nodeAddress === null ? [] : listOtherAddresses(host, nodeAddress);
    if (nodeAddress !== null && others.length > 0) {
      const inUse = await readAddressesInUse(host);
      const address = [nodeAddress, ...others].find((candidate) => inUse.includes(candidate));
      if (address !== undefined) remember(host, address);
    }
    return getKnown(host);
  };

  return {
    getKnown,
    read,
    /** Stores the address with which a host has just joined. */
    remember,
    /** Like `read`, but only for an address that is still a guess, and not again soon. */
    confirm: async (host: Host): Promise<DataPathAddress> => {
      if (!getKnown(host).isGuessed) return getKnown(host);
      const [last, atMs] = [lastReads.get(host.id), clock.monotonicMs()];
      if (!last || atMs - last.atMs >= last.pauseMs) {
        const pauseMs = last ? Math.min(2 * last.pauseMs, maxRereadMs) : minRereadMs;
        lastReads.set(host.id, { done: read(host), atMs, pauseMs });
      }
      await lastReads.get(host.id)?.done;
      return getKnown(host);
    },
  };
};
