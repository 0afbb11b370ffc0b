// Offers an account to an owner who signed in with a key or a link, while no owner has one.
import { Suspense, useState } from 'react';
import { OwnerAccountsDocument } from '../../generated/documents.ts';
import { lazyComponent } from '../frame/lazy-component.tsx';
import { useLiveQuery } from '../live/live.tsx';
import { Button } from '../ui/button.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { Banner } from '../ui/notice.tsx';
import { useViewer } from './viewer.tsx';

const OwnerAccountDialog = lazyComponent(() => import('./owner-account-dialog.tsx'));

const dismissedKey = 'skep-owner-account-dismissed';

export const OwnerAccountBanner = () => {
  const { isOwner, kind } = useViewer();
  const openDialog = useDialog();
  const [isDismissed, setDismissed] = useState(() => localStorage.getItem(dismissedKey) !== null);
  const isOffered = isOwner && kind === 'API_KEY' && !isDismissed;
  const { data } = useLiveQuery(OwnerAccountsDocument, {}, { topics: [], pause: !isOffered });
  if (!isOffered || !data || data.accounts.some((account) => account.isOwner)) return null;
  const dismiss = (): void => {
    localStorage.setItem(dismissedKey, 'true');
    setDismissed(true);
  };
  const renderDialog = (close: () => void) => (
    <Suspense>
      <OwnerAccountDialog onClose={close} />
    </Suspense>
  );
  return (
    <Banner
      title="This server has no owner account yet"
      actions={
        <>
          <Button onClick={dismiss}>Not now</Button>
          <Button onClick={() => openDialog(renderDialog)}>Set up your account</Button>
        </>
      }
    >
      With an account, you sign in with a password instead of a link or a key.
    </Banner>
  );
};
