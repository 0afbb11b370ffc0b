import { expect, it } from 'vitest';
import { mergeGuards } from '../../../server/operations/validation.ts';
import { serviceSubject } from '../../../server/platform/finding.ts';

it.each([
  ['LOCAL_DATA', 'the data of app, db is at risk'],
  ['PROTECTED_SERVICE', 'app, db would stop'],
] as const)('names the services of %s in the same order, whichever was found first', (guard, title) => {
  const guards = ['app', 'db'].map((name) => ({
    guard,
    title: `${name} is affected`,
    message: `${name} is affected`,
    subjects: [serviceSubject({ serviceId: null, name }, 'is affected')],
  }));
  expect(mergeGuards(guards)).toMatchObject([{ title }]);
  expect(mergeGuards(guards.toReversed())).toMatchObject([{ title }]);
});
