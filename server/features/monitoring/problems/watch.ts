// Maintains the list of problems. It is refreshed when one of its sources changes, and when a grace period
// ends.

import type { Operation } from '../../../operations/operation.ts';
import { createLoop } from '../../../platform/loop.ts';
import type { Platform } from '../../../platform/platform.ts';
import { mapInSlices } from '../../../platform/time-slices.ts';
import { checkNextSteps } from './check-next-steps.ts';
import { createFindingCollector, type FindingSources } from './collect-findings.ts';
import { groupSymptoms } from './group-symptoms.ts';
import { createProblemTracker } from './lifecycle.ts';
import { linkCauses } from './link-causes.ts';
import { createOnsetTracker } from './onsets.ts';
import { compareProblems, type Problem } from './problem.ts';
import { createProblemPublisher, loadPublishedProblems } from './publish.ts';
import type { Silences } from './silences.ts';

export type Problems = Awaited<ReturnType<typeof createProblems>>;

const minIntervalMs = 100;
/** Changes that depend only on time are detected within this interval. */
const maxIntervalMs = 10_000;

export const createProblems = async (deps: FindingSources & Platform & { silences: Silences }) => {
  const { db, events, clock, log, silences } = deps;
  /** The time from which agents can connect. */
  let startedAt = clock.now();
  const loop = createLoop({
    intervalMs: maxIntervalMs,
    onError: (err) => log.error({ err }, 'problems could not be looked for'),
    clock,
  });
  let open: ReadonlyMap<string, Problem> = await loadPublishedProblems(db);
  const publishChanges = createProblemPublisher({ events, clock }, open);
  let sorted: readonly Problem[] = [...open.values()].sort(compareProblems);
  let symptoms: ReadonlyMap<string, readonly Problem[]> = new Map();
  let transientIds: ReadonlySet<string> = new Set();
  const listeners: (() => void)[] = [];
  let listOpenOperations = (): readonly Operation[] => [];
  const collector = createFindingCollector(deps, loop.wake, sorted);
  const trackOnsets = createOnsetTracker();
  const trackProblems = createProblemTracker();
  silences.onChange(loop.wake);

  /**
   * Recomputes the problems.
   * @returns the milliseconds until the next refresh is due.
   */
  const recompute = async (): Promise<number> => {
    const now = clock.now();
    const operations = listOpenOperations();
    const detected = await collector.collect(now, operations);
    const onsets = trackOnsets(detected, { open, now, startedAt });
    const linked = await linkCauses(detected, operations, onsets, deps);
    const findings = await checkNextSteps(deps, linked);
    const isUnobservable = (problem: Problem): boolean => collector.isUnobservable(problem, now, startedAt);
    const tracked = await trackProblems(findings, { open, now, startedAt, isUnobservable });
    const findSilenceEnd = silences.createMatcher();
    await mapInSlices(tracked.problems, ([id, { silencedUntil: _, ...problem }]) => {
      const until = findSilenceEnd(problem);
      tracked.problems.set(id, until ? { ...problem, silencedUntil: until.toISOString() } : problem);
    });
    ({ grouped: open, symptoms } = await groupSymptoms(tracked));
    transientIds = tracked.transientIds;
    sorted = [...open.values()].filter(({ isCovered }) => !isCovered).sort(compareProblems);
    for (const listener of listeners) listener();
    return Math.min(maxIntervalMs, tracked.nextMs, await publishChanges(sorted));
  };

  const formatReplacements = (): string =>
    deps.hosts
      .list()
      .flatMap(({ name, replaces }) => (replaces[0] ? `${replaces[0].id} ${name}` : []))
      .join();
  /** The replacements that the list reflects. It is null until the first refresh. */
  let listedReplacements: string | null = null;
  let lastRefresh: Promise<unknown> = Promise.resolve();

  /** Runs after the refresh in progress. */
  const refresh = (isNeeded = (): boolean => true): Promise<number> => {
    const result = lastRefresh.then(async () => {
      if (!isNeeded()) return maxIntervalMs;
      const replacements = formatReplacements();
      const nextMs = await recompute();
      listedReplacements = replacements;
      return nextMs;
    });
    lastRefresh = result.catch(() => undefined);
    return result;
  };

  const isOutdated = (): boolean =>
    listedReplacements !== null && !loop.signal.aborted && listedReplacements !== formatReplacements();

  /**
   * A large cluster changes constantly, so refreshing is limited to a tenth of the time. The pause has a maximum,
   * because a refresh is also slow when it waits for the database or the processor.
   */
  const refreshAndPause = (): Promise<number> => {
    const startMs = clock.monotonicMs();
    return refresh().finally(() => {
      const pauseMs = Math.max(minIntervalMs, 10 * (clock.monotonicMs() - startMs));
      return clock.delay(Math.min(maxIntervalMs, pauseMs), loop.signal);
    });
  };

  return {
    /** Returns the problems, most severe first. */
    list: (): readonly Problem[] => sorted,
    /** A replacement gives a name to another machine, so the steps of earlier problems must not outlast it. */
    refreshAfterReplacement: async (): Promise<void> => {
      if (isOutdated())
        await refresh(isOutdated).catch((err) => log.error({ err }, 'problems could not be looked for'));
    },
    /** Lets the caller of a change read a list that reflects the change. */
    refresh: async (): Promise<void> => {
      await refresh(() => !loop.signal.aborted).catch((err) =>
        log.error({ err }, 'problems could not be looked for'),
      );
    },
    /** Also includes the problems that another one covers. */
    listAll: (): readonly Problem[] => [...open.values()],
    listSymptoms: (id: string): readonly Problem[] => symptoms.get(id) ?? [],
    /** Whether a service is listed only until its new tasks, which are still on time, have started. */
    isTransient: (id: string): boolean => transientIds.has(id),
    /** The listener is called after each refresh, also if nothing has changed. */
    onChange: (listener: () => void): void => void listeners.push(listener),
    onAuditWrite: collector.onAuditWrite,
    isAuditUnavailable: collector.isAuditUnavailable,
    /** Starts watching. Until then, the list is the one from the previous process. */
    start: (listOpen: typeof listOpenOperations): void => {
      listOpenOperations = listOpen;
      startedAt = clock.now();
      loop.start(refreshAndPause);
    },
    stop: async (): Promise<void> => {
      collector.stop();
      await loop.stop();
      await lastRefresh;
    },
  };
};
