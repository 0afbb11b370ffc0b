// Shows a git commit in one line.
import { shortenCommitId } from '../../../shared/git-wording.ts';
import type { CommitFieldsFragment } from '../../generated/documents.ts';

export const CommitSummary = ({ commit: { id, subject, author } }: { commit: CommitFieldsFragment }) => (
  <span className="long">
    <code title={id}>{shortenCommitId(id)}</code> {subject}{' '}
    {author && <span className="quiet">({author})</span>}
  </span>
);
