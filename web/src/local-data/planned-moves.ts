// Reads and describes the moves of volumes that a dry run has planned.
import type { MovePartsFragment } from '../../generated/documents.ts';
import type { LiveOperation } from '../live/store.ts';
import { formatBytes, formatNamesOrCount, formatTimeSpan } from '../ui/format.ts';

export type PlannedMove = MovePartsFragment;

/** Only the documents of `moveService` and `decommissionNodes` select these fields. */
type WithMoves = LiveOperation & { move?: PlannedMove | null; dataMoves?: readonly PlannedMove[] };

export const listPlannedMoves = ({ move, dataMoves = [] }: WithMoves): readonly PlannedMove[] =>
  move ? [move] : dataMoves;

export const formatDowntime = ({ downtimeSeconds }: PlannedMove): string =>
  `about ${formatTimeSpan(downtimeSeconds * 1_000)}`;

/** Returns text such as `Moves to web-3 with db_data (2.0 GiB)`. */
export const describeCopy = ({ volumes, target }: PlannedMove): string => {
  if (volumes.length === 0) return `Moves to ${target.hostname}, and has nothing to copy`;
  const names = volumes.map(({ name, bytes }) => `${name} (${formatBytes(bytes)})`);
  return `Moves to ${target.hostname} with ${formatNamesOrCount(names, 'volume', 5)}`;
};
