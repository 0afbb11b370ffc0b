// Lets a test control what happens to tasks when their node is Down and returns, and see which containers overlapped.
import { getContainerId } from './containers.ts';
import { getString } from './json-fields.ts';
import { updateNodeLiveness } from './liveness.ts';
import {
  type Cluster,
  findNodeEngine,
  type Outages,
  type SwarmNode,
  type Task,
  type World,
} from './model.ts';
import { setNodeState } from './nodes.ts';
import { hasRunningContainer } from './task-reports.ts';
import { orphanTasks } from './task-status.ts';

/** Two containers of one service that ran on one node at the same time. */
type Overlap = { service: string; hostname: string; containerIds: [older: string, newer: string] };

export type SimulatedOutages = {
  /** Sets the model time that the service's containers need to stop, whatever their grace period. */
  setStopDuration(service: string, durationMs: number): void;
  /** Keeps the service's containers from stopping. @returns a function that lets them stop. */
  blockStops(service: string): () => void;
  /** Marks a connected node Down until its next heartbeat, as a manager does after a stall. */
  markDown(hostname: string, durationMs?: number): void;
  /** Does now what Swarm does when the node has been Down for 24 hours. */
  orphanTasks(hostname: string): void;
  /** Returns the hostname for each running container of the service, whatever the managers know. */
  listRunningContainers(service: string): string[];
  listOverlaps(): Overlap[];
};

const findNode = (world: World, hostname: string): [Cluster, SwarmNode] => {
  for (const cluster of world.clusters) {
    const node = [...cluster.nodes.values()].findLast((candidate) => candidate.hostname === hostname);
    if (node) return [cluster, node];
  }
  throw new Error(`no node is named ${hostname}`);
};

const describeTask = (cluster: Cluster, task: Task): { service: string; hostname: string } => ({
  service: getString(cluster.services.get(task.serviceId)?.spec ?? {}, 'Name'),
  hostname: cluster.nodes.get(task.nodeId ?? '')?.hostname ?? '',
});

export const simulateOutages = (world: World): SimulatedOutages => {
  const outages: Outages = world.outages ?? {
    stopDurationsMs: new Map(),
    blockedStops: new Set(),
    overlaps: [],
  };
  world.outages = outages;
  return {
    setStopDuration: (service, durationMs) => void outages.stopDurationsMs.set(service, durationMs),
    blockStops: (service) => {
      outages.blockedStops.add(service);
      return () => void outages.blockedStops.delete(service);
    },
    markDown: (hostname, durationMs = 100) => {
      const [cluster, node] = findNode(world, hostname);
      setNodeState(world, cluster, node, 'down', 'heartbeat failure');
      updateNodeLiveness(world, cluster, node, durationMs);
    },
    orphanTasks: (hostname) => orphanTasks(world, ...findNode(world, hostname)),
    listRunningContainers: (name) =>
      [...world.clusters].flatMap((cluster) =>
        [...cluster.tasks.values()]
          .filter(
            (task) => hasRunningContainer(task) && findNodeEngine(world, cluster, task.nodeId ?? '')?.powered,
          )
          .map((task) => describeTask(cluster, task))
          .flatMap(({ service, hostname }) => (service === name ? hostname : [])),
      ),
    listOverlaps: () =>
      outages.overlaps.map(({ cluster, older, newer }) => ({
        ...describeTask(cluster, newer),
        containerIds: [getContainerId(older), getContainerId(newer)],
      })),
  };
};
