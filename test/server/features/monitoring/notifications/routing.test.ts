// Which problems are listed under another, which channels get them, and when.
import { expect, it } from 'vitest';
import {
  hasLasted,
  listStartMessages,
  startExposure,
  updateExposure,
} from '../../../../../server/features/monitoring/notifications/incidents.ts';
import { groupSymptoms } from '../../../../../server/features/monitoring/problems/group-symptoms.ts';
import type { Problem, ProblemKind } from '../../../../../server/features/monitoring/problems/problem.ts';
import type { Channel } from '../../../../../server/features/monitoring/webhooks/webhook.ts';

const createProblem = (id: string, kind: ProblemKind, more: Partial<Problem> = {}): Problem => ({
  id,
  kind,
  severity: 'ERROR',
  clusterId: 'c',
  subject: { kind: 'CLUSTER', id: 'c', name: 'prod' },
  what: id,
  since: new Date(0),
  cause: '',
  next: { text: '', command: null, mutation: null },
  ...more,
});
const group = (list: readonly Problem[]) =>
  groupSymptoms({
    problems: new Map(list.map((problem) => [problem.id, problem])),
    pending: [],
    coveredBy: new Map(),
  });

it('lists a warning under a warning, but not an error', async () => {
  const { grouped } = await group([
    createProblem('stale', 'NODE_STALE', { severity: 'WARNING' }),
    createProblem('web', 'TASKS_MISSING', { severity: 'WARNING', causedBy: 'stale' }),
    createProblem('db', 'TASKS_MISSING', { causedBy: 'stale' }),
  ]);
  expect([...grouped.values()].map(({ causedBy }) => causedBy)).toEqual([undefined, 'stale', undefined]);
});

it.each([
  ['QUORUM_LOST', 'CLUSTER', ['shop', 'blog']],
  ['GOSSIP_BROKEN', 'CLUSTER', ['shop', 'blog']],
  ['DATA_PATH_BLOCKED', 'CLUSTER', ['shop', 'blog']],
  ['MANAGER_ADDRESS_CHANGED', 'NODE', ['shop', 'blog']],
  ['SUBNET_FULL', 'CLUSTER', ['shop']],
  ['NODE_DOWN', 'NODE', ['shop']],
] as const)(
  'sends %s of a %s with a symptom in shop to the channels of %j',
  (kind, subjectKind, expected) => {
    const channels = ['shop', 'blog'].map(
      (id) =>
        ({ id, clusters: null, channel: { minSeverity: 'WARNING', stacks: [id] } }) as unknown as Channel,
    );
    const problem = createProblem('cause', kind, { subject: { kind: subjectKind, id: 'x', name: 'x' } });
    const symptom = createProblem('web', 'TASKS_MISSING', { stack: 'shop' });
    expect(listStartMessages(problem, [symptom], {}, channels).map(({ channel }) => channel.id)).toEqual(
      expected,
    );
  },
);

// Each letter is the severity during ten seconds.
it.each([
  ['a short error of a service with a warning', 'SERVICE', 'WWWWEEWW', null],
  ['a lasting error of a service with a warning', 'SERVICE', 'WWWWEEEE', 70],
  ['repeated short errors of a service', 'SERVICE', 'WWWWEEWEE', 80],
  ['an error of a service whose warning was not sent yet', 'SERVICE', 'WWEE', 30],
  ['an error of a cluster with a warning', 'CLUSTER', 'WWWWE', 40],
] as const)('decides when to send %s', (_, kind, severities, expectedSeconds) => {
  let exposure = startExposure(0, 0);
  const dueIndex = [...severities].findIndex((letter, index) => {
    const severity = letter === 'E' ? 'ERROR' : 'WARNING';
    const problem = createProblem('a', 'TASKS_MISSING', { severity, subject: { kind, id: 'a', name: 'a' } });
    exposure = updateExposure(exposure, problem, false, index * 10_000);
    return severity === 'ERROR' && hasLasted(exposure, problem, 30_000);
  });
  expect(dueIndex === -1 ? null : dueIndex * 10).toBe(expectedSeconds);
});
