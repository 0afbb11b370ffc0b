// Finds the address at which a member receives the traffic of overlay networks.
import { isIP } from 'node:net';
import { Failure } from '../../platform/failure.ts';
import type { HostDeps } from '../deps.ts';
import type { Host } from '../host.ts';

/** `isGuessed` means that the member may use another one. */
export type DataPathAddress = { address: string | null; isGuessed: boolean };

/** Docker's bridges have the same addresses on every host. */
const listOtherAddresses = ({ report }: Host, nodeAddress: string): string[] =>
  (report?.addresses ?? [])
    .filter(({ address, interface: name }) => address !== nodeAddress && !/^(docker|br-|veth)/.test(name))
    .map(({ address }) => address);

export const createDataPathAddresses = ({ commands }: Pick<HostDeps, 'commands'>) => {
  /** By host id, what the engine revealed last. */
  const revealed = new Map<string, { nodeId: string | null; address: string }>();

  /** Returns the address that was last revealed, or else the address of the host's node. */
  const getKnown = (host: Host): DataPathAddress => {
    const { nodeId = null, nodeAddress = null } = host.report?.swarm ?? {};
    if (nodeAddress === null) return { address: null, isGuessed: false };
    const last = revealed.get(host.id);
    if (last?.nodeId === nodeId) return { address: last.address, isGuessed: false };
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

  return {
    getKnown,
    /**
     * Returns the address that a member joined with as `--data-path-addr`, or else the address of its node. Engine 20.10
     * reveals the address of every member, but 26.1 does not for one without tasks. This is a verbose network inspect.
     */
    read: async (host: Host): Promise<DataPathAddress> => {
      const { nodeId = null, nodeAddress = null } = host.report?.swarm ?? {};
      const others = nodeAddress === null ? [] : listOtherAddresses(host, nodeAddress);
      if (nodeAddress !== null && others.length > 0) {
        const inUse = await readAddressesInUse(host);
        const address = [nodeAddress, ...others].find((candidate) => inUse.includes(candidate));
        if (address !== undefined) revealed.set(host.id, { nodeId, address });
      }
      return getKnown(host);
    },
  };
};
