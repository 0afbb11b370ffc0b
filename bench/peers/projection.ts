// Provides the server's schema over a hand-built projection, for peers that serve the same queries from the
// same data.

import { ownerGrants } from '../../server/access/grants.ts';
import type { Context } from '../../server/graphql/context.ts';
import type { Cluster } from '../../server/swarm/clusters/cluster.ts';
import { createSortedNodes } from '../../server/swarm/nodes/list.ts';

export { schema } from '../../server/api/schema.ts';

type Label = { key: string; value: string };
/** A node as returned by the query in bench/measures/nodes.ts. */
export type QueriedNode = Record<string, unknown> & { id: string; labels: Label[]; engineLabels: Label[] };

const toLabelRecord = (labels: Label[]) => Object.fromEntries(labels.map(({ key, value }) => [key, value]));

/**
 * @returns a function that creates the context of each request, for a single viewer who has access to
 * everything.
 */
export const createContextFactory = (nodes: readonly QueriedNode[]): (() => Context) => {
  const cluster = {
    id: 'one',
    name: 'one',
    readError: null,
    nodes: new Map(
      nodes.map((node) => [
        node.id,
        { ...node, labels: toLabelRecord(node.labels), engineLabels: toLabelRecord(node.engineLabels) },
      ]),
    ),
  } as unknown as Cluster;
  const baseContext = {
    clusters: { list: () => [cluster], find: () => cluster },
    principals: { authorize: () => true, getGrants: () => ownerGrants, getClusterScope: () => null },
    requester: { actor: { kind: 'API_KEY', id: 'one', name: 'one' } },
    scopeOf: () => null,
    events: { head: () => 'head' },
    sortedNodes: createSortedNodes(),
  };
  return () => ({ ...baseContext }) as unknown as Context;
};
