// What is wrong with the services of a cluster, told by their tasks. A task that failed is a problem at once; one that has
// only not begun yet has some time.
import { setImmediate } from 'node:timers/promises';
import { sh } from '../../../shared/shell-word.ts';
import { nextStep } from '../../operations/next-step.ts';
import { whyNowhere } from '../../swarm/nodes/explain-placement.ts';
import { stepFor } from '../../swarm/nodes/placement-step.ts';
import { hasNotEnded, type Task } from '../../swarm/nodes/tasks.ts';
import { byPlace, isComplete, isJob } from '../../swarm/services/standing.ts';
import type { Service } from '../../swarm/services/swarm-service.ts';
import type { TaskReason, WhyTask } from '../../swarm/services/why-task.ts';
import type { Fact, ProblemKind } from './problem.ts';

type Of = { clusterId: string; whyTask: WhyTask; now: Date };

const crashes = 3;
const crashWindowMs = 600_000;
/** After so long, a task that runs again is no longer between two crashes. */
const steadyMs = 30_000;
const stuckMs = 300_000;
/** The same, where its new task waits for a node, and the old one runs on. */
const stuckPendingMs = 30_000;
/** Causes that are looked for in one service: its other tasks mostly have the same. */
const maxCauses = 5;

/** How long a task may be on its way. */
const graceOf = ({ state }: Task): number => {
  if (state === 'PENDING') return 2_000;
  return state === 'PREPARING' || state === 'STARTING' ? 120_000 : 30_000;
};

const isFailed = ({ state }: Task): boolean => state === 'FAILED' || state === 'REJECTED';
const runs = ({ state, desiredState }: Task): boolean => state === 'RUNNING' && desiredState === 'RUNNING';
const ageMs = ({ stateAt }: Task, now: Date): number => now.getTime() - Date.parse(stateAt);

/** One slot, or one node of a global service: its newest tasks tell how it is. */
type Place = {
  telling: Task;
  /** Its next try, while it has no node. */
  pending: Task | null;
  kind: ProblemKind;
  since: Date;
  graceMs: number;
  /** It runs between two crashes. */
  runsNow: boolean;
};

/** @param updatedAt what failed before says nothing of the service as it is now */
const placeOf = (own: readonly Task[], updatedAt: Date | null, now: Date): Place | null => {
  const [newest] = own;
  if (!newest) return null;
  const running = own.find(runs);
  const failures = own.filter(
    (task) =>
      isFailed(task) &&
      ageMs(task, now) < crashWindowMs &&
      Date.parse(task.stateAt) >= (updatedAt?.getTime() ?? 0),
  );
  const [last] = failures;
  // One that was rejected never ran: once it runs, what kept it is over.
  const isBetween = running !== undefined && last?.state === 'FAILED' && ageMs(running, now) < steadyMs;
  const isCrashing = failures.length >= crashes && (!running || isBetween);
  if (running && !isCrashing) return null;
  const first = failures.at(-1);
  // One that waits to be started again says nothing of why.
  const telling = last ?? newest;
  const isGivenUp = !running && isFailed(newest) && newest.desiredState !== 'READY';
  const kind = telling.endedByOomKill
    ? 'OUT_OF_MEMORY'
    : isCrashing
      ? 'CRASH_LOOP'
      : isGivenUp && ageMs(newest, now) > 2_000
        ? 'RESTART_GIVEN_UP'
        : 'TASKS_MISSING';
  return {
    telling,
    pending: newest.state === 'PENDING' ? newest : null,
    kind,
    since: new Date((telling === newest ? newest : (first ?? newest)).stateAt),
    graceMs: isFailed(telling) ? 0 : graceOf(telling),
    runsNow: running !== undefined,
  };
};

const kindsByWeight: readonly ProblemKind[] = [
  'OUT_OF_MEMORY',
  'CRASH_LOOP',
  'RESTART_GIVEN_UP',
  'TASKS_MISSING',
];

