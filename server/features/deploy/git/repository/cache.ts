// A bare, shallow copy of a repository with a size limit. It is discarded whenever it is damaged or too large.

import { existsSync } from 'node:fs';
import { mkdir, readdir, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { Clock } from '../../../../../shared/clock.ts';
import { shortenCommitId } from '../../../../../shared/git-wording.ts';
import { createConcurrencyLimit } from '../../../../platform/concurrency-limit.ts';
import { createBlobReader } from './blob-reader.ts';
import type { CommitReader, ParentCommit } from './commit.ts';
import { createCommitReader } from './commit-reader.ts';
import { FetchError } from './fetch-error.ts';
import { readCommit, readParentId, readTree, runLocalGit } from './read-commit.ts';
import type { Connection, Remote } from './remote.ts';
import { isCommitId } from './url.ts';

export type Cache = ReturnType<typeof createCache>;

const localRef = 'refs/skep/fetched';
/** Each fetched commit adds a pack with two or three files. Starting again is simpler than repacking. */
const maxPackFiles = 600;
const sizeCheckIntervalMs = 100;

const measurePacks = async (gitDir: string): Promise<{ bytes: number; fileCount: number }> => {
  const folder = join(gitDir, 'objects/pack');
  const names = await readdir(folder).catch(() => []);
  const files = await Promise.all(names.map((name) => stat(join(folder, name)).catch(() => null)));
  return { bytes: files.reduce((sum, file) => sum + (file?.size ?? 0), 0), fileCount: names.length };
};

export const createCache = ({
  gitDir,
  remote,
  maxMib,
  clock,
}: {
  gitDir: string;
  remote: Remote;
  maxMib: number;
  clock: Clock;
}) => {
  const serialize = createConcurrencyLimit(1);
  const blobs = createBlobReader(gitDir, clock);
  let latest: CommitReader | null = null;
  let isDamaged = false;
  /** Counts the discards. A reader from before one may miss objects although the cache is intact. */
  let generation = 0;

  const exists = (): boolean => existsSync(join(gitDir, 'objects/pack'));
  const discard = async (): Promise<void> => {
    blobs.reset();
    generation += 1;
    latest = null;
    isDamaged = false;
    await rm(gitDir, { recursive: true, force: true, maxRetries: 3 });
  };

  const createReader = async (revision: string, signal: AbortSignal): Promise<CommitReader> => {
    const { commit, treeId } = await readCommit(gitDir, revision, signal);
    if (latest?.commit.id === commit.id) return latest;
    const openedGeneration = generation;
    return createCommitReader(commit, await readTree(gitDir, treeId, signal), async (id) => {
      const content = await blobs.read(id);
      if (content) return content;
      if (generation === openedGeneration) isDamaged = true;
      throw new FetchError('OTHER', `the cache no longer has commit ${shortenCommitId(commit.id)}`);
    });
  };

  const openCommit = async (revision: string, signal: AbortSignal): Promise<CommitReader> => {
    latest = await createReader(revision, signal);
    return latest;
  };

  const download = async (
    connection: Connection,
    ref: string,
    signal: AbortSignal,
  ): Promise<CommitReader> => {
    if (!exists()) {
      const format = await remote.readObjectFormat(connection, ref, signal);
      await mkdir(gitDir, { recursive: true, mode: 0o700 });
      // Git before 2.27 ignores the variable, but would refuse the option --object-format.
      await runLocalGit(gitDir, ['init', '--quiet', '--bare', '--template='], signal, {
        GIT_DEFAULT_HASH: format,
      });
    }
    const limited = new AbortController();
    const abort = (): void => limited.abort(signal.reason);
    const checkSize = async (): Promise<void> => {
      if ((await measurePacks(gitDir)).bytes > maxMib * 1_048_576)
        limited.abort(new FetchError('TOO_LARGE', `the commit is larger than ${maxMib} MiB`));
    };
    signal.throwIfAborted();
    signal.addEventListener('abort', abort, { once: true });
    const stopChecking = clock.every(clock.workTimeoutMs(sizeCheckIntervalMs), () => void checkSize());
    try {
      await remote.fetch(connection, { gitDir, ref, localRef }, limited.signal);
    } finally {
      stopChecking();
      signal.removeEventListener('abort', abort);
    }
    await checkSize();
    limited.signal.throwIfAborted();
    return openCommit(localRef, signal);
  };

  const fetch = async (connection: Connection, ref: string, signal: AbortSignal): Promise<CommitReader> => {
    const { fileCount } = await measurePacks(gitDir);
    // Git would take a commit id of the other object format for the name of a missing branch.
    const hasOtherFormat = isCommitId(ref) && latest !== null && latest.commit.id.length !== ref.length;
    const isReused = !isDamaged && !hasOtherFormat && fileCount > 0 && fileCount <= maxPackFiles;
    if (!isReused) await discard();
    try {
      return await download(connection, ref, signal);
    } catch (error) {
      // Older commits, a leftover lock, a damaged file or another object format can cause these two.
      if (!(error instanceof FetchError) || (error.kind !== 'TOO_LARGE' && error.kind !== 'OTHER'))
        throw error;
      await discard();
      if (isReused) return fetch(connection, ref, signal);
      throw error;
    }
  };

  return {
    /** @throws FetchError, or the reason of the signal. */
    fetch: (connection: Connection, ref: string, signal: AbortSignal): Promise<CommitReader> =>
      serialize(() => fetch(connection, ref, signal)),
    /** Returns null if the cache lacks the commit. It does not wait for a running fetch. */
    open: async (commitId: string, signal: AbortSignal): Promise<CommitReader | null> => {
      if (isDamaged || !exists()) return null;
      return latest?.commit.id === commitId ? latest : openCommit(commitId, signal).catch(() => null);
    },
    /** The parent is cached only if it was fetched itself. */
    openParent: async (commitId: string, signal: AbortSignal): Promise<ParentCommit> => {
      if (isDamaged || !exists()) return 'UNKNOWN';
      return readParentId(gitDir, commitId, signal)
        .then<ParentCommit>((parentId) => (parentId === null ? 'NONE' : createReader(parentId, signal)))
        .catch(() => 'UNKNOWN' as const);
    },
    /** Returns the full hash of a cached commit, or null if the prefix is unknown or ambiguous. */
    expandCommitId: async (prefix: string, signal: AbortSignal): Promise<string | null> =>
      exists() ? ((await readCommit(gitDir, prefix, signal).catch(() => null))?.commit.id ?? null) : null,
    /** Waits for running fetches, which the caller must have aborted. */
    close: (): Promise<void> => serialize(async () => blobs.reset()),
    remove: (): Promise<void> => serialize(discard),
  };
};
