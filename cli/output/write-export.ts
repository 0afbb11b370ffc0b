// Writes an exported stack into a folder.
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { usageError } from '../cli-error.ts';
import type { ExportStackQuery } from '../generated/documents.ts';

/**
 * Returns the paths of the files, which only the user can read, because they can contain passwords.
 * @throws CliError BAD_USAGE if one of them exists or cannot be written
 */
export const writeExport = (
  folder: string,
  { content, attachments }: NonNullable<ExportStackQuery['exportStack']>,
): string[] => {
  const foreign = attachments.find(({ path }) => !/^configs\/\w[\w.-]*$/.test(path));
  if (foreign) throw usageError(`The server sent a file with the invalid path ${foreign.path}.`);
  const files = [
    { path: join(folder, 'stack.yml'), bytes: Buffer.from(content) },
    ...attachments.map((file) => ({
      path: join(folder, file.path),
      bytes: Buffer.from(file.content, 'base64'),
    })),
  ];
  const existing = files.find(({ path }) => existsSync(path));
  if (existing) throw usageError(`${existing.path} already exists.`, 'Remove it, or choose another folder');
  for (const { path, bytes } of files)
    try {
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, bytes, { mode: 0o600, flag: 'wx' });
    } catch (error) {
      throw usageError(`Cannot write ${path}: ${(error as NodeJS.ErrnoException).code}.`);
    }
  return files.map(({ path }) => path);
};