/** The cause that most places have, with how many have others. */
const mainCause = async (places: readonly Place[], { clusterId, whyTask }: Of) => {
  const causes = new Map<string, { reason: TaskReason; count: number }>();
  for (const { telling, pending } of places.slice(0, maxCauses)) {
    const waits = pending && (await whyTask.of(clusterId, pending));
    // Where a node can run it, it is between two tries.
    const isHeld = waits !== null && waits.nodes > 0 && waits.excluded.length === waits.nodes;
    const reason = isHeld ? waits : await whyTask.of(clusterId, telling);
    if (reason) causes.set(reason.text, { reason, count: (causes.get(reason.text)?.count ?? 0) + 1 });
  }
  const [first, ...others] = [...causes.values()].sort((a, b) => b.count - a.count);
  if (!first) return null;
  const text = [first, ...others].map(({ reason }) => reason.text).join('; ');
  return { summary: first.reason.summary, text, next: first.reason.next };
};

/** Docker means to have a task there: not on a node that was drained or lost a label. */
const isWanted = (service: Service, [newest]: readonly Task[]): boolean =>
  newest !== undefined &&
  !isComplete(service, newest) &&
  !(isJob(service) && newest.state === 'COMPLETE') &&
  (!['SHUTDOWN', 'REMOVE'].includes(newest.desiredState) ||
    (isFailed(newest) && !newest.error?.endsWith('no longer meets constraints')));

/** Of a global service that fits no node Docker says nothing: it has no task at all. */
const ofNowhere = ({ id, name, constraints }: Service, { clusterId, whyTask }: Of): Fact[] => {
  const needs = { constraints, platforms: [], maxReplicas: 0, nanoCpus: 0, memoryBytes: 0 };
  const placement = whyTask.placement(clusterId, needs, id);
  const why = whyNowhere(placement);
  return why === null
    ? []
    : [
        {
          topic: 'service',
          kind: 'TASKS_MISSING',
          severity: 'WARNING',
          clusterId,
          subject: { kind: 'SERVICE', id, name },
          what: `${name} has no tasks`,
          since: null,
          summary: why.summary,
          cause: why.text,
          next: stepFor(placement, { cluster: clusterId, service: name }),
          graceMs: 5_000,
        },
      ];
};

/** Tasks on a lost node are not replaced where the service says that nothing is restarted. */
const ofAbandoned = (service: Service, running: number, complete: number, { clusterId }: Of): Fact[] => {
  const { id, name, replicas } = service;
  if (service.mode !== 'REPLICATED' || running + complete >= (replicas ?? 0)) return [];
  const cause = 'Docker does not replace the others, because the service is not to be restarted';
  return [
    {
      topic: 'service',
      kind: 'RESTART_GIVEN_UP',
      severity: running === 0 ? 'ERROR' : 'WARNING',
      clusterId,
      subject: { kind: 'SERVICE', id, name },
      what: `${name} has ${running} of ${replicas} tasks`,
      since: null,
      summary: cause,
      cause,
      next: nextStep('Start them again', sh`skep service update --force ${name}`, {
        name: 'updateService',
        input: { cluster: clusterId, service: name, forceUpdate: true },
      }),
      graceMs: 60_000,
    },
  ];
};

const notStarted = 'its tasks have not started yet';

const tasksOf = async (service: Service, tasks: readonly Task[], of: Of): Promise<Fact[]> => {
  const { id, name } = service;
  const places = [...byPlace(service, tasks).values()];
  const wanted = places.filter((own) => isWanted(service, own));
  if (wanted.length === 0 && service.mode === 'GLOBAL') return ofNowhere(service, of);
  const bad = wanted
    .flatMap((own) => placeOf(own, service.updateStatus?.startedAt ?? null, of.now) ?? [])
    .sort((a, b) => kindsByWeight.indexOf(a.kind) - kindsByWeight.indexOf(b.kind));
  const [worst] = bad;
  const running = tasks.filter(runs).length;
  const desired = service.mode === 'REPLICATED' ? (service.replicas ?? 0) : wanted.length;
  const complete = places.filter(([newest]) => isComplete(service, newest)).length;
  if (!worst) return ofAbandoned(service, running, complete, of);
  if (desired === 0 || (running >= desired && worst.kind === 'TASKS_MISSING')) return [];
  const cause = await mainCause(bad, of);
  const steady = running - bad.filter(({ runsNow }) => runsNow).length;
  return [
    {
      topic: 'service',
      kind: worst.kind,
      severity: steady === 0 ? 'ERROR' : 'WARNING',
      clusterId: of.clusterId,
      subject: { kind: 'SERVICE', id, name },
      what: isJob(service)
        ? `${bad.length} ${bad.length === 1 ? 'task' : 'tasks'} of the job ${name} cannot run`
        : `${name} has ${steady} of ${desired} tasks`,
      since: new Date(Math.min(...bad.map(({ since }) => since.getTime()))),
      ...(!isJob(service) && { summary: cause?.summary ?? notStarted }),
      cause: cause?.text ?? notStarted,
      next: cause?.next ?? nextStep('See its tasks', sh`skep service ps ${name}`),
      graceMs: Math.min(...bad.map(({ graceMs }) => graceMs)),
    },
  ];
};

