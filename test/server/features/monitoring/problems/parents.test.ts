// A problem is the result of another only if it began later, and the other explains it.
import { expect, it } from 'vitest';
import { groupSymptoms } from '../../../../../server/features/monitoring/problems/group-symptoms.ts';
import { createProblemTracker } from '../../../../../server/features/monitoring/problems/lifecycle.ts';
import { linkCauses } from '../../../../../server/features/monitoring/problems/link-causes.ts';
import { createOnsetTracker } from '../../../../../server/features/monitoring/problems/onsets.ts';
import {
  type DetectedProblem,
  getProblemId,
  type Problem,
} from '../../../../../server/features/monitoring/problems/problem.ts';
import type { Operation } from '../../../../../server/operations/operation.ts';
import { nextStep } from '../../../../../server/platform/next-step.ts';
import { atSecond, createCachedSwarm, toNode } from '../../../../support/cached-swarm.ts';

const toDate = (second: number): Date => new Date(atSecond(second));
const toFinding = (fields: Partial<DetectedProblem>): DetectedProblem => ({
  kind: 'TASKS_MISSING',
  severity: 'ERROR',
  clusterId: 'c',
  subject: { kind: 'SERVICE', id: 'shop', name: 'shop' },
  what: '',
  cause: 'its own cause',
  next: nextStep('Its own step'),
  since: null,
  graceMs: 0,
  ...fields,
});
const nodeDown = toFinding({
  topic: 'node',
  kind: 'NODE_DOWN',
  subject: { kind: 'NODE', id: 'a', name: 'a' },
});
const unreachable = toFinding({
  topic: 'cluster',
  kind: 'CLUSTER_UNREACHABLE',
  subject: { kind: 'CLUSTER', id: 'c', name: 'c' },
});
const displaced = toFinding({ unavailableNodeIds: ['a'] });
const silent = toFinding({ kind: 'AGENT_SILENT', subject: { kind: 'HOST', id: 'host-a', name: 'a' } });

type Moment = {
  second: number;
  findings: DetectedProblem[];
  /** A new process starts with the problems of the previous one. */
  isRestart?: boolean;
  operations?: object[];
  isLabelled?: boolean;
};

/** Returns the last state of the problem that is first among the last findings. */
const play = async (...moments: Moment[]): Promise<Problem | undefined> => {
  let open: ReadonlyMap<string, Problem> = new Map();
  let [trackOnsets, trackProblems, startedAt] = [createOnsetTracker(), createProblemTracker(), toDate(0)];
  for (const { second, findings, isRestart, operations = [], isLabelled = true } of moments) {
    const now = toDate(second);
    if (isRestart)
      [trackOnsets, trackProblems, startedAt] = [createOnsetTracker(), createProblemTracker(), now];
    const hasKind = (kind: string): boolean => findings.some((finding) => finding.kind === kind);
    const status = { state: hasKind('NODE_DOWN') ? 'DOWN' : 'READY' };
    const Spec = {
      Name: 'shop',
      Mode: { Replicated: { Replicas: 1 } },
      Labels: { 'com.docker.stack.namespace': 'shop' },
      TaskTemplate: { Placement: { Constraints: ['node.labels.ssd==yes'] } },
    };
    const { cluster, state } = createCachedSwarm(
      [toNode('a', { status, labels: isLabelled ? { ssd: 'yes' } : {} }), toNode('b')],
      [{ Spec }],
    );
    Object.assign(cluster, { readError: hasKind('CLUSTER_UNREACHABLE') ? {} : null });
    const deps = {
      state,
      clusters: { find: () => cluster, list: () => [cluster] },
      hosts: { find: () => ({ membership: { nodeId: 'a' } }), findByMember: () => null },
    } as unknown as Parameters<typeof linkCauses>[3];
    const onsets = trackOnsets(findings, { open, now, startedAt });
    const linked = await linkCauses(findings, operations as Operation[], onsets, deps);
    const tracked = await trackProblems(linked, { open, now, startedAt, isUnobservable: () => false });
    ({ grouped: open } = await groupSymptoms(tracked));
  }
  const [first] = moments.at(-1)?.findings ?? [];
  return first && open.get(getProblemId(first));
};

const detectedPairs = (
  ['PIN_HOST_GONE', 'SUBNET_FULL', 'SYNC_FAILED', 'DISK_FULL', 'HOST_REPLACED'] as const
).map((kind): [string, DetectedProblem, DetectedProblem] => {
  const parent = toFinding({ kind });
  return [kind, toFinding({ causedBy: getProblemId(parent) }), parent];
});

it.each([['NODE_DOWN', displaced, nodeDown], ['CLUSTER_UNREACHABLE', silent, unreachable], ...detectedPairs])(
  '%s is the parent only of what did not begin long before it',
  async (_, symptom, parent) => {
    const findParent = async (...moments: Moment[]) => (await play(...moments))?.causedBy ?? null;
    const at = (second: number, isRestart = false): Moment => ({
      second,
      findings: [symptom, parent],
      isRestart,
    });
    const alone = (second: number, finding: DetectedProblem): Moment => ({ second, findings: [finding] });
    const id = getProblemId(parent);
    expect({
      later: await findParent(alone(0, parent), at(600)),
      together: await findParent(at(0)),
      detectedFirst: await findParent(alone(0, symptom), at(40), at(600)),
      detectedFirstThenRestart: await findParent(alone(0, symptom), at(40), at(9_000, true)),
      foundTogetherAfterRestart: await findParent(at(9_000, true)),
      older: await findParent(alone(0, symptom), at(120), at(600)),
      olderThenRestart: await findParent(alone(0, symptom), at(120), at(9_000, true), at(9_010)),
      olderThanWhatRestartFinds: await findParent(alone(0, symptom), at(9_000, true)),
    }).toEqual({
      later: id,
      together: id,
      detectedFirst: id,
      detectedFirstThenRestart: id,
      foundTogetherAfterRestart: id,
      older: null,
      olderThenRestart: null,
      olderThanWhatRestartFinds: null,
    });
  },
);

