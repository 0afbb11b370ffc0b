// Files that the installer writes. Their first line has a checksum of the rest, which reveals a later edit.
import { hash } from 'node:crypto';
import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { syncPath } from '../../shared/sync-path.ts';

export type FileChange = {
  path: string;
  kind: 'create' | 'update' | 'unchanged' | 'keep';
  /** What the file contains afterwards. */
  text: string;
  mode: number;
};

/** The SHA-256 of the units that the releases up to 0.6.0 shipped, and that users copied by hand. */
const releasedUnitHashes = [
  '455f479cf85e0607447fdb032870eb98c8ade03c79b4f7a97e2443a23a620465',
  'c090b470a79af9d05449977a94e123506a7326526e32bbaa9222e5a8f6eb3b6f',
  '2f8f4b2135946dd80bb58b6abd5d36a522399f40de007fa263ece1af1ccd3ff2',
  '1bcc9bdfa66315101321b59a2b7516c5c9225387f143d2c0b150b4f655538dd5',
];

const addHeader = (body: string): string =>
  `# Written by skep-server install, which keeps this file once you edit it. sha256:${hash('sha256', body)}\n${body}`;

const isEdited = (text: string): boolean =>
  text !== addHeader(text.slice(text.indexOf('\n') + 1)) &&
  !releasedUnitHashes.includes(hash('sha256', text));

/** @param current null if the file does not exist. */
export const planFile = (path: string, current: string | null, body: string, mode: number): FileChange => {
  const text = addHeader(body);
  if (current === null) return { path, kind: 'create', text, mode };
  if (isEdited(current)) return { path, kind: 'keep', text: current, mode };
  return { path, kind: current === text ? 'unchanged' : 'update', text, mode };
};

export const needsWrite = ({ kind }: FileChange): boolean => kind === 'create' || kind === 'update';

/** Returns null if the file does not exist. */
export const readOptionalFile = (path: string): string | null => {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null;
    throw error;
  }
};

/** The write is atomic, because a partial file would count as edited. */
export const writeManagedFile = ({ path, text, mode }: FileChange): void => {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(`${path}.part`, text, { mode, flush: true });
  renameSync(`${path}.part`, path);
  syncPath(dirname(path));
};
