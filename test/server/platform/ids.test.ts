// Tests the generation of ids.
import { expect, it } from 'vitest';
import { uuidv7 } from '../../../server/platform/ids.ts';

it('creates ids that are unique and sort by creation time', () => {
  const ids = Array.from({ length: 20_000 }, uuidv7);
  expect(
    ids.every((id) => /^[0-9a-f]{8}-[0-9a-f]{4}-7[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/.test(id)),
  ).toBe(true);
  expect(new Set(ids).size).toBe(ids.length);
  expect(ids.toSorted()).toEqual(ids);
});
