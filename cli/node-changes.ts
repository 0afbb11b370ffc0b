// Fetches who last changed the availability and role of a node.
import { SkepError } from '../client/errors.ts';
import { type NodeChangeFieldsFragment, NodeLastChangesDocument } from './generated/documents.ts';
import type { Session } from './session.ts';

/** The list is empty if the key may not read operations, or the server is too old to know the fields. */
export const fetchLastChanges = async (
  session: Session,
  { id, cluster }: { id: string; cluster: { id: string } },
): Promise<NodeChangeFieldsFragment[]> => {
  try {
    const { node } = await session.request(NodeLastChangesDocument, { ref: id, cluster: cluster.id });
    return [node?.lastAvailabilityChange, node?.lastRoleChange].flatMap((change) => change ?? []);
  } catch (error) {
    if (!(error instanceof SkepError)) throw error;
    if (error.code !== 'FORBIDDEN' && error.code !== 'BAD_USER_INPUT')
      session.err(`Warning: Cannot show who changed the node: ${error.message}`);
    return [];
  }
};
