// A maintenance has a go-ahead for each node. The overview shows them as one row, so that they leave room for other changes.
import { plural } from '../ui/format.ts';

type ChangeRecord = { action: string; outcome: string | null; summary: string };

/**
 * Keeps the newest go-ahead of each maintenance, and counts the others in its summary. A go-ahead does not name its
 * maintenance, so the record with which a maintenance ended separates its go-aheads from later ones.
 * @param records newest first.
 */
export const foldGoAheads = <Item extends ChangeRecord>(records: readonly Item[]): Item[] => {
  const rows: { record: Item; foldedCount: number }[] = [];
  let newest: (typeof rows)[number] | null = null;
  for (const record of records) {
    const isGoAhead = record.action === 'proceedMaintenance' && record.outcome === 'SUCCEEDED';
    if (isGoAhead && newest) {
      newest.foldedCount++;
      continue;
    }
    const row = { record, foldedCount: 0 };
    rows.push(row);
    if (isGoAhead) newest = row;
    else if (record.action === 'rollMaintenance') newest = null;
  }
  return rows.map(({ record, foldedCount }) =>
    foldedCount === 0
      ? record
      : { ...record, summary: `${record.summary}, after ${plural(foldedCount, 'earlier go-ahead')}` },
  );
};
