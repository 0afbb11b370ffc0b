// The test's own list of who changed what. It comes from the engines and from what the test did, never from Skep.
import { type EngineState, findEngine, findNode, listNodeEngines, type SwarmNode } from './engine-state.ts';
import {
  hasAbandonedNode,
  isEphemeral,
  isHoldOver,
  isRemovable,
  toInstallCommandAuthor,
} from './install-command-rules.ts';
import { findMachine, findNodeMachine, type Machine, type Model } from './model.ts';
import type { Author, NodeChange } from './past.ts';

type Subject = Pick<NodeChange, 'nodeId' | 'hostId' | 'machineName' | 'hostname' | 'author'>;

export const dockerAuthor: Author = { actor: { kind: 'EXTERNAL' }, reason: null, mutation: null };

const toSubject = (
  machine: Machine | undefined,
  node: Pick<SwarmNode, 'id' | 'hostname'>,
  author: Author,
) => ({
  nodeId: node.id,
  hostId: machine?.hostId ?? null,
  machineName: machine && !machine.isForgotten ? machine.name : node.hostname,
  hostname: node.hostname,
  author,
});

const toChange = (
  subject: Subject,
  kind: NodeChange['kind'],
  old: string | null = null,
  value: string | null = null,
): NodeChange => ({ ...subject, kind, labelKey: null, old, new: value });

const diffSettings = (subject: Subject, before: SwarmNode, after: SwarmNode): NodeChange[] =>
  [
    toChange(subject, 'AVAILABILITY', before.availability, after.availability),
    toChange(subject, 'ROLE', before.role, after.role),
    ...Object.keys({ ...before.labels, ...after.labels }).map((labelKey) => ({
      ...toChange(subject, 'LABEL', before.labels[labelKey], after.labels[labelKey]),
      labelKey,
    })),
  ].filter((change) => change.old !== change.new);

/** Docker joins an active node without labels. Skep drains one until it has its labels, or replaces the old host. */
const listJoinChanges = (subject: Subject, node: SwarmNode): NodeChange[] => {
  const { mutation, isInterrupted } = subject.author;
  if (isInterrupted) {
    const drained = { availability: 'DRAIN', labels: {} };
    return [
      { ...toChange(subject, 'JOINED', null, node.role), joinedWith: drained },
      ...diffSettings(
        { ...subject, author: { ...subject.author, isInterrupted: false } },
        { ...node, ...drained },
        node,
      ),
    ];
  }
  const joinedWith = ['joinHosts', 'replaceHost'].includes(mutation ?? '')
    ? {
        availability:
          mutation === 'replaceHost' && node.availability === 'ACTIVE' ? 'DRAIN' : node.availability,
        labels: node.labels,
      }
    : { availability: 'ACTIVE', labels: {} };
  const hasTemporaryDrain = Object.keys(joinedWith.labels).length > 0 && joinedWith.availability !== 'DRAIN';
  return [
    { ...toChange(subject, 'JOINED', null, node.role), joinedWith },
    ...(hasTemporaryDrain
      ? [{ ...toChange(subject, 'AVAILABILITY', 'DRAIN', joinedWith.availability), isInternal: true }]
      : []),
    ...diffSettings(subject, { ...node, availability: joinedWith.availability, labels: {} }, node),
  ];
};

/** A removed manager was demoted first. A decommission or an install command also drains a running node. */
const listRemovalChanges = (subject: Subject, node: SwarmNode, isRunning: boolean): NodeChange[] => {
  const { mutation } = subject.author;
  const drains = isRunning && (mutation === 'decommissionNodes' || mutation === 'removeEphemeralHost');
  const availability = drains ? 'DRAIN' : node.availability;
  // A rebuild gives up the whole swarm.
  const role = mutation === 'rebuildCluster' ? node.role : 'WORKER';
  return [...diffSettings(subject, node, { ...node, availability, role }), toChange(subject, 'REMOVED')];
};

const listPauseChanges = (subject: Subject, { availability }: SwarmNode): NodeChange[] => [
  toChange(subject, 'AVAILABILITY', availability, 'PAUSE'),
  toChange(subject, 'AVAILABILITY', 'PAUSE', availability),
];

