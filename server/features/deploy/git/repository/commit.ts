// The types for reading the files of one commit.

export type Commit = {
  /** The full hash. */
  id: string;
  /** The first line of the message. */
  subject: string;
  /** The author's name, as the commit claims it. */
  author: string;
  committedAt: Date;
};

/**
 * Paths are relative to the root of the repository, and may contain `.` and `..`. Symbolic links on a requested
 * path are followed inside the commit; other links are ignored. A reader needs no closing.
 *
 * `readFile` and `getObjectId` throw Failure FILE_UNSUPPORTED, with the path in the message, if the path leaves
 * the repository or enters a submodule. `readFile` also refuses Git LFS pointers and files over
 * {@link maxFileBytes}, and throws Failure FETCH_FAILED, which is retryable, if the cache lost the commit.
 */
export type CommitReader = {
  commit: Commit;
  /**
   * Lists the paths of all files, links and submodules, sorted. Folders are not listed.
   * @param folder limits the list to this folder, which may be a link. The paths then start with it.
   */
  listFiles(folder?: string): Promise<readonly string[]>;
  /** Returns null if the path is missing or a folder. */
  readFile(path: string): Promise<Buffer | null>;
  /** Returns git's id of a file or folder, or null if the path is missing. It reads only links. */
  getObjectId(path: string): Promise<string | null>;
};

/** The first parent of a commit. It is UNKNOWN if no cache has it. */
export type ParentCommit = CommitReader | 'NONE' | 'UNKNOWN';

export const maxFileBytes = 4 * 1_024 * 1_024;
