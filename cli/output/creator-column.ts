// The column CREATED BY.
import type { Column } from './print.ts';

/** Servers up to 0.5.0 do not report the field. */
type Created = { createdBy?: { name: string } | null };

export const creatorColumn: Column<Created> = ['CREATED BY', ({ createdBy }) => createdBy?.name ?? ''];

/** For a table whose rows end in a status. Scripts match that at the end of a line, so a pipe gets no further column. */
export const withCreatorOnTerminal = <Row>(columns: readonly Column<Row>[]): Column<Row & Created>[] => [
  ...columns,
  ...(process.stdout.isTTY ? [creatorColumn] : []),
];
