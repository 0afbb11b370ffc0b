// Shows what a change of a repository does to its stacks, and asks before it is saved.
import { type ReactNode, useState } from 'react';
import { findConsent } from '../actions/consents.ts';
import { FindingList } from '../actions/finding-list.tsx';
import { listFindings } from '../actions/group-findings.ts';
import type { LiveOperation } from '../live/store.ts';
import { Checkbox } from '../ui/field.tsx';

type Review = { draft: object; dryRun: LiveOperation; isAccepted: boolean };

type UpdateReview = {
  /** Resolves to whether the draft may be saved. If it affects stacks, that needs the checkbox in `view`. */
  confirm: (sendDryRun: () => Promise<{ operation: LiveOperation }>) => Promise<boolean>;
  incompleteReason: string | undefined;
  view: ReactNode;
};

/** A dry run fetches the branch, so it is sent on submit and not after each keystroke. Another draft needs a new one. */
export const useUpdateReview = (draft: object): UpdateReview => {
  const [latest, setLatest] = useState<Review | null>(null);
  const review = latest?.draft === draft ? latest : null;
  const consent = review && findConsent(review.dryRun);
  return {
    confirm: async (sendDryRun) => {
      if (review) return review.isAccepted;
      const { operation: dryRun } = await sendDryRun();
      if (findConsent(dryRun) === null) return true;
      setLatest({ draft, dryRun, isAccepted: false });
      return false;
    },
    incompleteReason: consent && !review.isAccepted ? consent.missing : undefined,
    view: consent && (
      <>
        <FindingList findings={listFindings(review.dryRun)} clusterId={review.dryRun.cluster?.id} />
        <div className="consent">
          <Checkbox
            label={consent.label}
            text={consent.text}
            isOn={review.isAccepted}
            onChange={(isAccepted) => setLatest({ ...review, isAccepted })}
          />
        </div>
      </>
    ),
  };
};
