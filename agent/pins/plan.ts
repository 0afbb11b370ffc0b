// Decides whether to hold or release one pin on a node that is not Down. All functions are pure.
//
// Swarm does not wait for the old task of a node that was Down, and waits only a minute for that of an update
// (swarmkit manager/orchestrator/restart). While a pin is held, no node matches it, so the replacement stays pending.
import { slowStopGraceSeconds } from '../../shared/service-pins.ts';

/** A task on the node. The states are Docker's. */
export type PinTask = {
  id: string;
  slot: number;
  createdAtMs: number;
  state: string;
  desiredState: string;
  /** Whether the node last reported a process for it. */
  hasProcess: boolean;
  graceMs: number;
};

export type PinFacts = {
  isHeld: boolean;
  /** Someone has ended a stuck hold with docker, and its old task is still listed as running. */
  isReleasedByUser: boolean;
  /** The tasks of the pin's service on this node. */
  tasks: readonly PinTask[];
  isUpdating: boolean;
  allowsConcurrentWriters: boolean;
  /** Whether a task of a removed service is still stopping on the node. That service may have had the pin's name. */
  hasRemovedWriter: boolean;
  /** The service's stop grace period. */
  graceMs: number;
  /** `event`: Docker has just reported the node Down. `gap`: such an event may have been missed. */
  downEvidence: 'event' | 'gap' | null;
  /** For how long the node has been seen Ready with this pin held. */
  heldForMs: number;
  /** For how long the service has been seen with an old task that still runs. */
  stoppingForMs: number;
};

/** `watch` means that the answer can change without an event. */
export type PinDecision = 'hold' | 'release' | 'watch' | 'none';

/** Docker stops a task on an overlay network two seconds late, and a loaded node receives the order later. */
const stopMarginMs = 10_000;
const slowStopHoldMs = 55_000;

const stoppedStates = new Set(['shutdown', 'complete', 'failed']);
const endedStates = new Set([...stoppedStates, 'rejected', 'orphaned', 'remove']);

const isLive = ({ state }: PinTask): boolean => !endedStates.has(state);

/** Whether the task is meant to stop, and has not. */
export const isOldWriter = (task: PinTask): boolean =>
  isLive(task) && ['shutdown', 'remove'].includes(task.desiredState);

const hasStarted = ({ state }: PinTask): boolean => ['starting', 'running'].includes(state);

/**
 * The managers orphan and reject a task without asking its node, so its container may run. A rejected task without a
 * process may have been starting, which only a later task rules out.
 */
const isUnconfirmed = (task: PinTask, lastStoppedAtMs: number): boolean =>
  task.state === 'orphaned' ||
  (task.state === 'rejected' && (task.hasProcess || task.createdAtMs >= lastStoppedAtMs));

/** Swarm deletes the oldest tasks first, so a stopped task also shows that no later one was deleted. */
const provesStop = (tasks: readonly PinTask[]): boolean => {
  const stopped = tasks.filter(({ state }) => stoppedStates.has(state));
  const lastStoppedAtMs = Math.max(...stopped.map(({ createdAtMs }) => createdAtMs));
  return stopped.length > 0 && !tasks.some((task) => isUnconfirmed(task, lastStoppedAtMs));
};

/** Returns how long after the node's return every old task should have stopped. */
export const getMaxStopMs = ({ tasks, graceMs }: Pick<PinFacts, 'tasks' | 'graceMs'>): number =>
  Math.max(graceMs, ...tasks.map((task) => task.graceMs)) + stopMarginMs;

const planRelease = (facts: PinFacts): PinDecision => {
  const { tasks, hasRemovedWriter, heldForMs } = facts;
  if (tasks.some(isOldWriter)) return 'watch';
  if (provesStop(tasks)) return 'release';
  return !hasRemovedWriter && heldForMs >= getMaxStopMs(facts) ? 'release' : 'watch';
};

/**
 * Swarm has told a task to start beside its predecessor, as after a change that ends a pending start-first update.
 * Several replicas on one node share their data anyway.
 */
const isStartingEarly = (tasks: readonly PinTask[]): boolean => {
  const live = tasks.filter(isLive);
  return (
    live.some(({ desiredState }) => desiredState === 'running') &&
    live.every(({ slot }) => slot === live[0]?.slot)
  );
};

const planHold = (facts: PinFacts): PinDecision => {
  const { tasks, isUpdating, downEvidence, stoppingForMs } = facts;
  if (facts.isReleasedByUser) return 'none';
  // A hold makes Swarm reject every current task of the service on the node. An old task that has not started never
  // will, although Swarm may still assign it.
  const started = tasks.filter(hasStarted);
  const canHold = started.length > 0 && started.every(isOldWriter);
  // An ordinary update looks like a return from Down, but Swarm waits for its old task.
  if (canHold && (downEvidence === 'event' || (downEvidence === 'gap' && !isUpdating))) return 'hold';
  if (facts.allowsConcurrentWriters) return 'none';
  if (canHold && isStartingEarly(tasks)) return 'hold';
  const mayStopSlowly = tasks.some((task) => isLive(task) && task.graceMs >= slowStopGraceSeconds * 1_000);
  if (!isUpdating || !mayStopSlowly) return 'none';
  return canHold && stoppingForMs >= slowStopHoldMs ? 'hold' : 'watch';
};

export const planPin = (facts: PinFacts): PinDecision =>
  facts.isHeld ? planRelease(facts) : planHold(facts);
