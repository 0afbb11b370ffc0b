// What can be done with nodes: one list for one node and for many.
import {
  DecommissionNodesDocument,
  DemoteNodesDocument,
  DrainNodesDocument,
  PromoteNodesDocument,
  RemoveNodesDocument,
  SetNodeAvailabilityDocument,
} from '../../generated/documents.ts';
import { type Action, createAction } from '../actions/action.ts';
import type { Ask } from '../live/transport.ts';
import { names, plural } from '../ui/words.ts';
import type { NodeSeen } from './state.ts';

export type NodeActionName =
  | 'activate'
  | 'pause'
  | 'drain'
  | 'promote'
  | 'demote'
  | 'decommission'
  | 'remove';

export type NodeActionOptions = { deadlineSeconds?: number; parallel?: boolean; force?: boolean };

/** What the menu says, below it a word more, and the permission. */
export const nodeActions: Readonly<
  Record<NodeActionName, { title: string; text: string; permission: string; isRisky?: boolean }>
> = {
  activate: { title: 'Activate', text: 'Takes new tasks again', permission: 'node:availability' },
  pause: { title: 'Pause', text: 'Takes no new tasks; those it has run on', permission: 'node:availability' },
  drain: { title: 'Drain', text: 'Moves its tasks away', permission: 'node:availability' },
  promote: { title: 'Promote', text: 'Becomes a manager and votes', permission: 'node:promote' },
  demote: { title: 'Demote', text: 'Becomes a worker and stops voting', permission: 'node:demote' },
  decommission: {
    title: 'Decommission',
    text: 'Drain, demote, leave and remove',
    permission: 'node:remove',
    isRisky: true,
  },
  remove: {
    title: 'Remove',
    text: 'If it will not come back',
    permission: 'node:remove',
    isRisky: true,
  },
};

export const nodeNames = (nodes: readonly Pick<NodeSeen, 'hostname'>[]): string =>
  names(
    nodes.map(({ hostname }) => hostname),
    'node',
  );

/** Why it cannot be asked for at all; null: the server says whether it is possible. */
export const whyNotOf = (name: NodeActionName, nodes: readonly NodeSeen[]): string | null => {
  const all = (is: (node: NodeSeen) => boolean): boolean => nodes.every(is);
  const they = nodes.length === 1 ? 'It is' : 'They are';
  if (name === 'activate' && all(({ availability }) => availability === 'ACTIVE'))
    return `${they} active already`;
  if (name === 'pause' && all(({ availability }) => availability === 'PAUSE'))
    return `${they} paused already`;
  if (name === 'drain' && all(({ availability }) => availability === 'DRAIN'))
    return `${they} drained already`;
  if (name === 'promote' && all(({ role }) => role === 'MANAGER'))
    return nodes.length === 1 ? 'It is a manager already' : 'They are managers already';
  if (name === 'demote' && all(({ role }) => role === 'WORKER'))
    return nodes.length === 1 ? 'It is a worker already' : 'They are workers already';
  return null;
};

const meanings: Readonly<Record<NodeActionName, readonly [one: string, many: string]>> = {
  activate: [
    'It takes new tasks again. Running tasks are not moved back.',
    'They take new tasks again. Running tasks are not moved back.',
  ],
  pause: [
    'It gets no new tasks. Its tasks keep running.',
    'They get no new tasks. Their tasks keep running.',
  ],
  drain: [
    'Its tasks start on other nodes. It takes none until you activate it.',
    'Their tasks start on other nodes. They take none until you activate them.',
  ],
  promote: [
    'It becomes a manager: it votes and stores the state of the swarm, including secrets.',
    'They become managers: they vote and store the state of the swarm, including secrets.',
  ],
  demote: ['Its tasks keep running. It stops voting.', 'Their tasks keep running. They stop voting.'],
  decommission: [
    'It is drained, demoted if needed, leaves the swarm and is removed.',
    'They are drained, demoted if needed, leave the swarm and are removed.',
  ],
  remove: ['The swarm forgets this node.', 'The swarm forgets these nodes.'],
};

const documents = {
  drain: DrainNodesDocument,
  promote: PromoteNodesDocument,
  demote: DemoteNodesDocument,
  decommission: DecommissionNodesDocument,
  remove: RemoveNodesDocument,
} as const;

export const nodeAction = (
  name: NodeActionName,
  { ask, nodes, options = {} }: { ask: Ask; nodes: readonly NodeSeen[]; options?: NodeActionOptions },
): Action => {
  const input = { nodes: nodes.map(({ id }) => id), cluster: nodes[0]?.cluster.id ?? null, ...options };
  const { title, permission, isRisky } = nodeActions[name];
  const [one] = nodes;
  const isOne = nodes.length === 1;
  const about = {
    title,
    permission,
    subject: nodeNames(nodes),
    meaning: meanings[name][isOne ? 0 : 1],
    confirm: isRisky ? (isOne ? (one?.hostname ?? null) : plural(nodes.length, 'node')) : null,
  };
  if (name === 'activate' || name === 'pause') {
    const availability = name === 'pause' ? 'PAUSE' : 'ACTIVE';
    return createAction(ask, SetNodeAvailabilityDocument, { ...input, availability } as const, about);
  }
  return createAction(ask, documents[name], input, about);
};
