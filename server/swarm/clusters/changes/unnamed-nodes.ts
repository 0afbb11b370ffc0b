// Docker lists a node shortly before its engine reports a hostname. Skep publishes the node once it has one, or after
// a grace period.

import { LRUCache } from 'lru-cache';
import type { Clock } from '../../../../shared/clock.ts';
import type { Cluster } from '../cluster.ts';
import type { NodeObservation, Observation } from '../observe/observation.ts';

const hostnameGraceMs = 5_000;
/** Bounds the caches of nodes that were observed without a hostname and may never appear again. */
const maxUnnamedNodes = 1_000;

type UnnamedNodeFilter = {
  omitUnnamedNodes(observation: Observation, cached: Cluster): NodeObservation[];
  /** The later appearance of such a node is not an external change. It returns true only once for each node. */
  wasOmittedFromFirstRead(nodeId: string): boolean;
};

export const createUnnamedNodeFilter = (clock: Clock): UnnamedNodeFilter => {
  const unnamedSince = new LRUCache<string, number>({ max: maxUnnamedNodes });
  const omittedFromFirstRead = new LRUCache<string, true>({ max: maxUnnamedNodes });
  return {
    omitUnnamedNodes: ({ nodes }, cached) =>
      nodes.filter(({ id, hostname }) => {
        if (hostname !== '' || cached.nodes.has(id)) {
          unnamedSince.delete(id);
          return true;
        }
        const since = unnamedSince.get(id) ?? clock.monotonicMs();
        unnamedSince.set(id, since);
        if (cached.swarm === null) omittedFromFirstRead.set(id, true);
        return clock.monotonicMs() - since > hostnameGraceMs;
      }),
    wasOmittedFromFirstRead: (nodeId) => omittedFromFirstRead.delete(nodeId),
  };
};
