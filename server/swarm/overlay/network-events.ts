// Notices the changes after which the network of a node may work differently.
import type { OverlayMember } from './members.ts';

/** `started` are the nodes that have joined, returned or restarted. At first, every node counts as changed gossip. */
export type NetworkEvents = { started: OverlayMember[]; withChangedGossip: OverlayMember[] };

/** Returns a function to call regularly with the members of one cluster. */
export const createEventDetector = () => {
  /** By node id. */
  let previous: Map<string, { run: string; peers: string }> | undefined;
  return (members: readonly OverlayMember[]): NetworkEvents => {
    const events: NetworkEvents = { started: [], withChangedGossip: [] };
    const current: typeof previous = new Map();
    for (const member of members) {
      const { report, engineRun } = member.host;
      const before = previous?.get(member.node.id);
      const run = `${engineRun?.bootId} ${engineRun?.marker} ${report?.overlay?.mtu}`;
      const peers = String(report?.overlay?.gossipPeers);
      current.set(member.node.id, { run, peers });
      if (previous && before?.run !== run) events.started.push(member);
      else if (before?.peers !== peers) events.withChangedGossip.push(member);
    }
    previous = current;
    return events;
  };
};
