// Lists the objects of a running demo.
import type { GraphQLRequester } from '../../../lab/client.ts';

export type NamedObject = { id: string; name: string };

export type DemoObjects = Record<
  'clusters' | 'nodes' | 'hosts' | 'stacks' | 'services' | 'networks',
  NamedObject[]
> & {
  operations: (NamedObject & { state: string })[];
  /** The sequence number of the newest audit record. */
  lastRecord: number;
};

const toNodes = <Node>({ edges }: { edges: { node: Node }[] }): Node[] => edges.map(({ node }) => node);

export const listDemoObjects = async (request: GraphQLRequester): Promise<DemoObjects> => {
  const data = await request(`{
    clusters { id name }
    nodes { edges { node { id name: hostname } } }
    hosts { edges { node { id name } } }
    stacks { id: name name }
    services { edges { node { id name } } }
    networks { edges { node { id name } } }
    operations(first: 100) { edges { node { id name: id state } } }
    auditLog(last: 1) { edges { node { seq } } }
  }`);
  return {
    clusters: data.clusters,
    nodes: toNodes(data.nodes),
    hosts: toNodes(data.hosts),
    stacks: data.stacks,
    services: toNodes(data.services),
    networks: toNodes(data.networks),
    operations: toNodes(data.operations),
    lastRecord: Number(data.auditLog.edges[0].node.seq),
  };
};
