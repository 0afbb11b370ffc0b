// Simulates how the leader's dispatcher derives Ready, Down and Unknown from heartbeats. It uses one timer
// per state change, not one per heartbeat.
import { getNumber, getObject } from './json-fields.ts';
import { type Cluster, findNodeEngine, type SwarmNode, type World } from './model.ts';
import { setNodeState, writeNode } from './nodes.ts';
import { canReachLeader, findWorkingLeader } from './quorum.ts';
import { reschedule } from './schedule.ts';

/**
 * The average number of heartbeat periods until an unresponsive node is Down: the grace is 3, and the last
 * heartbeat was half a period ago.
 */
const DOWN_PERIODS = 2.5;
/**
 * The number of periods for a node that has not contacted a new leader yet. swarmkit's dispatcher doubles the
 * grace.
 */
const UNKNOWN_PERIODS = 6;
const DEFAULT_PERIOD_MS = 5_000;
const FIRST_HEARTBEAT_MS = 600;

const getHeartbeatPeriodMs = (cluster: Cluster): number =>
  getNumber(getObject(cluster.spec, 'Dispatcher'), 'HeartbeatPeriod') / 1e6 || DEFAULT_PERIOD_MS;

const isSendingHeartbeats = (world: World, cluster: Cluster, node: SwarmNode): boolean => {
  const engine = findNodeEngine(world, cluster, node.id);
  return engine?.membership?.state === 'active' && canReachLeader(world, cluster, engine);
};

type StateChange = { to: 'ready' | 'down'; afterMs: number; message: string };

const scheduleStateChange = (world: World, cluster: Cluster, node: SwarmNode, change: StateChange): void => {
  const { to, afterMs, message } = change;
  node.stateChange?.cancel();
  const cancel = world.clock.after(afterMs, () => {
    node.stateChange = undefined;
    // Nothing is written without a leader. A new leader re-evaluates all nodes, and a returning one continues
    // where it stopped.
    if (!findWorkingLeader(world, cluster) || (to === 'down' && world.held.has('nodeDown')))
      scheduleStateChange(world, cluster, node, { ...change, afterMs: getHeartbeatPeriodMs(cluster) });
    else if (isSendingHeartbeats(world, cluster, node) !== (to === 'ready'))
      updateNodeLiveness(world, cluster, node, FIRST_HEARTBEAT_MS);
    else {
      updateNodeHostname(world, cluster, node);
      setNodeState(world, cluster, node, to, message);
    }
  });
  node.stateChange = { to, cancel };
};

/**
 * Must be called when a node may have stopped sending heartbeats, or may resume them `heartbeatAfterMs` from
 * now.
 */
export const updateNodeLiveness = (
  world: World,
  cluster: Cluster,
  node: SwarmNode,
  heartbeatAfterMs: number,
): void => {
  const to = isSendingHeartbeats(world, cluster, node) ? 'ready' : 'down';
  if (node.state === to) {
    node.stateChange?.cancel();
    node.stateChange = undefined;
  } else if (to === 'ready') {
    scheduleStateChange(world, cluster, node, { to, afterMs: heartbeatAfterMs, message: '' });
  } else if (node.stateChange?.to !== 'down') {
    const afterMs = DOWN_PERIODS * getHeartbeatPeriodMs(cluster);
    scheduleStateChange(world, cluster, node, { to, afterMs, message: 'heartbeat failure' });
  }
};

/** Writes the hostname of the node's engine to the node, as a new session with the dispatcher does. */
export const updateNodeHostname = (world: World, cluster: Cluster, node: SwarmNode): void => {
  const hostname = findNodeEngine(world, cluster, node.id)?.hostname ?? node.hostname;
  if (hostname === node.hostname || !isSendingHeartbeats(world, cluster, node)) return;
  node.hostname = hostname;
  writeNode(world, cluster, node);
  reschedule(world, cluster);
};

/** Mirrors a new leader: every node that was not Down is Unknown until its next heartbeat. */
export const resetNodeLiveness = (world: World, cluster: Cluster): void => {
  for (const node of cluster.nodes.values()) {
    if (node.state !== 'down') {
      setNodeState(
        world,
        cluster,
        node,
        'unknown',
        'Node moved to "unknown" state due to leadership change in cluster',
      );
    }
    if (isSendingHeartbeats(world, cluster, node)) {
      scheduleStateChange(world, cluster, node, { to: 'ready', afterMs: FIRST_HEARTBEAT_MS, message: '' });
    } else if (node.state !== 'down') {
      scheduleStateChange(world, cluster, node, {
        to: 'down',
        afterMs: UNKNOWN_PERIODS * getHeartbeatPeriodMs(cluster),
        message: 'heartbeat failure for node in "unknown" state',
      });
    }
  }
};
