// Reveals the unlock key of a swarm.
import type { ReactNode } from 'react';
import { capitalize } from '../../../shared/wording.ts';
import { RevealUnlockKeyDocument } from '../../generated/documents.ts';
import { OneTimeResultDialog } from '../actions/one-time-result-dialog.tsx';
import { useRequest } from '../live/live.tsx';
import { CopyField } from '../ui/copy-field.tsx';

export default function UnlockKeyDialog({
  cluster,
  onClose,
}: {
  cluster: string;
  onClose: () => void;
}): ReactNode {
  const request = useRequest();
  return (
    <OneTimeResultDialog
      title="Unlock key"
      text="Save it outside the swarm. Without it, the swarm is lost when all managers restart."
      submitLabel="Show the key"
      permission="secret:reveal"
      run={async (reason) => {
        const { revealUnlockKey } = await request(RevealUnlockKeyDocument, { input: { cluster, reason } });
        const {
          unlockKey,
          operation: { warnings, failure },
        } = revealUnlockKey;
        return { result: unlockKey === null ? null : { unlockKey, warnings }, failure };
      }}
      renderResult={({ unlockKey, warnings }) => (
        <>
          {warnings.map(({ code, title }) => (
            <div key={code} className="warning">
              {capitalize(title)}.
            </div>
          ))}
          <CopyField text={unlockKey} label="unlock key" />
        </>
      )}
      onClose={onClose}
    />
  );
}
