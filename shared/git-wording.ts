// Words the commits and syncs of stacks that follow git, for the command line and the console.

export const shortenCommitId = (id: string): string => id.slice(0, 7);

/** A text of 40 digits is a full id of SHA-1, or the start of one of SHA-256. */
export const isShortCommitId = (text: string): boolean => /^[\da-f]{7,63}$/i.test(text);

/** Returns a text such as `1a2b3c4: Add the stacks (ci)`, or only the hash if the subject was left out. */
export const formatCommit = ({
  id,
  subject,
  author,
}: {
  id: string;
  subject: string;
  author: string;
}): string => (subject === '' ? shortenCommitId(id) : `${shortenCommitId(id)}: ${subject} (${author})`);

const issueVerbs: Readonly<Record<string, string>> = {
  RETRYING: 'will be tried again',
  NEEDS_APPROVAL: 'waits for a review',
  NEEDS_INPUT: 'waits for a variable or file',
  NEEDS_OBJECT: 'waits for a network, secret or config',
  CANNOT_RUN: 'is waiting',
};

/** Returns a phrase such as `commit 1a2b3c4 waits for a review`. */
export const describeSyncIssue = (issue: {
  kind: string;
  isRolledBack: boolean;
  commit: { id: string };
}): string =>
  `commit ${shortenCommitId(issue.commit.id)} ${issueVerbs[issue.kind] ?? `failed${issue.isRolledBack ? ' and was rolled back' : ''}`}`;
