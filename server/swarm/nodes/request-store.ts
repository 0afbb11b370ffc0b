// Reads and stores the drain and pause requests of nodes. Operations that share a node change them one at a time.
import { isDeepStrictEqual } from 'node:util';
import type { AvailabilityRequest } from '../../hosts/host.ts';
import type { Clusters } from '../clusters/registry.ts';

type Requests = readonly AvailabilityRequest[];

export const createRequestStore = (clusters: Clusters) => {
  const queues = new Map<string, Promise<unknown>>();
  return {
    list: (clusterId: string, nodeId: string): Requests =>
      clusters.find(clusterId)?.nodes.get(nodeId)?.requests ?? [],
    /** An active node gets no requests, because its activation has ended them. */
    update: (clusterId: string, nodeId: string, update: (requests: Requests) => Requests): Promise<void> =>
      clusters.change(clusterId, ({ nodes }) => {
        const node = nodes.get(nodeId);
        const requests = update(node?.requests ?? []);
        if (!node || node.availability === 'ACTIVE' || isDeepStrictEqual(requests, node.requests))
          return null;
        return { nodes: new Map(nodes).set(nodeId, { ...node, requests }) };
      }),
    /** Keeps a request from arriving between the decision to activate a node and the write. */
    exclusively: <Result>(nodeId: string, work: () => Promise<Result>): Promise<Result> => {
      const result = (queues.get(nodeId) ?? Promise.resolve()).then(work, work);
      queues.set(nodeId, result);
      return result.finally(() => queues.get(nodeId) === result && queues.delete(nodeId));
    },
  };
};
