// Recent changes shows the go-aheads of one maintenance as one row.
import { expect, it } from 'vitest';
import { foldGoAheads } from '../../web/src/activity/fold-go-aheads.ts';

const record = (action: string, summary: string, outcome = 'SUCCEEDED') => ({ action, summary, outcome });
const goAhead = (node: string, outcome?: string) =>
  record('proceedMaintenance', `continued ${node}`, outcome);

it('keeps the newest go-ahead of each maintenance, every refused one, and all other changes', () => {
  const records = [
    goAhead('c'),
    goAhead('x', 'REFUSED'),
    goAhead('b'),
    record('scaleService', 'scaled web'),
    goAhead('a'),
    record('rollMaintenance', 'maintained z'),
    goAhead('z'),
  ];
  expect(foldGoAheads(records).map(({ summary }) => summary)).toEqual([
    'continued c, after 2 earlier go-aheads',
    'continued x',
    'scaled web',
    'maintained z',
    'continued z',
  ]);
});
