// Implements GET /info and GET /version.
import { ApiError, ERROR_MESSAGES } from './api-error.ts';
import { accessCluster } from './cluster-access.ts';
import type { JsonObject } from './json-fields.ts';
import { type Engine, findNodeEngine, type World } from './model.ts';
import { getManagerAddress } from './nodes.ts';
import { toClusterInfoJson } from './swarm-spec.ts';

const KERNEL_VERSION = '6.1.0-simulated';

/** From moby daemon/cluster/swarm.go. */
const TWO_MANAGERS_WARNING = `WARNING: Running Swarm in a two-manager configuration. This configuration provides
         no fault tolerance, and poses a high risk to lose control over the cluster.
         Refer to https://docs.docker.com/engine/swarm/admin_guide/ to configure the
         Swarm for fault-tolerance.`;

const listRemoteManagers = (world: World, engine: Engine): JsonObject[] | null => {
  const { membership } = engine;
  if (membership?.state !== 'active') return null;
  const { cluster } = membership;
  return [...cluster.members].map((nodeId) => {
    const node = cluster.nodes.get(nodeId);
    return {
      NodeID: nodeId,
      Addr: node ? getManagerAddress(node) : `${findNodeEngine(world, cluster, nodeId)?.address}:2377`,
    };
  });
};

/**
 * Returns the `Swarm` section of GET /info. It never fails, but a manager without a leader first waits for
 * one, as for every cluster read (moby daemon/cluster/swarm.go, Info).
 */
const getSwarmInfo = async (world: World, engine: Engine): Promise<JsonObject> => {
  const { membership } = engine;
  const inactive = {
    NodeID: '',
    NodeAddr: '',
    LocalNodeState: 'inactive',
    ControlAvailable: false,
    Error: '',
    RemoteManagers: null,
  };
  if (engine.pendingJoin && !membership) {
    const RemoteManagers = [{ NodeID: '', Addr: engine.pendingJoin.remote }];
    return { ...inactive, LocalNodeState: 'pending', RemoteManagers };
  }
  if (!membership) return inactive;
  if (membership.state === 'locked') {
    return { ...inactive, NodeAddr: engine.address, LocalNodeState: 'locked', Error: ERROR_MESSAGES.locked };
  }
  if (engine.startError !== '') return { ...inactive, LocalNodeState: 'error', Error: engine.startError };
  const section = {
    NodeID: membership.nodeId,
    NodeAddr: membership.cluster.nodes.get(membership.nodeId)?.address ?? engine.address,
    LocalNodeState: membership.stranded || membership.unlocking ? 'pending' : membership.state,
    ControlAvailable: membership.controlAvailable,
    Error: '',
    RemoteManagers: listRemoteManagers(world, engine),
  };
  if (!membership.controlAvailable) return section;
  const cluster = await accessCluster(world, engine, 'read').catch((error: unknown) => {
    if (error instanceof ApiError) return error;
    throw error;
  });
  if (cluster instanceof ApiError) return { ...section, Error: cluster.message };
  return {
    ...section,
    Nodes: cluster.nodes.size,
    Managers: cluster.members.size,
    ...(cluster.members.size === 2 ? { Warnings: [TWO_MANAGERS_WARNING] } : {}),
    Cluster: toClusterInfoJson(cluster),
  };
};

export const getInfoJson = async (world: World, engine: Engine): Promise<JsonObject> => ({
  ID: engine.id,
  Containers: 0,
  ContainersRunning: 0,
  ContainersPaused: 0,
  ContainersStopped: 0,
  Images: 0,
  Driver: 'overlay2',
  DriverStatus: [],
  MemoryLimit: true,
  SwapLimit: true,
  NFd: 23,
  NGoroutines: 80,
  SystemTime: world.clock.now().toISOString(),
  LoggingDriver: 'json-file',
  CgroupDriver: 'cgroupfs',
  CgroupVersion: '1',
  KernelVersion: KERNEL_VERSION,
  OperatingSystem: 'Simulated Linux',
  OSVersion: '12',
  OSType: 'linux',
  Architecture: 'x86_64',
  NCPU: 2,
  MemTotal: 25_000_000_000,
  DockerRootDir: '/var/lib/docker',
  Name: engine.hostname,
  Labels: Object.entries(engine.labels).map(([key, value]) => `${key}=${value}`),
  ExperimentalBuild: false,
  ServerVersion: engine.profile.version,
  Swarm: await getSwarmInfo(world, engine),
  SecurityOptions: [
    ...(engine.daemonSetting === 'userns-remap' ? ['name=userns'] : []),
    ...(engine.daemonSetting === 'rootless' ? ['name=rootless'] : []),
  ],
  LiveRestoreEnabled: engine.daemonSetting === 'live-restore',
  ...(engine.daemonSetting?.endsWith('nftables') ? { FirewallBackend: { Driver: 'nftables' } } : {}),
  Warnings: null,
});

export const getVersionJson = (engine: Engine): JsonObject => ({
  Platform: { Name: '' },
  Components: [
    { Name: 'Engine', Version: engine.profile.version, Details: { ApiVersion: engine.profile.apiVersion } },
  ],
  Version: engine.profile.version,
  ApiVersion: engine.profile.apiVersion,
  MinAPIVersion: engine.profile.minApiVersion,
  GitCommit: 'simulated',
  GoVersion: engine.profile.goVersion,
  Os: 'linux',
  Arch: 'amd64',
  KernelVersion: KERNEL_VERSION,
  BuildTime: '2024-01-01T00:00:00.000000000+00:00',
});

/** Returns the `Swarm` header of GET /_ping. */
export const getSwarmHeader = (engine: Engine): string => {
  const { membership } = engine;
  if (!membership) return engine.pendingJoin ? 'pending' : 'inactive';
  if (membership.state !== 'active') return membership.state;
  return membership.controlAvailable ? 'active/manager' : 'active/worker';
};
