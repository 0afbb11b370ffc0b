// If several servers share a PostgreSQL, sealed files are also stored in the database, so that each server
// can copy them to its folder.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { PrismaClient } from '../../prisma/generated/client.ts';
import { findSealedFile, toUnsealedName } from './sealed-file.ts';

/** Returns the row for a file that was written but is not sealed yet. */
export const toSharedFileRow = (folder: string, file: string): { file: string; content: string } => ({
  file,
  content: readFileSync(join(folder, toUnsealedName(file)), 'base64'),
});

/** Writes the files that this folder lacks. */
export const fetchSharedFiles = async (
  read: Pick<PrismaClient, 'sealedFile'>,
  folder: string,
): Promise<void> => {
  for (const { file } of await read.sealedFile.findMany({ select: { file: true } })) {
    if (findSealedFile(folder, file) !== null) continue;
    const row = await read.sealedFile.findUnique({ where: { file } });
    if (!existsSync(folder)) mkdirSync(folder, { recursive: true, mode: 0o700 });
    if (row && /^\w[\w.-]*$/.test(file))
      writeFileSync(join(folder, file), Buffer.from(row.content, 'base64'), { mode: 0o600, flush: true });
  }
};