const since = (finding: DetectedProblem, second: number): DetectedProblem => ({
  ...finding,
  since: toDate(second),
});
const pinGone = toFinding({ kind: 'PIN_HOST_GONE' });
const unpinned = toFinding({ causedBy: getProblemId(pinGone) });

it.each<[string, Moment[], string | undefined]>([
  [
    'a node that lacks the label of the service',
    [{ second: 0, findings: [displaced, nodeDown], isLabelled: false }],
    undefined,
  ],
  [
    'a node that failed after the service, both while the server was off',
    [{ second: 9_000, findings: [since(displaced, 100), since(nodeDown, 5_000)], isRestart: true }],
    undefined,
  ],
  [
    'a node that failed with the service, while the server was off',
    [{ second: 9_000, findings: [since(displaced, 4_990), since(nodeDown, 5_000)], isRestart: true }],
    'node:a',
  ],
  [
    'a cluster that is found unreachable long after its agents were last seen',
    [{ second: 9_000, findings: [since(silent, 0), since(unreachable, 9_000)], isRestart: true }],
    'cluster:c',
  ],
  [
    'a node that fails again before the service has recovered',
    [
      { second: 0, findings: [displaced, nodeDown] },
      { second: 600, findings: [displaced] },
      { second: 620, findings: [displaced, nodeDown] },
    ],
    'node:a',
  ],
  [
    'a pin whose node was down and is removed',
    [
      { second: 0, findings: [displaced, nodeDown] },
      { second: 9_000, findings: [unpinned, pinGone], isRestart: true },
    ],
    'pin-host-gone:shop',
  ],
  [
    'a cause that is recognized late by its effects',
    [
      { second: 0, findings: [unpinned] },
      { second: 300, findings: [unpinned, { ...pinGone, earliestOnset: toDate(0) }] },
    ],
    'pin-host-gone:shop',
  ],
])('%s', async (_, moments, causedBy) => {
  expect(await play(...moments)).toSatisfy(
    (problem) => problem !== undefined && problem.causedBy === causedBy,
  );
});

it('tells a team of a node that is down only if that explains its problem', async () => {
  const both = { second: 600, findings: [displaced, nodeDown] };
  expect((await play(both))?.stackExplanation?.cause).toBe('its own cause; a is down');
  expect((await play({ second: 0, findings: [displaced] }, both))?.stackExplanation?.cause).toBe(
    'its own cause',
  );
});

const maintenance = {
  startedAt: toDate(0),
  traits: { outOfService: { isSequential: true } },
  targets: [{ kind: 'NODE', id: 'a', state: 'RUNNING' }],
  steps: [{ target: 'a', startedAt: atSecond(600) }],
};
const stopped: Moment = { second: 610, findings: [displaced], operations: [maintenance] };

it('does not call an older problem planned when a maintenance reaches its node', async () => {
  expect(await play(stopped)).toMatchObject({ isPlanned: true, severity: 'WARNING' });
  const older = await play({ second: 100, findings: [displaced] }, stopped);
  expect([older?.isPlanned, older?.severity, older?.next.text]).toEqual([undefined, 'ERROR', 'Its own step']);
});

it.each([
  ['still waits for its node', 705, { since: toDate(610), graceMs: 2_000 }, 'WARNING'],
  ['gets no node', 711, { since: toDate(610), graceMs: 2_000 }, 'ERROR'],
  ['starts on time', 800, { since: toDate(701), graceMs: 120_000 }, 'WARNING'],
  ['starts late', 822, { since: toDate(701), graceMs: 120_000 }, 'ERROR'],
  ['fails', 702, { since: toDate(702), graceMs: 0 }, 'ERROR'],
])('after a planned stop, a task that %s', async (_, second, fields, severity) => {
  const resumed = { second: 700, findings: [toFinding({ since: toDate(610), graceMs: 2_000 })] };
  expect(await play(stopped, resumed, { second, findings: [toFinding(fields)] })).toMatchObject({ severity });
});

it.each([
  ['returns within the grace period of the agent', 29, 'node:a'],
  ['is flapping, so that its warning stays', 60, null],
])('gives an agent time to connect after a node that %s', async (_, second, coveredBy) => {
  const agent = { ...since(silent, 0), graceMs: 30_000, coveredBy: 'node:a' };
  const away = { second: 20, findings: [agent, nodeDown] };
  const back = (at: number): Moment => ({ second: at, findings: [{ ...agent, coveredBy }] });
  expect(await play(away, back(second), back(second + 2))).toMatchObject({ isCovered: true });
  expect(await play(away, back(second), back(second + 30))).not.toHaveProperty('isCovered');
});
