// The messages between `collectInputs` and the parser thread. The thread cannot read from git, so it names the paths
// that it lacks, and is called again with them.
import type { BlockedInputs, HostMount, ReadyInputs } from './inputs.ts';
import type { SourceOptions } from './source-options.ts';

export type CommitEntry =
  | { kind: 'file'; bytes: Uint8Array }
  | { kind: 'folder'; files: readonly string[] }
  | { kind: 'missing' }
  | { kind: 'unsupported'; message: string };

export type CollectRequest = {
  stack: string;
  options: SourceOptions;
  repositoryVariables: ReadonlyMap<string, string>;
  /** The paths that were read so far. */
  entries: ReadonlyMap<string, CommitEntry>;
  listsAllObstacles?: boolean;
};

export type CollectResponse =
  | (Omit<ReadyInputs, 'mountedFiles'> & { hostMounts: HostMount[] })
  | BlockedInputs
  | { status: 'INCOMPLETE'; paths: string[] };

/**
 * Runs in a parser thread.
 * @param size the number of bytes in the request.
 * @throws Failure RATE_LIMITED or INTERRUPTED, or BAD_USER_INPUT if the thread exceeds its limits.
 */
export type CollectSource = (request: CollectRequest, size: number) => Promise<CollectResponse>;
