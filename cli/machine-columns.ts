// The columns of `skep node ls` that tell apart nodes with the same hostname.

import { SkepError } from '../client/errors.ts';
import { getNodeAddress } from '../shared/node-address.ts';
import { NodeHostsDocument, type NodeRowFragment } from './generated/documents.ts';
import { findUnknownCoordinate } from './older-server.ts';
import type { Column } from './output/print.ts';
import { fetchAllPages } from './pagination.ts';
import type { Session } from './session.ts';

/** Maps node ids to what the column HOST shows. Returns null if the key may not read hosts, or the server is 0.3.0 or older. */
const fetchHostCells = async (session: Session, clusters: string[]): Promise<Map<string, string> | null> => {
  try {
    const nodes = await fetchAllPages(
      async (after) => (await session.request(NodeHostsDocument, { filter: { clusters }, after })).nodes,
    );
    return new Map(
      nodes.map(({ id, host, isSuperseded }) => [id, isSuperseded ? '(old node)' : (host?.name ?? '')]),
    );
  } catch (error) {
    if (error instanceof SkepError && error.code === 'FORBIDDEN') return null;
    if (findUnknownCoordinate(error) === 'Node.isSuperseded') return null;
    throw error;
  }
};

/** Returns no columns if the hostnames in each cluster are unique, so that the table is the same as Docker's. */
export const createMachineColumns = async (
  session: Session,
  nodes: readonly NodeRowFragment[],
): Promise<Column<NodeRowFragment>[]> => {
  if (new Set(nodes.map(({ cluster, hostname }) => `${cluster.id} ${hostname}`)).size === nodes.length)
    return [];
  const hostCells = await fetchHostCells(session, [...new Set(nodes.map(({ cluster }) => cluster.id))]);
  const address: Column<NodeRowFragment> = ['ADDRESS', getNodeAddress];
  return hostCells ? [['HOST', ({ id }) => hostCells.get(id) ?? ''], address] : [address];
};
