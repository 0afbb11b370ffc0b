// `--constraint-rm` ends the whole temporary change to which a constraint belongs, and no other.
import { expect, it } from 'vitest';
import { buildSpecChange } from '../../cli/service/specification.ts';
import { keepTemporaryChanges } from '../../server/swarm/services/temporary/keep-temporary.ts';
import { applySpecDifference } from '../../shared/spec-policy/apply-difference.ts';
import { addTemporaryChange, type TemporaryChange } from '../../shared/temporary-changes.ts';

const own = {
  Labels: { team: 'shop' },
  TaskTemplate: { Placement: { Constraints: ['engine.labels.os==linux'] } },
};
const other: TemporaryChange = { kind: 'EXCLUSION', nodeId: 'z', operationId: 'other' };
const base = { nodeId: 'a', operationId: 'ended' };

it.each<[string, TemporaryChange]>([
  ['node.ID==a', { ...base, kind: 'AFFINITY' }],
  ['node.ID!=a', { ...base, kind: 'EXCLUSION' }],
  [
    'node.ID!=b',
    { ...base, kind: 'CONFINEMENT', maxReplicas: 1, userMaxReplicas: 0, excludedNodeIds: ['b', 'c'] },
  ],
])('the server does not put back %s', (constraint, temporary) => {
  const expected = addTemporaryChange(own, other);
  const current = addTemporaryChange(expected, temporary);
  const { from, spec } = buildSpecChange(current, new Map([['constraint-rm', [constraint]]]));
  const update = { kind: 'UpdateService', service: 'db', before: from, change: spec, env: null } as never;
  const { before, change } = keepTemporaryChanges(update, current);
  expect(applySpecDifference(current, before ?? {}, change)).toEqual(expected);
});
