// Which volumes Skep offers as a copy that a user has made.
import { expect, it } from 'vitest';
import { findFilledVolumes } from '../../../../../server/swarm/services/data/manual-copy.ts';
import { recordOn } from './inventory/situation.ts';

it('takes a filled volume for a copy only on another node than the data', () => {
  const [restored, copy] = [recordOn('a', { wasFilled: true }), recordOn('b', { wasFilled: true })];
  expect(findFilledVolumes([restored, copy], [restored], 'a')).toEqual([]);
  expect(findFilledVolumes([restored, copy], [restored], 'b')).toEqual([copy]);
});
