// Decides whether a commit is about a stack. The subject and author of any other commit belong to other teams.
import type { Commit, CommitReader, ParentCommit } from '../repository/commit.ts';
import { hasSameFiles } from './collect-inputs.ts';
import type { Fingerprint } from './inputs.ts';

export const withoutMessage = <Value extends Pick<Commit, 'subject' | 'author'>>(commit: Value): Value => ({
  ...commit,
  subject: '',
  author: '',
});

/**
 * False if that is not known.
 * @param fingerprint of the stack's inputs at the commit.
 */
export const isChangedByCommit = async (fingerprint: Fingerprint, parent: ParentCommit): Promise<boolean> => {
  if (parent === 'UNKNOWN') return false;
  if (parent === 'NONE') return fingerprint.objectIds.some(([, id]) => id !== null);
  return !(await hasSameFiles(fingerprint, parent));
};

/** Opens the parent on the first call only. */
export const createParentOpener = (
  openParent: (commitId: string) => Promise<ParentCommit>,
  { commit }: CommitReader,
): (() => Promise<ParentCommit>) => {
  let parent: Promise<ParentCommit> | undefined;
  return () => {
    parent ??= openParent(commit.id);
    return parent;
  };
};
