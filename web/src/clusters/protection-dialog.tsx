// The dialog that turns a cluster's protection on or off. It never selects the level DATA, but can raise it.
import { type ReactElement, useState } from 'react';
import { type ProtectionLevel, UpdateClusterDocument } from '../../generated/documents.ts';
import { createAction } from '../actions/action.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import type { ClusterSummary } from '../frame/situation.tsx';
import { useRequest } from '../live/live.tsx';
import { wholeCluster } from '../session/grants.ts';
import { Choice } from '../ui/field.tsx';
import { fullProtectionText } from './protection-field.tsx';

export const protectionLabels: Readonly<Record<ProtectionLevel, string>> = {
  NONE: 'Off',
  DATA: 'Data only, without automatic pins',
  FULL: 'On',
};

type Props = { cluster: ClusterSummary; onClose: () => void };

export const ProtectionDialog = ({ cluster: { id, name, protection }, onClose }: Props): ReactElement => {
  const [level, setLevel] = useState<'FULL' | 'NONE'>(protection === 'FULL' ? 'NONE' : 'FULL');
  const action = createAction(
    useRequest(),
    UpdateClusterDocument,
    { cluster: id, protection: level },
    {
      subject: `for ${name}`,
      places: [wholeCluster(id)],
      ...(level === 'FULL'
        ? {
            title: protection === 'DATA' ? 'Turn on full protection' : 'Turn on protection',
            meaning: `${fullProtectionText} Skep skips a service that a pin is likely to restart.`,
          }
        : {
            title: 'Turn off protection',
            meaning:
              'A change that loses data or stops a service then only gets a warning. Existing pins stay, but Skep adds no new ones.',
            isRisky: true,
          }),
    },
  );
  return (
    <ActionDialog action={action} onClose={onClose}>
      {protection === 'DATA' && (
        <>
          <p>{name} protects only data: Skep adds no pins, and allows changes that stop a service.</p>
          <Choice
            label="Protection"
            value={level}
            choices={[
              ['FULL', 'Full protection'],
              ['NONE', 'Off'],
            ]}
            onChange={setLevel}
          />
        </>
      )}
    </ActionDialog>
  );
};
