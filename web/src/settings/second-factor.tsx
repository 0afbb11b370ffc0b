// The button that adds or removes the viewer's own second factor.
import { Suspense } from 'react';
import { OwnSecondFactorDocument } from '../../generated/documents.ts';
import { lazyComponent } from '../frame/lazy-component.tsx';
import { useLiveQuery } from '../live/live.tsx';
import { Button } from '../ui/button.tsx';
import { useDialog } from '../ui/dialog.tsx';

const SecondFactorDialog = lazyComponent(() => import('./second-factor-dialog.tsx'));

export const SecondFactorButton = () => {
  const openDialog = useDialog();
  const { data, reload } = useLiveQuery(OwnSecondFactorDocument, {}, { topics: [] });
  if (!data) return null;
  const { hasSecondFactor } = data.viewer;
  const renderDialog = (close: () => void) => (
    <Suspense>
      <SecondFactorDialog hasSecondFactor={hasSecondFactor} onChanged={reload} onClose={close} />
    </Suspense>
  );
  return (
    <Button onClick={() => openDialog(renderDialog)}>
      {hasSecondFactor ? 'Remove your second factor' : 'Add a second factor'}
    </Button>
  );
};
