// Which records count as refusals and as token rotations, in the forms that all releases have written.
import { expect, it } from 'vitest';
import { listTags } from '../../../server/audit/record-tags.ts';

const record = {
  seq: 1,
  outcome: null,
  targetsJson: '[]',
  inputJson: null,
  changesJson: '[]',
  failureJson: null,
};
const outcome = (action: string, state: string) => ({ phase: 'OUTCOME', action, outcome: state });
const observed = (action: string, ...paths: string[]) => ({
  phase: 'OBSERVED',
  action,
  changesJson: JSON.stringify(paths.map((path) => ({ path, old: 'a', new: 'b' }))),
});
const ofManagerToken = {
  targetsJson: '[{"kind":"JOIN_TOKEN","id":"c1:MANAGER","name":"manager of worker"}]',
};
const both = ['rotated:WORKER', 'rotated:MANAGER'];

it.each([
  [
    'a rotation by Skep',
    { ...outcome('rotateJoinToken', 'SUCCEEDED'), ...ofManagerToken },
    ['rotated:MANAGER'],
  ],
  [
    'one with an unknown result',
    { ...outcome('rotateJoinToken', 'UNRESOLVED'), ...ofManagerToken },
    ['rotated:MANAGER'],
  ],
  ['its intent', { phase: 'INTENT', action: 'rotateJoinToken', ...ofManagerToken }, []],
  ['a failed one', { ...outcome('rotateJoinToken', 'FAILED'), ...ofManagerToken }, []],
  ['a refused one', { ...outcome('rotateJoinToken', 'REFUSED'), ...ofManagerToken }, ['refused']],
  ['a read of the token', { ...outcome('revealJoinToken', 'SUCCEEDED'), ...ofManagerToken }, []],
  ['a rotation by docker', observed('swarmChanged', 'spec.Name', 'joinTokens.WORKER'), ['rotated:WORKER']],
  ['another change by docker', observed('swarmChanged', 'unlockKey'), []],
  ['a CA rotation', outcome('rotateCA', 'SUCCEEDED'), both],
  [
    'one that still waits',
    { ...outcome('rotateCA', 'FAILED'), failureJson: '{"code":"CA_ROTATION_BLOCKED"}' },
    [],
  ],
  ['its late end', observed('caRotated', 'caDigest', 'joinTokens.WORKER', 'joinTokens.MANAGER'), both],
  [
    'one that ended as it was cancelled',
    { ...outcome('rotateCA', 'CANCELLED'), changesJson: '[{"path":"c1.caDigest"}]' },
    both,
  ],
  [
    'one that another replaced',
    { ...outcome('rotateCA', 'FAILED'), failureJson: '{"code":"CLUSTER_CHANGED"}' },
    both,
  ],
  [
    'one refused for an earlier root',
    { ...outcome('rotateCA', 'REFUSED'), failureJson: '{"code":"CLUSTER_CHANGED"}' },
    ['refused'],
  ],
  ['a denial', { phase: 'DENIED', action: 'rotateCA' }, ['refused']],
])('tags %s', (_, fields, tags) => {
  expect(listTags({ ...record, ...fields })).toEqual(tags);
});
