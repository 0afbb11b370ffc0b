// Waiting until a further node may be taken: judged on a fresh read, and again under the locks that nobody else then holds.

import { hints } from '../../../shared/hints.ts';
import type { Run } from '../../operations/action.ts';
import type { Target } from '../../operations/operation.ts';
import { checkGuards } from '../../operations/verdict.ts';
import { waitFor } from '../../operations/wait.ts';
import { Failure } from '../../platform/failure.ts';
import { isRaftMember } from '../../swarm/clusters/health/quorum.ts';
import type { NodeObservation } from '../../swarm/clusters/observe/observation.ts';
import type { NodeStart } from './maintain.ts';
import type { MaintenanceDeps } from './parts.ts';
import type { MaintenancePlan, NodeMaintenance } from './plan.ts';
import { inTurn, judgeTolerance, whyWait } from './rule.ts';

const lookEveryMs = 500;
/** Then it looks again: the rule may say something else by now. */
const lockMs = 2_000;

/** A node whose turn it is. `release` gives its locks back. */
export type Turn = { target: Target; begin: NodeStart; release: () => void };

const availabilityLock = (clusterId: string): string => `availability:${clusterId}`;
/** While one of its managers may be stopped, nobody changes who the managers are. */
const locksOf = (clusterId: string, nodeId: string, isManager: boolean): string[] => [
  `node:${nodeId}`,
  ...(isManager ? [`role:${clusterId}`] : []),
];

/** No further node is ever begun. */
const isEnding = ({ cancel, operation }: Run): boolean =>
  cancel.aborted || operation.targets.some(({ state }) => state === 'FAILED' || state === 'UNKNOWN');

/** Of one that was in work before a restart: its locks are the operation's still. */
export const resumedTurn = async (
  run: Run,
  plan: MaintenancePlan,
  target: Target,
  nodeId: string,
  work: NodeMaintenance,
) => {
  const own = run.operation.locks.filter(
    (name) => name === `node:${nodeId}` || (work.isManager && name === `role:${plan.clusterId}`),
  );
  const release = await run.acquireLocks(own, lockMs);
  const drained = await run.acquireLocks(
    run.operation.locks.filter((name) => name === availabilityLock(plan.clusterId)),
    lockMs,
  );
  return { target, begin: { nodeId, work, onDrained: drained }, release } satisfies Turn;
};

/** Ids of the nodes that are in work. */
const working = ({ operation }: Run): ReadonlySet<string> =>
  new Set(operation.targets.flatMap(({ id, state }) => (id !== null && state === 'RUNNING' ? [id] : [])));

/** Why the node is not taken now, by the rule; null: it may be. @throws Failure for guards */
const whyNotNow = (
  { guards }: MaintenanceDeps,
  run: Run,
  plan: MaintenancePlan,
  nodes: readonly NodeObservation[],
  next: NodeObservation,
): string | null => {
  const { maxUnavailable, nodeIds } = plan;
  const ours = working(run);
  const why = whyWait(nodes, next, { selection: new Set(nodeIds), working: ours, maxUnavailable });
  if (why !== null) return why;
  // One that was taken a moment ago may not be seen in drain yet.
  const soon = nodes.map((node) => (ours.has(node.id) ? { ...node, availability: 'DRAIN' as const } : node));
  const standing = [...guards.validate(run.operation, soon, [next]), ...judgeTolerance(nodes, next)];
  checkGuards({ guards: standing }, run.operation);
  return null;
};

/** A turn; END: no further one comes; otherwise why none is there now. */
type Look = Turn | 'END' | (string & {});

const takeLocks = async (
  deps: MaintenanceDeps,
  run: Run,
  plan: MaintenancePlan,
  next: NodeObservation,
  target: Target,
): Promise<Look> => {
  const { clusterId } = plan;
  const isManager = next.role === 'MANAGER' || isRaftMember(next);
  const drained = await run.acquireLocks([availabilityLock(clusterId)], lockMs);
  let release = (): void => undefined;
  const letGo = (): void => {
    release();
    drained();
  };
  try {
    release = await run.acquireLocks(locksOf(clusterId, next.id, isManager), lockMs);
    const { nodes } = await deps.change.readForChange(clusterId);
    const node = nodes.find(({ id }) => id === next.id);
    if (!node) throw new Failure('NODE_NOT_FOUND', `the cluster no longer has ${target.name}`);
    const why =
      (node.role === 'MANAGER' || isRaftMember(node)) === isManager
        ? whyNotNow(deps, run, plan, nodes, node)
        : `the role of ${node.hostname} has just changed`;
    if (why !== null || plan.paused || isEnding(run)) {
      letGo();
      return why ?? 'it was paused or has ended';
    }
    const work: NodeMaintenance = {
      phase: 'DRAIN',
      earlier: node.availability,
      since: deps.clock.now().toISOString(),
      wasDown: node.status.state === 'DOWN',
      isManager,
      bootId: null,
      wentOn: null,
    };
    plan.works[node.id] = work;
    return { target, begin: { nodeId: node.id, work, onDrained: drained }, release };
  } catch (error) {
    letGo();
    throw error;
  }
};

const lookFor = async (deps: MaintenanceDeps, run: Run, plan: MaintenancePlan): Promise<Look> => {
  const pending = run.operation.targets.filter(({ state }) => state === 'PENDING');
  if (pending.length === 0 || isEnding(run)) return 'END';
  if (plan.paused) return `paused by ${plan.paused.by}; to continue, run resumeMaintenance`;
  try {
    const { nodes } = await deps.change.readForChange(plan.clusterId);
    const gone = pending.find(({ id }) => !nodes.some((node) => node.id === id));
    if (gone) return await gonePending(run, gone);
    const [next] = inTurn(nodes.filter(({ id }) => pending.some((target) => target.id === id)));
    const target = pending.find(({ id }) => id === next?.id);
    if (!next || !target) return 'END';
    return whyNotNow(deps, run, plan, nodes, next) ?? (await takeLocks(deps, run, plan, next, target));
  } catch (error) {
    // Nobody can be asked, or somebody holds what it needs: that passes.
    if (error instanceof Failure) return error.message;
    throw error;
  }
};

const gonePending = async (run: Run, target: Target): Promise<Look> => {
  await run.runTarget(target, async () => {
    throw new Failure('NODE_NOT_FOUND', `the cluster no longer has ${target.name}`, hints.listNodes.api);
  });
  return 'END';
};

/**
 * Waits until a further node may be taken. What it waits for stands in a step.
 * @returns null: none is left to begin, or none is to be begun any more.
 */
export const awaitTurn = async (
  deps: MaintenanceDeps,
  run: Run,
  plan: MaintenancePlan,
): Promise<Turn | null> => {
  const first = await lookFor(deps, run, plan);
  if (typeof first !== 'string') return first;
  if (first === 'END') return null;
  return run.step('await turn', null, async (tell) => {
    tell(first);
    const turn = await waitFor<Turn | 'END'>(
      run,
      async () => {
        const look = await lookFor(deps, run, plan);
        if (typeof look !== 'string') return look;
        if (look === 'END') return 'END';
        tell(look);
        return null;
      },
      { timeoutMs: Number.POSITIVE_INFINITY, intervalMs: lookEveryMs },
    );
    return turn === 'END' ? null : turn;
  });
};
