// One cause is one warning, in which programs still find each service.
import { expect, it } from 'vitest';
import { combineByCause, type ServiceWarning } from '../../../server/operations/shared-cause.ts';

const toWarning = (name: string, cause: string, target: string | null = null): ServiceWarning => ({
  code: 'NO_NODE_FITS',
  message: `${name}: ${cause}`,
  target,
  service: { serviceId: target, name },
  cause,
});

it('merges only the same cause, and keeps the message of a single service', () => {
  expect(
    combineByCause([toWarning('a', 'no ssd'), toWarning('b', 'no gpu'), toWarning('c', 'no ssd')]),
  ).toMatchObject([
    { message: 'for each of 2 services, no ssd. Services: a, c', subjects: [{ name: 'a' }, { name: 'c' }] },
    { message: 'b: no gpu', subjects: [{ kind: 'SERVICE', name: 'b' }] },
  ]);
});

it('lists every service, however many there are', () => {
  const names = Array.from({ length: 200 }, (_, index) => `s${index}`);
  const [warning, ...others] = combineByCause(names.map((name) => toWarning(name, 'no ssd')));
  expect(others).toEqual([]);
  expect(warning?.subjects?.map(({ name }) => name)).toEqual(names);
  expect(warning?.message).toContain(names.join(', '));
});

it('keeps warnings with a target apart, under one title', () => {
  const title = 'for each of 2 services, no ssd. Services: a, b';
  expect(combineByCause([toWarning('a', 'no ssd', '1'), toWarning('b', 'no ssd', '2')])).toMatchObject([
    { target: '1', message: 'a: no ssd', title },
    { target: '2', message: 'b: no ssd', title },
  ]);
});
