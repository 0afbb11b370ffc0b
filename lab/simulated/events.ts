// Publishes the swarm's events on its managers and formats them for the wire.
import { eventBufferSize, type SwarmEvent } from './event-feed.ts';
import { type Cluster, type Engine, findNodeEngine, type World } from './model.ts';

/** The number of old events that a promoted worker replays. */
const REPLAYED_EVENT_COUNT = 12;

/** Emits a swarm event on every manager. Workers do not emit swarm events. */
export const publishSwarmEvent = (world: World, cluster: Cluster, event: SwarmEvent): void => {
  cluster.log.push(event);
  if (cluster.log.length > eventBufferSize) cluster.log.shift();
  for (const nodeId of cluster.members) {
    const engine = findNodeEngine(world, cluster, nodeId);
    // A stopped engine remains in the raft group, but later learns of this change from the log, without an
    // event.
    if (engine?.membership?.controlAvailable && engine.process !== 'stopped') engine.feed.push(event);
  }
};

/**
 * Starts a new manager's stream with old events from the raft log, which have their original times and empty
 * names.
 */
export const replayRaftEvents = (cluster: Cluster, engine: Engine): void => {
  for (const event of cluster.log.slice(-REPLAYED_EVENT_COUNT)) {
    engine.feed.push({ ...event, attributes: { ...event.attributes, name: '' } });
  }
};

/**
 * The events of containers and images are local to their engine. All other events come from the managers.
 */
export const getEventScope = ({ type }: SwarmEvent): string =>
  type === 'container' || type === 'image' ? 'local' : 'swarm';

/**
 * Formats an event as a line of JSON. The time is appended by hand, because it has more digits than a
 * JavaScript number can hold.
 */
export const formatEventLine = (event: SwarmEvent): string => {
  const json = JSON.stringify({
    Type: event.type,
    Action: event.action,
    Actor: { ID: event.id, Attributes: Object.fromEntries(Object.entries(event.attributes).sort()) },
    scope: getEventScope(event),
  });
  return `${json.slice(0, -1)},"time":${event.timeNano / 1_000_000_000n},"timeNano":${event.timeNano}}\n`;
};
