// Which task histories of a periodic service let a change succeed.
import { expect, it } from 'vitest';
import type { ServiceRead } from '../../../../server/swarm/services/read.ts';
import { isSettled, listRunWarnings } from '../../../../server/swarm/services/rollout/runs.ts';
import { buildService, parseHistory, toDate } from '../../../support/task-history.ts';

const changedAt = toDate(10_000);

it.each([
  ['waits after a successful run', 'ready 4 5, complete 0 4', []],
  ['waits without any history', 'ready 4 5', []],
  ['failed before the change', 'ready 3610 3611, failed 4 3610, complete 0 4', ['LAST_RUN_FAILED']],
  ['is in a run that began before the change', 'running 4 3605, complete 0 4', []],
  ['is in a run that the change started', 'running 10001 10002, complete 0 4', ['RUN_NOT_FINISHED']],
  ['has never succeeded', 'ready 4 5, failed 0 4', null],
  ['failed in the run that the change started', 'ready 10004 10005, failed 10001 10004, complete 0 4', null],
])('a periodic service that %s', (_, history, warnings) => {
  const tasks = parseHistory(history);
  const read: ServiceRead = {
    service: buildService({ delaySeconds: 3_600 }),
    stored: { spec: {}, previous: null, hostNetworks: [], isFromOlderAgent: false },
    tasks,
    upToDate: new Set(tasks.map(({ id }) => id)),
    startedAt: changedAt,
  };
  const started = tasks.filter(({ createdAt }) => new Date(createdAt) > changedAt);
  const observed = { read, startedIds: new Set(started.map(({ id }) => id)) };
  expect(isSettled(observed) ? listRunWarnings([observed]).map(({ code }) => code) : null).toEqual(warnings);
});