const updateOf = async (service: Service, tasks: readonly Task[], of: Of): Promise<Fact[]> => {
  const { id, name, updateStatus: status } = service;
  const fact = {
    clusterId: of.clusterId,
    subject: { kind: 'SERVICE' as const, id, name },
    severity: 'WARNING' as const,
  };
  const rollBack = nextStep(
    'Roll it back, or correct it and update it again',
    sh`skep service rollback ${name}`,
    {
      name: 'rollbackService',
      input: { cluster: of.clusterId, service: name },
    },
  );
  if (status?.state === 'paused' || status?.state === 'rollback_paused') {
    const failed = tasks.find((task) => status.message?.includes(task.id)) ?? tasks.find(isFailed);
    const cause = failed && (await of.whyTask.of(of.clusterId, failed));
    const isUpdate = status.state === 'paused';
    // Its program did not fail, so the update itself may be right.
    const isLost = failed !== undefined && !cause;
    return [
      {
        ...fact,
        kind: 'UPDATE_PAUSED',
        what: `the ${isUpdate ? 'update' : 'rollback'} of ${name} is paused`,
        summary: `the ${isUpdate ? 'update' : 'rollback'} is paused`,
        since: status.completedAt ?? status.startedAt,
        cause:
          cause?.text ??
          (isLost
            ? 'a new task was stopped before it ran steadily, as when its node or engine stops'
            : (status.message ?? 'a new task failed')),
        next:
          isUpdate && !isLost
            ? rollBack
            : nextStep(
                isLost ? 'Continue it' : 'Correct it and update it again',
                sh`skep service update --force ${name}`,
              ),
        graceMs: 0,
      },
    ];
  }
  if (status?.state !== 'updating') return [];
  const moved = Math.max(
    status.startedAt?.getTime() ?? 0,
    ...tasks.map(({ stateAt }) => Date.parse(stateAt)),
  );
  const waiting = tasks.find((task) => hasNotEnded(task) && !runs(task));
  if (!waiting) return [];
  const isHeld = waiting.state === 'PENDING' && tasks.filter(runs).length >= (service.replicas ?? 1);
  if (of.now.getTime() - moved < (isHeld ? stuckPendingMs : stuckMs)) return [];
  const cause = await of.whyTask.of(of.clusterId, waiting);
  return [
    {
      ...fact,
      kind: 'UPDATE_STUCK',
      what: `the update of ${name} makes no progress`,
      summary: 'the update makes no progress',
      since: new Date(moved),
      cause: cause?.text ?? 'a new task does not start',
      next: cause?.next ?? rollBack,
      graceMs: 0,
    },
  ];
};

/** Tasks of services of which nothing is wrong, and which time alone does not change. */
const calm = new WeakMap<readonly Task[], Service>();
/** So many are looked at before others have their turn. */
const atOnce = 50;

export const factsOfServices = async (
  services: readonly Service[],
  tasksOfService: (id: string) => readonly Task[],
  of: Of,
): Promise<Fact[]> => {
  const facts: Fact[] = [];
  let looked = 0;
  for (const service of services) {
    const tasks = tasksOfService(service.id);
    if (calm.get(tasks) === service) continue;
    const own = [...(await tasksOf(service, tasks, of)), ...(await updateOf(service, tasks, of))];
    facts.push(...own);
    if (
      own.length === 0 &&
      tasks.length > 0 &&
      !tasks.some(isFailed) &&
      service.updateStatus?.state !== 'updating'
    )
      calm.set(tasks, service);
    looked += 1;
    if (looked % atOnce === 0) await setImmediate();
  }
  return facts;
};
