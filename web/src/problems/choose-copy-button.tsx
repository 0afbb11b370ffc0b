// The one button of a problem about two copies of a service's data.
import type { ReactElement } from 'react';
import { lazyComponent } from '../frame/lazy-component.tsx';
import type { ProblemSummary } from '../frame/situation.tsx';
import { usePermission } from '../session/viewer.tsx';
import { Button } from '../ui/button.tsx';
import { useDialog } from '../ui/dialog.tsx';
import type { CopySteps } from './copy-steps.ts';

const ChooseCopyDialog = lazyComponent(() => import('../local-data/choose-copy-dialog.tsx'));

type Props = { problem: ProblemSummary; steps: CopySteps; variant: 'main' | undefined };

export const ChooseCopyButton = ({ variant, ...props }: Props): ReactElement => {
  const { clusterId: cluster, stack } = props.problem;
  const openDialog = useDialog();
  return (
    <Button
      variant={variant}
      disabledReason={usePermission({ cluster, stack })('service:write')}
      onClick={() => openDialog((close) => <ChooseCopyDialog {...props} onClose={close} />)}
    >
      Choose a copy
    </Button>
  );
};
