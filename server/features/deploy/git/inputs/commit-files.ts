// Finds the files that a stack references, in the commit or among its local files, and notes what is wrong with them.
import { hash } from 'node:crypto';
import { posix } from 'node:path';
import { isAbsolute } from '../../../../../stack-file/path.ts';
import { isSopsEncrypted } from '../../../../../stack-file/sops.ts';
import { ignoredFile } from '../../../../../stack-file/stack.ts';
import type { Obstacle } from './inputs.ts';
import type { CollectRequest, CommitEntry } from './request.ts';
import { type LocalFile, normalizeRepositoryPath } from './source-options.ts';

/** Stands for the root of the repository in the paths of attachments. It never becomes the source of a mount. */
const virtualRoot = '/repository';

const localFileHint = 'commit the file, or give it once: add --local-file PATH=FILE to skep stack follow';
const stackFileHint = 'restore the file, or name another with skep stack follow';
const sopsHint =
  'Skep does not decrypt files; give the output of sops --decrypt once: add --local-file PATH=FILE to skep stack follow';

export type CommitFiles = ReturnType<typeof createCommitFiles>;

/** A location is a path in the repository, or one outside that starts with `/` or `..`. */
export const createCommitFiles = ({ options, entries }: CollectRequest) => {
  const baseFolder = posix.dirname(options.paths[0] ?? '.');
  const folder = options.hostFolder ?? posix.join(virtualRoot, baseFolder);
  const unread = new Set<string>();
  const obstacles = new Map<string, Obstacle>();
  const usedLocalFiles = new Map<string, LocalFile>();

  /** An absolute path is in the repository only if it starts with the folder, as `$PWD/file` does. */
  const locateFile = (written: string): string => {
    const relative = written.startsWith(`${folder}/`) ? written.slice(folder.length + 1) : written;
    return isAbsolute(relative) ? relative : posix.join(baseFolder, relative).replace(/\/$/, '');
  };

  /** Returns null if the path has not been read yet. */
  const getEntry = (location: string): CommitEntry | null => {
    if (isOutside(location)) return { kind: 'missing' };
    if (!entries.has(location)) unread.add(location);
    return entries.get(location) ?? null;
  };

  const refuse = (location: string, obstacle: Obstacle): null => {
    obstacles.set(location, obstacle);
    return null;
  };

  /** A local file is the decrypted form of one version of a committed file. A later version must not go unnoticed. */
  const withEncryptedHash = (location: string, local: LocalFile): LocalFile => {
    const entry = getEntry(location);
    if (entry?.kind !== 'file' || !isSopsEncrypted(entry.bytes)) return local;
    const encryptedHash = hash('sha256', entry.bytes);
    if (local.kind === undefined) return { ...local, encryptedHash };
    const message = `${location} is encrypted with SOPS, and has changed since its local file was given`;
    if (local.encryptedHash !== encryptedHash)
      refuse(location, { status: 'ENCRYPTED_FILE', message, hint: sopsHint });
    return local;
  };

  const findLocalFile = (location: string): LocalFile | undefined => {
    const found =
      options.localFiles.find(({ path }) => locateFile(path) === location) ??
      options.localFiles.find(({ path }) => normalizeRepositoryPath(path) === location);
    if (found && !usedLocalFiles.has(location))
      usedLocalFiles.set(location, withEncryptedHash(location, found));
    return found;
  };

  const refuseEncrypted = (location: string, bytes: Uint8Array): Uint8Array | null =>
    isSopsEncrypted(bytes)
      ? refuse(location, {
          status: 'ENCRYPTED_FILE',
          message: `${location} is encrypted with SOPS`,
          hint: sopsHint,
        })
      : bytes;

  /** Returns null if the file has not been read yet, or has an obstacle. */
  const readCommitted = (location: string, { isStackFile = false } = {}): Uint8Array | null => {
    const remedy = isStackFile ? { hint: stackFileHint, isStackFile } : { hint: localFileHint };
    const entry = getEntry(location);
    if (entry === null) return null;
    if (entry.kind === 'file') return refuseEncrypted(location, entry.bytes);
    if (entry.kind === 'unsupported')
      return refuse(location, { status: 'UNSUPPORTED_FILE', message: entry.message, ...remedy });
    const reason = isOutside(location) ? 'is outside the repository' : 'is not in the commit';
    const message = `${location} ${entry.kind === 'folder' ? 'is a folder' : reason}`;
    return refuse(location, { status: 'MISSING_FILE', message, ...remedy });
  };

  /**
   * A file with an obstacle reads as a placeholder, so that one pass finds all of them.
   * @throws Error for a local secret whose content is no longer known.
   */
  const readFile = (location: string, isEnvFile = false): Uint8Array => {
    const local = findLocalFile(location);
    if (!local) return readCommitted(location) ?? ignoredFile;
    // The names and errors of an env file are shown, which would reveal any other file.
    if (isEnvFile && (local.kind ?? 'ENV_FILE') !== 'ENV_FILE')
      throw new Error('was not given as an env file; give it again with --local-file');
    if (local.content === null) throw new Error('is not stored; give it again with --local-file');
    return refuseEncrypted(location, Buffer.from(local.content, 'base64')) ?? ignoredFile;
  };

  return {
    folder,
    unread,
    obstacles,
    usedLocalFiles,
    locateFile,
    getEntry,
    findLocalFile,
    readCommitted,
    readFile,
  };
};

const isOutside = (location: string): boolean => isAbsolute(location) || /^\.\.(\/|$)/.test(location);
