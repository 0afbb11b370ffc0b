// The dialog that creates a service.
import { useState } from 'react';
import { CreateServiceDocument, type CreateServiceInput } from '../../generated/documents.ts';
import { createAction } from '../actions/action.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { useRequest } from '../live/live.tsx';
import { Choice, TextField } from '../ui/field.tsx';
import { ChangePreview } from './change-preview.tsx';
import { diffDrafts, emptyDraft, type ServiceDraft } from './draft.ts';
import { OptionFields } from './option-fields.tsx';
import { useNetworkNames } from './use-network-names.ts';

type Mode = 'REPLICATED' | 'GLOBAL';

export const CreateServiceDialog = ({ cluster, onClose }: { cluster: string; onClose: () => void }) => {
  const { names } = useNetworkNames(cluster);
  const [name, setName] = useState('');
  const [mode, setMode] = useState<Mode>('REPLICATED');
  const [draft, setDraft] = useState<ServiceDraft>({ ...emptyDraft, texts: { replicas: '1' } });
  const hidden = mode === 'GLOBAL' ? ['replicas'] : [];
  const texts = Object.fromEntries(Object.entries(draft.texts).filter(([path]) => !hidden.includes(path)));
  const { input, changes, errors } = diffDrafts(emptyDraft, { ...draft, texts });
  const action = createAction(
    useRequest(),
    CreateServiceDocument,
    { ...input, cluster, name: name.trim(), mode } as CreateServiceInput,
    {
      title: 'Create service',
      subject: name.trim(),
      meaning: 'What you leave empty stays at Docker’s default.',
    },
  );
  const incompleteReason =
    (name.trim() === '' && 'Enter a name.') ||
    (!draft.texts.image?.trim() && 'Enter an image.') ||
    (Object.keys(errors).length > 0 && 'Correct the fields that show an error.');
  return (
    <ActionDialog
      action={action}
      aside={<ChangePreview title="What you set" changes={changes} />}
      incompleteReason={incompleteReason}
      onClose={onClose}
    >
      <TextField label="Name" value={name} onChange={setName} spellCheck={false} required />
      <Choice
        label="Where it runs"
        value={mode}
        onChange={setMode}
        choices={[
          ['REPLICATED', 'Replicated'],
          ['GLOBAL', 'Global (one task per node)'],
        ]}
      />
      <OptionFields draft={draft} errors={errors} hidden={hidden} networks={names} onChange={setDraft} />
    </ActionDialog>
  );
};