/** Skep pauses a manager that leaves if a waiting service could start on it. */
const listUpdateChanges = (subject: Subject, before: SwarmNode, after: SwarmNode): NodeChange[] => {
  const mayPause =
    subject.author.mutation === 'leaveSwarm' &&
    before.role !== after.role &&
    before.availability === 'ACTIVE';
  return [
    ...(mayPause ? listPauseChanges(subject, before).map((change) => ({ ...change, isOptional: true })) : []),
    ...diffSettings(subject, before, after),
  ];
};

const recordLeaves = ({ machines, changeList }: Model, state: EngineState, author: Author): void => {
  for (const machine of machines.filter(({ power, isForgotten }) => power === 'ON' && !isForgotten)) {
    const engine = findEngine(state, machine.host);
    const id = changeList.nodeIds.get(machine);
    // An engine that cannot start its node reports no id, but has not left.
    if (!engine || engine.nodeId === id || (engine.isInSwarm && !engine.nodeId)) continue;
    if (engine.nodeId) changeList.nodeIds.set(machine, engine.nodeId);
    else changeList.nodeIds.delete(machine);
    if (!id) continue;
    // An engine whose node was removed may drop it by itself.
    const isByAuthor = findNode(changeList.state, id) || author.mutation === 'leaveSwarm';
    const isReturn = author.actor.kind === 'INSTALL_LINE' && author.mutation === 'joinHosts';
    const returnAuthor =
      isReturn && machine.installCommand && toInstallCommandAuthor(machine.installCommand, 'return');
    const subject = toSubject(
      machine,
      { id, hostname: machine.hostname },
      returnAuthor || (isByAuthor ? author : dockerAuthor),
    );
    changeList.changes.push(toChange(subject, 'LEFT'));
  }
};

/** An install command acts as soon as a step gives it a reason, so its changes can appear among the step's. */
const attributeToInstallCommand = (model: Model, state: EngineState, change: NodeChange): NodeChange => {
  const machine = findNodeMachine(model, change.nodeId);
  if (!machine?.installCommand || machine.autoJoinedNodeId !== change.nodeId) return change;
  if (change.kind === 'AVAILABILITY' && change.new === 'ACTIVE' && isHoldOver(model, state, machine))
    return { ...change, author: toInstallCommandAuthor(machine.installCommand, 'join') };
  const { state: previous } = model.changeList;
  if (change.kind !== 'REMOVED' || !isRemovable(model, previous, machine)) return change;
  if (machine.power !== 'ON')
    return { ...change, author: toInstallCommandAuthor(machine.installCommand, 'removal') };
  return hasAbandonedNode(previous, machine)
    ? { ...change, author: toInstallCommandAuthor(machine.installCommand, 'abandonment') }
    : change;
};

/** Credits to `author` all that has changed since the last call. Call it before the model renames or forgets a host. */
export const recordChanges = (model: Model, state: EngineState, author: Author): void => {
  const { changeList, machines } = model;
  const { changes, state: previous } = changeList;
  const describe = (node: SwarmNode): Subject => {
    const isRunning = ({ host, power }: Machine): boolean =>
      power === 'ON' && findEngine(state, host)?.nodeId === node.id;
    return toSubject(findNodeMachine(model, node.id) ?? machines.find(isRunning), node, author);
  };
  recordLeaves(model, state, author);
  for (const before of previous.nodes) {
    const after = findNode(state, before.id);
    const nodeChanges = after
      ? listUpdateChanges(describe(before), before, after)
      : listRemovalChanges(describe(before), before, listNodeEngines(previous, before.id).length > 0);
    changes.push(...nodeChanges.map((change) => attributeToInstallCommand(model, state, change)));
  }
  for (const node of state.nodes.filter(({ id }) => !findNode(previous, id))) {
    const subject = describe(node);
    changes.push(...listJoinChanges(subject, node));
    // The install command of an ephemeral host also gets a node that a user has joined with Skep.
    const machine = findMachine(model, subject.hostId ?? '');
    if (machine && isEphemeral(machine) && author.actor.kind === 'API_KEY')
      machine.autoJoinedNodeId = node.id;
  }
  changeList.state = state;
};

/** Records that the node was paused with docker and given its availability back, while the server was down. */
export const recordPauseInGap = (model: Model, node: SwarmNode, at: Date): void => {
  const subject = toSubject(findNodeMachine(model, node.id), node, dockerAuthor);
  for (const change of listPauseChanges(subject, node))
    model.changeList.changes.push({ ...change, undoneInGapAt: at });
};
