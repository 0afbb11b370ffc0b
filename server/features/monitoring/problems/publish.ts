// Publishes changes of the list of problems as events, and loads the list from them after a restart.
import { parseJson } from '../../../../shared/json.ts';
import { diffValues } from '../../../platform/changes.ts';
import type { Database } from '../../../platform/database/database.ts';
import type { Change } from '../../../platform/events/event.ts';
import { findCommonStack } from '../../../platform/indexed-stack.ts';
import type { Platform } from '../../../platform/platform.ts';
import { mapInSlices, yieldToEventLoop } from '../../../platform/time-slices.ts';
import type { Problem } from './problem.ts';
import { createUpdateSelector } from './select-updates.ts';

/** An outage can affect thousands of hosts at once, and one transaction for all would delay other callers. */
const maxEventsPerWrite = 250;

/** The calls of a step are internal, and change only with its command. */
const toComparable = (problem: Problem): unknown =>
  JSON.parse(JSON.stringify(problem, (key, value) => (key === 'calls' ? undefined : value)));

export const diffProblems = (before: Problem, after: Problem): Change[] =>
  diffValues(toComparable(before), toComparable(after));

/** Loads the problems that an earlier process published and that have not ended. */
export const loadPublishedProblems = async ({ read }: Database): Promise<Map<string, Problem>> => {
  const newest = await read.event.groupBy({
    by: ['subjectId'],
    where: { topic: 'PROBLEM' },
    _max: { seq: true },
  });
  const seqs = newest.flatMap(({ _max }) => _max.seq ?? []);
  // With a second condition, Prisma would not split a list that is too long for SQLite.
  const rows = await read.event.findMany({ where: { seq: { in: seqs } } });
  return new Map(
    rows
      .filter(({ kind }) => kind !== 'REMOVED')
      .flatMap(({ subjectId, afterJson }) => {
        // A damaged event must not stop the server. If its problem still exists, it is detected again.
        const problem = parseJson(afterJson) as Problem | undefined;
        return problem ? [[subjectId, { ...problem, since: new Date(problem.since) }]] : [];
      }),
  );
};

/**
 * @param initial the problems that are already published.
 * @returns a function that publishes a list, and returns the milliseconds until a change that it held back is due.
 */
export const createProblemPublisher = (
  { events, clock }: Pick<Platform, 'events' | 'clock'>,
  initial: ReadonlyMap<string, Problem>,
): ((problems: readonly Problem[]) => Promise<number>) => {
  const published = new Map(initial);
  const updates = createUpdateSelector();
  return async (problems) => {
    const nowMs = clock.monotonicMs();
    let nextMs = Number.POSITIVE_INFINITY;
    const current = new Map(problems.map((problem) => [problem.id, problem]));
    const compared = await mapInSlices(new Set([...published.keys(), ...current.keys()]), (id) => {
      const [old, problem] = [published.get(id) ?? null, current.get(id) ?? null];
      if (!problem) updates.forget(id);
      if (!old || !problem) return [{ id, old, problem, changes: [] }];
      const delayMs = updates.getDelayMs(old, problem, nowMs);
      if (delayMs > 0) {
        nextMs = Math.min(nextMs, delayMs);
        return [];
      }
      const differences = diffProblems(old, problem);
      const changes = differences.filter(
        ({ path }) => !/^(?:stackExplanation|followers)/.test(path) && path !== 'namesOutsideHost',
      );
      return differences.length > 0 ? [{ id, old, problem, changes }] : [];
    });
    const changed = compared.flat();
    for (let start = 0; start < changed.length; start += maxEventsPerWrite) {
      if (start > 0) await yieldToEventLoop();
      const batch = changed.slice(start, start + maxEventsPerWrite);
      await events.transact(async (_, emit) => {
        for (const { id, old, problem, changes } of batch)
          await emit({
            topic: 'PROBLEM',
            kind: problem === null ? 'REMOVED' : old === null ? 'ADDED' : 'UPDATED',
            clusterId: (problem ?? old)?.clusterId ?? null,
            stack: findCommonStack([(old ?? problem)?.stack, (problem ?? old)?.stack]),
            subjectId: id,
            before: old,
            after: problem ?? old,
            changes,
            operationId: null,
          });
      });
      for (const { id, problem } of batch)
        if (problem) published.set(id, problem);
        else published.delete(id);
    }
    return nextMs;
  };
};
