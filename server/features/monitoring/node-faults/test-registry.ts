// Finds out whether a node cannot reach a registry. Up to Engine 29.5, its tasks only say "No such image".
import { getImageRegistry } from '../../../../stack-file/registry.ts';
import type { Host } from '../../../hosts/host.ts';
import { Failure } from '../../../platform/failure.ts';
import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import type { ClusterDeps } from '../../../swarm/clusters/deps.ts';
import type { RegistryFault } from '../../../swarm/clusters/health/node-faults.ts';
import { classifyRegistryError, hasDigest } from '../../../swarm/registries/read-image.ts';

/** Behind a firewall that drops packets, the engine waits 15 seconds each for HTTPS and HTTP. */
const timeoutMs = 45_000;
/** An image that all nodes lack is looked up once in this time, not once for each node. */
const cacheMs = 60_000;
/** The first of the other nodes may have the same fault. */
const maxPeers = 2;
const maxErrorLength = 300;

type Lookup =
  { result: 'FOUND' | 'DENIED' | 'OTHER' | 'INCONCLUSIVE' } | { result: 'UNREACHABLE'; error: string };

export type RegistryTester = ReturnType<typeof createRegistryTester>;

export const createRegistryTester = ({
  hosts,
  commands,
  clock,
}: Pick<ClusterDeps, 'hosts' | 'commands' | 'clock'>) => {
  const peerLookups = new Map<string, { atMs: number; lookup: Promise<Lookup> }>();

  const findTestableHost = (nodeId: string): Host | null => {
    const host = hosts.findByMember(nodeId);
    const isWorking = host?.status === 'CONNECTED' && host.report?.swarm;
    return isWorking && host.report?.allow.includes('ReadImage') ? host : null;
  };

  /** It sends no credentials, because a refusal shows just as well that the registry responds. */
  const lookUp = async ({ id }: Host, image: string): Promise<Lookup> => {
    try {
      await commands.read(id, { kind: 'ReadImage', image, registryAuth: null }, timeoutMs);
      return { result: 'FOUND' };
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      if (error.code === 'ENGINE_TIMEOUT') return { result: 'UNREACHABLE', error: 'the request timed out' };
      if (error.code !== 'ENGINE_ERROR') return { result: 'INCONCLUSIVE' };
      const result = classifyRegistryError(error.message);
      return result === 'UNREACHABLE'
        ? { result, error: error.message.slice(0, maxErrorLength) }
        : { result };
    }
  };

  const lookUpOnPeer = (host: Host, image: string): Promise<Lookup> => {
    const [key, atMs] = [`${host.id} ${image}`, clock.monotonicMs()];
    for (const [other, entry] of peerLookups) if (atMs - entry.atMs > cacheMs) peerLookups.delete(other);
    const entry = peerLookups.get(key) ?? { atMs, lookup: lookUp(host, image) };
    peerLookups.set(key, entry);
    return entry.lookup;
  };

  const isInRegistry = async ({ nodes }: Cluster, nodeId: string, image: string): Promise<boolean> => {
    const peers = [...nodes.values()]
      .filter(({ id, faults }) => id !== nodeId && !faults?.tasks)
      .sort((a, b) => Number(b.role === 'MANAGER') - Number(a.role === 'MANAGER'))
      .flatMap(({ id }) => findTestableHost(id) ?? []);
    for (const peer of peers.slice(0, maxPeers)) {
      const { result } = await lookUpOnPeer(peer, image);
      if (result === 'UNREACHABLE' || result === 'INCONCLUSIVE') continue;
      // Docker Hub also refuses the name of an image that was only built locally.
      const isPrivate = result === 'DENIED' && (hasDigest(image) || getImageRegistry(image) !== 'docker.io');
      return result === 'FOUND' || isPrivate;
    }
    return false;
  };

  return {
    /** Returns null unless another node finds the image, and this one cannot reach its registry. */
    findFault: async (cluster: Cluster, nodeId: string, image: string): Promise<RegistryFault | null> => {
      const host = findTestableHost(nodeId);
      if (!host || !(await isInRegistry(cluster, nodeId, image))) return null;
      const lookup = await lookUp(host, image);
      return lookup.result === 'UNREACHABLE' ? { image, error: lookup.error } : null;
    },
    /** Returns false if the node cannot be tested. */
    isUnreachable: async (nodeId: string, image: string): Promise<boolean> => {
      const host = findTestableHost(nodeId);
      return host !== null && (await lookUpOnPeer(host, image)).result === 'UNREACHABLE';
    },
    hasRecovered: async (nodeId: string, { image }: RegistryFault): Promise<boolean> => {
      const host = findTestableHost(nodeId);
      return host !== null && !['UNREACHABLE', 'INCONCLUSIVE'].includes((await lookUp(host, image)).result);
    },
  };
};
