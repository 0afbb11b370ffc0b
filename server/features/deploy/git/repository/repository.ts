// The types of a git repository, and of the service through which other slices use it.
import type { Requester } from '../../../../audit/actor.ts';
import type { Commit, CommitReader, ParentCommit } from './commit.ts';
import type { FetchErrorKind } from './fetch-error.ts';

/** A repository without its secrets. */
export type Repository = {
  id: string;
  clusterId: string;
  /** Unique in its cluster. */
  name: string;
  /** It never contains a password. */
  url: string;
  /** A branch, or a full ref such as `refs/tags/v1`. Null follows the default branch. */
  branch: string | null;
  intervalSeconds: number;
  createdById: string | null;
  /** Sorted. */
  variableNames: readonly string[];
  /** The commit of the last successful fetch. It is null after a change of URL or branch. */
  head: Commit | null;
  fetchedAt: Date | null;
  /** Null unless the last fetch failed. */
  fetchError: FetchErrorKind | null;
};

/** A change that lets its requester decide what the followers of a repository deploy, or that ends them. */
export type RepositoryChange = { repository: Repository; requester: Requester } & (
  | { kind: 'remove' }
  | { kind: 'update'; fields: readonly ('url' | 'branch' | 'hostKeys' | 'caCertificate' | 'variables')[] }
);

export type Repositories = {
  get(id: string): Repository | null;
  /** Sorted by name. Without a cluster, it lists all repositories. */
  list(clusterId?: string): Repository[];
  /**
   * Fetches the branch now. Calls during a fetch share one more fetch, so the result is never older than the call.
   * @throws Failure FETCH_FAILED
   */
  fetch(id: string): Promise<Commit>;
  /**
   * Opens the commit of the last successful fetch. It fetches only if the cache lacks that commit.
   * @throws Failure FETCH_FAILED
   */
  openHead(id: string): Promise<CommitReader>;
  /**
   * Fetches and opens a branch, a tag, a full ref such as `refs/pull/7/head`, or a commit hash. The head
   * stays as it is.
   * @param knownCommitIds the full hashes that a short one may stand for, in addition to the cached commits.
   * @throws Failure BAD_USER_INPUT, NOT_FOUND for a missing ref, or FETCH_FAILED
   */
  openRef(id: string, ref: string, knownCommitIds?: readonly string[]): Promise<CommitReader>;
  /** Opens the first parent of a fetched commit. It fetches nothing. */
  openParent(id: string, commitId: string): Promise<ParentCommit>;
  /** Returns the decrypted variables. */
  getVariables(id: string): Readonly<Record<string, string>>;
  /**
   * The listener is called after every successful fetch, also of an unchanged commit. A start of the server and
   * an update of the repository, such as of its variables, each cause a fetch.
   * @returns a function that removes the listener.
   */
  onFetched(listener: (repository: Repository, commit: Commit) => void): () => void;
  /** The listener is called after a change of the settings, the head or the failure of any repository. */
  onChange(listener: () => void): void;
  /** The check throws a Failure to refuse a change. It runs again while the change holds the repository's lock. */
  addChangeCheck(check: (change: RepositoryChange) => void | Promise<void>): void;
};

/** Held by updates and the removal. An action that adds a follower must hold it too. */
export const getRepositoryLock = (id: string): string => `repository:${id}`;
