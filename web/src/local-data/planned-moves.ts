// Reads and describes the moves of volumes that a dry run has planned.
import type { MovePartsFragment } from '../../generated/documents.ts';
import type { LiveOperation } from '../live/store.ts';
import { formatBytes, formatNames, formatTimeSpan } from '../ui/format.ts';

export type PlannedMove = MovePartsFragment;

/** Only the documents of `moveService` and `decommissionNodes` select these fields. */
type WithMoves = LiveOperation & { move?: PlannedMove | null; dataMoves?: readonly PlannedMove[] };

export const listPlannedMoves = ({ move, dataMoves = [] }: WithMoves): readonly PlannedMove[] =>
  move ? [move] : dataMoves;

export const formatDowntime = ({ downtimeSeconds }: PlannedMove): string =>
  `about ${formatTimeSpan(downtimeSeconds * 1_000)}`;

/** Returns text such as `db_data (2.0 GiB) is copied from web-2 to web-3`. */
export const describeCopy = ({ volumes, source, target }: PlannedMove): string => {
  if (volumes.length === 0) return `It moves to ${target.hostname}, and has nothing to copy`;
  const names = volumes.map(({ name, bytes }) => `${name} (${formatBytes(bytes)})`);
  return `${formatNames(names, 'volume', 5)} ${names.length === 1 ? 'is' : 'are'} copied from ${source.hostname} to ${target.hostname}`;
};
