import { expect, it } from 'vitest';
import { carryOverMarks, isMarkable, readMarks, withMarks } from '../../shared/mount-marks.ts';
import type { ServiceSpec } from '../../shared/service-spec.ts';
import { toUserSpec } from '../../shared/user-spec.ts';

const label = 'skep.disposable-volumes';
const toLabels = (own?: string): Record<string, string> => (own === undefined ? {} : { [label]: own });
const toSpec = (Labels: Record<string, string>, ...mounts: string[]): ServiceSpec => ({
  Labels,
  TaskTemplate: {
    ContainerSpec: {
      Mounts: mounts.map((text) => text.split(':')).map(([Source = '', Target = '']) => ({ Source, Target })),
    },
  },
});
const marked = (own?: string) => withMarks(toLabels(own), { disposable: ['/cache'], shared: [] });

it.each([
  [undefined, '/cache'],
  ['tmp', 'tmp,/cache'],
  [' tmp , /old/cache', ' tmp , /old/cache,/cache'],
  ['/cache', '/cache'],
  ['true', 'true'],
  ['', ''],
])('a mark extends the value %j, which the user’s spec keeps exactly', (own, expected) => {
  expect(marked(own)[label]).toBe(expected);
  expect(toUserSpec(toSpec(marked(own), '/cache:/c')).Labels).toEqual(toLabels(own));
});

it.each([
  ['an unchanged file', toSpec({}, '/cache:/c'), '/cache'],
  ['a file with a new volume', toSpec({}, '/cache:/c', 'db:/data'), '/cache'],
  ['a file with a label', toSpec(toLabels('tmp'), '/cache:/c'), 'tmp,/cache'],
  ['a file that removes the mount', toSpec({}), '/cache'],
  ['a file that mounts a volume at the marked path', toSpec({}, '/cache:/c', 'db:/cache'), undefined],
])('after %s, the label selects no more than was marked', (_, next, expected) => {
  expect(carryOverMarks(toSpec(marked(), '/cache:/c'), next).Labels?.[label]).toBe(expected);
});

it('a mark ends after its mount, and with an edit of the label', () => {
  expect(carryOverMarks(toSpec(marked()), toSpec({}, '/cache:/c')).Labels).toEqual({});
  const { [label]: _, ...removed } = marked();
  expect(readMarks(removed).disposable).toEqual([]);
  expect(readMarks({ ...marked(), [label]: '/old/cache' }).disposable).toEqual([]);
});

it.each(['all', 'true', '/my files', 'a,b'])('the source %j cannot be marked', (source) => {
  expect(isMarkable(source, [])).toBe(false);
});
