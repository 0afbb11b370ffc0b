// Reveals the unlock key of a swarm.
import type { ReactNode } from 'react';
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
        return { result: revealUnlockKey.unlockKey, operation: revealUnlockKey.operation };
      }}
      renderResult={(unlockKey) => <CopyField text={unlockKey} label="unlock key" />}
      onClose={onClose}
    />
  );
}
