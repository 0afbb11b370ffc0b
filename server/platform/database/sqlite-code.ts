// Names the result codes of SQLite, which node:sqlite reports as numbers. https://www.sqlite.org/rescode.html

/** The primary result codes, in the order of their numbers. */
const names: readonly string[] = (
  'OK ERROR INTERNAL PERM ABORT BUSY LOCKED NOMEM READONLY INTERRUPT IOERR CORRUPT NOTFOUND FULL CANTOPEN ' +
  'PROTOCOL EMPTY SCHEMA TOOBIG CONSTRAINT MISMATCH MISUSE NOLFS AUTH FORMAT RANGE NOTADB'
).split(' ');

/** Returns the extended result code, whose lowest byte is the primary one, or null for other errors. */
export const getExtendedSqliteCode = (error: unknown): number | null =>
  error instanceof Error && 'errcode' in error ? Number(error.errcode) : null;

/** Returns the name of the primary result code, such as `SQLITE_BUSY`, or an empty string for other errors. */
export const getSqliteCode = (error: unknown): string => {
  const code = getExtendedSqliteCode(error);
  return code === null ? '' : `SQLITE_${names[code & 0xff] ?? 'ERROR'}`;
};
