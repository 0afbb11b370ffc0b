// Starts the server's operations after a hold, at any level of protection.

import { computeRetryDelayMs } from '../../../../shared/retry-delay.ts';
import { followsPin } from '../../../../shared/service-pins.ts';
import { protectionActor } from '../../../audit/actor.ts';
import type { ActionName } from '../../../operations/mutation.ts';
import { ignoreFailure } from '../../../platform/failure.ts';
import { uuidv7 } from '../../../platform/ids.ts';
import { createLoop } from '../../../platform/loop.ts';
import type { Platform } from '../../../platform/platform.ts';
import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import { listHeldNodes } from '../../../swarm/services/data/pins/hold-wait.ts';
import { getServiceLock } from '../../../swarm/services/deps.ts';
import type { Service } from '../../../swarm/services/swarm-service.ts';
import { hasNotEnded, type Task } from '../../../swarm/tasks/tasks.ts';
import type { Stop } from '../../deps.ts';
import type { PinHoldDeps } from './deps.ts';
import { planRestart } from './plan-restart.ts';
import { validateRelease } from './release.ts';
import { validateRestart } from './restart.ts';

const intervalMs = 500;
/** Each check reads the cluster, so more would only delay other callers. */
const maxConcurrent = 4;
/** A check that finds nothing to do writes no record, so it can be repeated soon. */
const recheckDelays = { firstMs: 1_000, maxMs: 5_000 };
/** Each operation is in the audit log, so the retries become rare. */
const retryDelays = { firstMs: 15_000, maxMs: 3_600_000 };
const waitSeconds = 60;
/** The managers' agents release most pins at once, which needs no operation. */
const agentHeadStartMs = 2_000;
/** A task that was rejected while it started can get its container seconds later. */
const rejectedStartMs = 10_000;
/** A pending task is stranded only if Swarm does not place it after the release. */
const schedulerHeadStartMs = 3_000;

/** An operation that the cached state calls for. `validate` reads the engines, and is truthy if they agree. */
type Candidate = {
  key: string;
  action: ActionName;
  input: Record<string, string>;
  /** How long it must have been a candidate. */
  delayMs: number;
  validate: () => Promise<unknown>;
};

type Attempts = { nextAtMs: number; checkCount: number; operationCount: number };

const isLastTaskRejected = (tasks: readonly Task[], nodeId: string): boolean =>
  tasks
    .filter((task) => task.nodeId === nodeId)
    .toSorted((a, b) => Date.parse(b.createdAt) - Date.parse(a.createdAt))[0]?.state === 'REJECTED';

const listReleases = (deps: PinHoldDeps, { id: clusterId, nodes }: Cluster, service: Service): Candidate[] =>
  listHeldNodes(nodes, service)
    .filter(({ id, status }) => {
      const tasks = deps.state.tasks(clusterId, service.id);
      return status.state === 'READY' && !tasks.some((task) => task.nodeId === id && hasNotEnded(task));
    })
    .map(({ id: nodeId, hostname }) => ({
      key: `${service.id} ${nodeId}`,
      action: 'releaseHeldPin',
      input: {
        cluster: clusterId,
        service: service.id,
        node: nodeId,
        reason: `no old container runs on ${hostname}`,
      },
      delayMs: isLastTaskRejected(deps.state.tasks(clusterId, service.id), nodeId)
        ? rejectedStartMs
        : agentHeadStartMs,
      validate: () => validateRelease(deps, { clusterId, serviceId: service.id, nodeId }),
    }));

const listRestarts = (deps: PinHoldDeps, { id: cluster, nodes }: Cluster, service: Service): Candidate[] => {
  const restart = planRestart({ service, tasks: deps.state.tasks(cluster, service.id) }, nodes);
  if (!restart) return [];
  // A deployment, a move or a maintenance may have stopped the service on purpose.
  const open = deps.operations().listOpen();
  if (open.some(({ locks }) => locks.includes(getServiceLock(service.id)))) return [];
  const reason = restart.isStranded
    ? 'it was changed while it waited for its pinned node, so Docker no longer tried to start its task'
    : 'the hold of its pin used up a restart attempt';
  return [
    {
      key: restart.taskId,
      action: 'restartAfterPinHold',
      input: { cluster, service: service.id, reason },
      delayMs: restart.isStranded ? schedulerHeadStartMs : 0,
      validate: () => validateRestart(deps, cluster, service.id),
    },
  ];
};

const listCandidates = (deps: PinHoldDeps, cluster: Cluster): Candidate[] =>
  deps.state
    .services(cluster.id)
    .filter(followsPin)
    .flatMap((service) => [...listReleases(deps, cluster, service), ...listRestarts(deps, cluster, service)]);

export const startPinHoldFollowUps = (deps: PinHoldDeps & Pick<Platform, 'log'>): Stop => {
  const { clusters, clock, log } = deps;
  const onError = (err: unknown): void => log.warn({ err }, 'the held pins were not checked');
  const loop = createLoop({ intervalMs, onError, clock });
  /** Both by the key of a candidate. */
  const attemptsByKey = new Map<string, Attempts>();
  const running = new Set<string>();

  const attempt = async ({ action, input, validate }: Candidate, attempts: Attempts): Promise<void> => {
    const isDue = await validate().catch(ignoreFailure);
    if (!isDue || loop.signal.aborted) {
      attempts.nextAtMs = clock.monotonicMs() + computeRetryDelayMs(recheckDelays, attempts.checkCount++);
      return;
    }
    attempts.nextAtMs = clock.monotonicMs() + computeRetryDelayMs(retryDelays, attempts.operationCount++);
    const requester = { actor: protectionActor, requestId: uuidv7(), sourceAddress: null };
    await deps
      .operations()
      .perform(requester, action, { ...input, waitSeconds })
      .catch(ignoreFailure);
  };

  const sweep = (): void => {
    const candidates = clusters
      .list()
      .filter(
        ({ adoptedAt, dissolvedAt, readError, split }) => adoptedAt && !dissolvedAt && !readError && !split,
      )
      .flatMap((cluster) => listCandidates(deps, cluster));
    const keys = new Set([...running, ...candidates.map(({ key }) => key)]);
    for (const key of attemptsByKey.keys()) if (!keys.has(key)) attemptsByKey.delete(key);
    for (const candidate of candidates) {
      const { key, delayMs } = candidate;
      const nowMs = clock.monotonicMs();
      const attempts = attemptsByKey.get(key) ?? {
        nextAtMs: nowMs + delayMs,
        checkCount: 0,
        operationCount: 0,
      };
      attemptsByKey.set(key, attempts);
      if (nowMs < attempts.nextAtMs || running.has(key) || running.size >= maxConcurrent) continue;
      running.add(key);
      void attempt(candidate, attempts)
        .catch((err: unknown) => loop.signal.aborted || onError(err))
        .finally(() => running.delete(key));
    }
  };

  loop.start(sweep);
  return loop.stop;
};
