// The sentences with which a dialog names a change, its refusal, its impact and its warnings.
import { describe, expect, it } from 'vitest';
import { describeMutation } from '../../web/src/actions/describe-mutation.ts';
import { describeNewWarnings } from '../../web/src/actions/outcome-warnings.ts';
import { listRefusalCauses } from '../../web/src/actions/refusal-causes.ts';

describe('describeMutation', () => {
  it.each([
    ['updateNodeLabels', { set: [{ key: 'ssd', value: 'yes' }] }, 'NODE', 'Add ssd=yes to a'],
    ['updateNodeLabels', { set: [{ key: 'ssd', value: '' }] }, 'NODE', 'Add ssd to a'],
    ['updateService', { spec: { Labels: { tier: 'cache' } } }, 'SERVICE', 'Add tier=cache to a'],
    ['updateService', { forceUpdate: true }, 'SERVICE', 'Restart a'],
    ['updateService', { replicas: 0 }, 'SERVICE', 'Scale a to 0 tasks'],
    ['scaleService', { services: [{ replicas: 1 }] }, 'SERVICE', 'Scale a to 1 task'],
    ['setNodeAvailability', { availability: 'PAUSE' }, 'NODE', 'Pause a'],
    ['rollMaintenance', { graceful: true }, 'NODE', 'Start maintenance of a'],
    ['removeNodes', { force: true }, 'NODE', 'Remove a from the swarm by force'],
    ['updateCluster', { protection: 'FULL' }, 'CLUSTER', 'Turn on full protection for prod'],
  ])('%s with %j', (action, input, kind, expected) =>
    expect(describeMutation({ action, input, targets: [{ kind, name: 'a' }], clusterName: 'prod' })).toBe(
      expected,
    ),
  );
});

describe('listRefusalCauses', () => {
  const toGuard = (code: string, ...services: string[]) => ({
    code,
    title: `title of ${code}`,
    message: '',
    isGuard: true,
    isRisk: true,
    nextSteps: [],
    subjects: services.map((name) => ({
      kind: 'SERVICE' as const,
      subjectId: name,
      name,
      code: null,
      detail: 'detail',
      nextStep: null,
    })),
  });

  it.each([
    [[toGuard('PROTECTED_SERVICE', 'db')], ['db would stop']],
    [[toGuard('PROTECTED_SERVICE')], ['title of PROTECTED_SERVICE']],
    [[toGuard('WORKLOAD_INCOMPLETE', 'db'), toGuard('PROTECTED_SERVICE', 'db')], ['db would stop']],
    [
      [toGuard('WORKLOAD_INCOMPLETE', 'app'), toGuard('PROTECTED_SERVICE', 'db')],
      ['db would stop', 'title of WORKLOAD_INCOMPLETE'],
    ],
    [
      [toGuard('LOCAL_DATA', 'app'), toGuard('PROTECTED_DATA', 'app', 'db')],
      ['the data of app and db is at risk'],
    ],
    [[toGuard('HOSTS_SKEP'), toGuard('HOSTS_SKEP')], ['title of HOSTS_SKEP']],
  ])('names each cause once (%#)', (guards, expected) => expect(listRefusalCauses(guards)).toEqual(expected));
});

describe('describeNewWarnings', () => {
  it.each([
    [['NOT_DRAINED'], [], 'Warning: NOT_DRAINED.'],
    [['SERVICE_GAP', 'NOT_DRAINED', 'NO_LEADER'], ['SERVICE_GAP'], 'Warning: NOT_DRAINED (and 1 more).'],
    [['SERVICE_GAP'], ['SERVICE_GAP'], null],
    [['STILL_USED'], [], null],
  ])('%j after a dialog with %j', (codes, shownCodes, expected) =>
    expect(
      describeNewWarnings(
        codes.map((code) => ({ code, title: code, message: code })),
        shownCodes,
      ),
    ).toBe(expected),
  );
});
