// Fetches who last changed the availability and role of a node, and who wants it drained or paused.
import { SkepError } from '../client/errors.ts';
import {
  type AvailabilityRequestFieldsFragment,
  type NodeChangeFieldsFragment,
  NodeLastChangesDocument,
} from './generated/documents.ts';
import type { Session } from './session.ts';

export type NodeChanges = {
  lastChanges: NodeChangeFieldsFragment[];
  requests: AvailabilityRequestFieldsFragment[];
};

export const noChanges: NodeChanges = { lastChanges: [], requests: [] };

/** The lists are empty if the key may not read operations, or the server is too old to know the fields. */
export const fetchLastChanges = async (
  session: Session,
  { id, cluster }: { id: string; cluster: { id: string } },
): Promise<NodeChanges> => {
  try {
    const { node } = await session.request(NodeLastChangesDocument, { ref: id, cluster: cluster.id });
    return {
      lastChanges: [node?.lastAvailabilityChange, node?.lastRoleChange].flatMap((change) => change ?? []),
      requests: node?.availabilityRequests ?? [],
    };
  } catch (error) {
    if (!(error instanceof SkepError)) throw error;
    if (error.code !== 'FORBIDDEN' && error.code !== 'BAD_USER_INPUT')
      session.err(`Warning: Cannot show who changed the node: ${error.message}`);
    return noChanges;
  }
};
