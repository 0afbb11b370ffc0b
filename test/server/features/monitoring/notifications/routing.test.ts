// Which problems are listed under another, which channels get them, and when.
import { expect, it } from 'vitest';
import { omitHiddenCause } from '../../../../../server/features/monitoring/notifications/channel-view.ts';
import { formatNotification } from '../../../../../server/features/monitoring/notifications/formats.ts';
import {
  hasLasted,
  listEndMessages,
  listStartMessages,
  startExposure,
  updateExposure,
} from '../../../../../server/features/monitoring/notifications/incidents.ts';
import { groupSymptoms } from '../../../../../server/features/monitoring/problems/group-symptoms.ts';
import {
  type Problem,
  type ProblemKind,
  problemKinds,
} from '../../../../../server/features/monitoring/problems/problem.ts';
import { channelTypes } from '../../../../../server/features/monitoring/webhooks/channel.ts';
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
  ['ADDRESS_CHANGED', 'NODE', ['shop', 'blog']],
  ['OVERLAY_NOT_STARTED', 'NODE', ['shop', 'blog']],
  ['SUBNET_FULL', 'CLUSTER', []],
  ['NODE_DOWN', 'NODE', []],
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

const createChannel = (stacks: string[] | null, clusters: string[] | null = null): Channel =>
  ({ id: 'team', clusters, channel: { minSeverity: 'WARNING', stacks } }) as unknown as Channel;
const step = (text: string) => ({ text, command: `skep ${text}`, mutation: null });

/** Returns the start and end messages for each type of channel. */
const formatAll = (channel: Channel, problem: Problem, symptoms: readonly Problem[] = []): string[] => {
  const sent = { [channel.id]: { severity: problem.severity, what: problem.what } };
  return [
    ...listStartMessages(problem, symptoms, {}, [channel]),
    ...listEndMessages({ id: 'i', problem, sent, clearedAt: null }, [channel]),
  ].flatMap((message) => {
    const endedAt = message.type === 'problem.resolved' ? new Date(1) : null;
    const notification = { ...message, incidentId: 'i', cluster: null, endedAt, isSubjectRemoved: false };
    return channelTypes.map((type) => formatNotification(type, notification, new Date(1), 'https://skep'));
  });
};

it('tells a team nothing that was written for operators, whatever the kind of problem or channel', () => {
  const forOperators = { summary: 'blog', cause: 'blog', next: step('blog'), alternative: step('blog') };
  const own = { stack: 'shop', stackExplanation: { summary: 'full', cause: 'full', next: step('logs') } };
  const service = { ...forOperators, subject: { kind: 'SERVICE', id: 's', name: 'web' } } as const;
  const symptoms = [
    createProblem('web', 'TASKS_MISSING', { ...service, ...own }),
    createProblem('blog', 'TASKS_MISSING', { ...service, stack: 'blog' }),
  ];
  const variants: [more: Partial<Problem>, isSent: boolean][] = [
    [{ ...service, ...own }, true],
    [{ ...service, stack: 'shop' }, true],
    [{ ...service, followers: ['blog', 'shop'] }, true],
    [{ ...service, stack: 'blog', what: 'blog' }, false],
    [{ subject: { kind: 'NODE', id: 'n', name: 'n' }, what: 'n rejects tasks of blog' }, false],
  ];
  for (const kind of Object.keys(problemKinds) as ProblemKind[]) {
    const format = (more: Partial<Problem>): string[] =>
      formatAll(createChannel(['shop']), createProblem('id', kind, { ...forOperators, ...more }), symptoms);
    expect(format({}).join(), kind).not.toContain('blog');
    // Every team sees these, and none belongs to a stack.
    if (kind === 'MANAGER_ADDRESS_CHANGED' || kind === 'OLD_SWARM_RUNNING') continue;
    if (kind === 'ADDRESS_CHANGED' || kind === 'OVERLAY_NOT_STARTED') continue;
    for (const [more, isSent] of variants) {
      expect(format(more), kind).toHaveLength(isSent ? 2 * channelTypes.length : 0);
      expect(format(more).join(), kind).not.toContain('blog');
    }
  }
});

it('names a host outside its clusters only to a channel for all clusters', () => {
  const more = { what: 'spare replaces n', next: step('spare'), namesOutsideHost: true };
  const problem = createProblem('id', 'HOST_REPLACED', more);
  expect(formatAll(createChannel(null), problem).join()).toContain('spare');
  expect(formatAll(createChannel(null, ['c']), problem).join()).not.toContain('spare');
});

it.each([
  ['a node that is down', 'NODE', {}, undefined],
  ['a silenced node', 'NODE', { silencedUntil: '2027-01-01T00:00:00Z' }, 'cause'],
  ['a node in maintenance', 'NODE', { isPlanned: true }, 'cause'],
  ['a service of another stack', 'SERVICE', { stack: 'blog' }, undefined],
  ['a service of its own stack', 'SERVICE', { stack: 'shop' }, 'cause'],
  ['the whole cluster', 'CLUSTER', {}, 'cause'],
] as const)('decides whether %s explains the problem of a team', (_, kind, more, expected) => {
  const cause = createProblem('cause', 'NODE_DOWN', { subject: { kind, id: 'x', name: 'x' }, ...more });
  const problem = createProblem('web', 'TASKS_MISSING', { stack: 'shop', causedBy: 'cause' });
  expect(omitHiddenCause(problem, cause).causedBy).toBe(expected);
});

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
