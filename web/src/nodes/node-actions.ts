// Actions on nodes. The same definitions serve one node or many.

import type { Permission } from '../../../shared/permissions.ts';
import {
  DecommissionNodesDocument,
  DemoteNodesDocument,
  DrainNodesDocument,
  PromoteNodesDocument,
  RemoveNodesDocument,
  SetNodeAvailabilityDocument,
} from '../../generated/documents.ts';
import { type Action, createAction } from '../actions/action.ts';
import type { RequestFn } from '../live/transport.ts';
import { formatNamesOrCount, plural } from '../ui/format.ts';
import type { NodeSummary } from './state.ts';

export type NodeActionName =
  'activate' | 'withdraw' | 'pause' | 'drain' | 'promote' | 'demote' | 'decommission' | 'remove';

export type NodeActionOptions = {
  deadlineSeconds?: number;
  parallel?: boolean;
  force?: boolean;
  forget?: boolean;
  graceful?: boolean;
  moveData?: boolean;
  leaveData?: string[];
  replaceConstraints?: boolean;
};

/** The menu title, description and required permission of each action. */
export const nodeActions: Readonly<
  Record<NodeActionName, { title: string; text: string; permission: Permission; isRisky?: boolean }>
> = {
  activate: { title: 'Activate', text: 'Takes new tasks again', permission: 'node:availability' },
  withdraw: { title: 'Withdraw', text: 'Ends only your drain or pause', permission: 'node:availability' },
  pause: { title: 'Pause', text: 'Takes no new tasks; those it has run on', permission: 'node:availability' },
  drain: { title: 'Drain', text: 'Moves its tasks away', permission: 'node:availability' },
  promote: { title: 'Promote', text: 'Becomes a manager and votes', permission: 'node:promote' },
  demote: { title: 'Demote', text: 'Becomes a worker and stops voting', permission: 'node:demote' },
  decommission: {
    title: 'Decommission',
    text: 'Takes it out of the swarm for good',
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

export const formatNodeNames = (nodes: readonly Pick<NodeSummary, 'hostname'>[]): string =>
  formatNamesOrCount(
    nodes.map(({ hostname }) => hostname),
    'node',
  );

/**
 * Returns why the action does not apply to these nodes. If null, the server decides whether it is possible.
 */
export const findNodeActionBlocker = (name: NodeActionName, nodes: readonly NodeSummary[]): string | null => {
  const everyNode = (predicate: (node: NodeSummary) => boolean): boolean => nodes.every(predicate);
  const subject = nodes.length === 1 ? 'It is' : 'They are';
  if (name === 'activate' && everyNode(({ availability }) => availability === 'ACTIVE'))
    return `${subject} active already`;
  if (name === 'pause' && everyNode(({ availability }) => availability === 'PAUSE'))
    return `${subject} paused already`;
  if (name === 'drain' && everyNode(({ availability }) => availability === 'DRAIN'))
    return `${subject} drained already`;
  if (name === 'promote' && everyNode(({ role }) => role === 'MANAGER'))
    return nodes.length === 1 ? 'It is a manager already' : 'They are managers already';
  if (name === 'demote' && everyNode(({ role }) => role === 'WORKER'))
    return nodes.length === 1 ? 'It is a worker already' : 'They are workers already';
  return null;
};

const descriptions: Readonly<Record<NodeActionName, readonly [one: string, many: string]>> = {
  activate: [
    'It takes new tasks again. Running tasks are not moved back.',
    'They take new tasks again. Running tasks are not moved back.',
  ],
  withdraw: [
    'It takes new tasks again, unless someone else wants it drained or paused.',
    'They take new tasks again, unless someone else wants them drained or paused.',
  ],
  pause: [
    'It gets no new tasks. Its tasks keep running.',
    'They get no new tasks. Their tasks keep running.',
  ],
  drain: [
    'Its tasks start on other nodes, and it takes no new ones.',
    'Their tasks start on other nodes, and they take no new ones.',
  ],
  promote: [
    'It becomes a manager: it votes and stores the state of the swarm, including secrets.',
    'They become managers: they vote and store the state of the swarm, including secrets.',
  ],
  demote: ['It becomes a worker and stops voting.', 'They become workers and stop voting.'],
  decommission: ['It leaves the swarm for good.', 'They leave the swarm for good.'],
  remove: ['The swarm forgets this node.', 'The swarm forgets these nodes.'],
};

const documents = {
  drain: DrainNodesDocument,
  promote: PromoteNodesDocument,
  demote: DemoteNodesDocument,
  decommission: DecommissionNodesDocument,
  remove: RemoveNodesDocument,
} as const;

export const createNodeAction = (
  name: NodeActionName,
  {
    request,
    nodes,
    options = {},
  }: { request: RequestFn; nodes: readonly NodeSummary[]; options?: NodeActionOptions },
): Action => {
  const input = { nodes: nodes.map(({ id }) => id), cluster: nodes[0]?.cluster.id ?? null, ...options };
  const { title, isRisky } = nodeActions[name];
  const [firstNode] = nodes;
  const isSingleNode = nodes.length === 1;
  const details = {
    title,
    subject: `${name === 'withdraw' ? 'your request for ' : ''}${formatNodeNames(nodes)}`,
    meaning: descriptions[name][isSingleNode ? 0 : 1],
    // The dry run decides whether a decommission is risky.
    isRisky: name === 'remove' || options.force === true,
    confirm: isRisky ? (isSingleNode ? (firstNode?.hostname ?? null) : plural(nodes.length, 'node')) : null,
  };
  if (name === 'decommission' || name === 'remove')
    return createAction(request, documents[name], input, details);
  // The server refuses the change if a node is no longer as the page showed it.
  const expected = nodes.map(({ id, role, availability }) =>
    name === 'promote' || name === 'demote' ? { node: id, role } : { node: id, availability },
  );
  if (name === 'activate' || name === 'withdraw' || name === 'pause') {
    const change = {
      availability: name === 'pause' ? 'PAUSE' : 'ACTIVE',
      withdraw: name === 'withdraw',
    } as const;
    const action = createAction(
      request,
      SetNodeAvailabilityDocument,
      { ...input, ...change, expected },
      details,
    );
    if (name !== 'withdraw') return action;
    const { subject } = details;
    return {
      ...action,
      phrases: { base: `withdraw ${subject}`, doing: `withdrawing ${subject}`, done: `withdrew ${subject}` },
    };
  }
  return createAction(request, documents[name], { ...input, expected }, details);
};
