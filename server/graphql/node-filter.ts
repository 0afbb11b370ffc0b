// The filter field `node`, which lets one NodeRef name a node in its history, its outages and the audit log.
import { Failure, invalidInput } from '../platform/failure.ts';
import type { Context } from './context.ts';

/** The options of the field. */
export const nodeFilterField = {
  type: 'NodeRef',
  description:
    'The node that `node(ref:)` finds, with its host, the other nodes that the host has been, and the hosts that it replaced. A node that is gone takes its name or full id.',
} as const;

type Reference = string | null | undefined;

/**
 * Returns the id of the current node that the filter names. Any other reference is returned unchanged, for a search
 * among the nodes that are gone.
 * @param alternatives the other fields of the filter that select nodes.
 * @throws Failure AMBIGUOUS_REFERENCE, or BAD_USER_INPUT if one of the alternatives is set too.
 */
export const resolveNodeFilter = (
  { findNodes, requester }: Pick<Context, 'findNodes' | 'requester'>,
  { node, cluster }: { node?: Reference; cluster?: Reference },
  alternatives: Record<string, unknown>,
): string | null => {
  if (node == null) return null;
  const conflict = Object.keys(alternatives).find((name) => alternatives[name] != null);
  if (conflict)
    throw invalidInput('filter.node', `the filter has both node and ${conflict}`, 'use only one of them');
  // A grant for stacks opens the audit log, but must not reveal which nodes their cluster has.
  const scope = { permission: 'cluster:read', includesStackGrants: false } as const;
  try {
    return findNodes.one(node, cluster ?? null, { ...requester, scope }, { acrossClusters: true }).node.id;
  } catch (error) {
    if (error instanceof Failure && error.code === 'NOT_FOUND') return node;
    throw error;
  }
};
