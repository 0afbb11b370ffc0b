// Dialogs that create a secret or config and rotate its value.

import { useState } from 'react';
import { isSopsEncrypted, sopsWarning } from '../../../stack-file/sops.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { useRequest } from '../live/live.tsx';
import { Checkbox, Field, FoldedFields, TextField } from '../ui/field.tsx';
import { formatBytes, formatNamesOrCount } from '../ui/format.ts';
import { CheckboxList } from '../ui/list-fields.tsx';
import { RowsField } from '../ui/rows-field.tsx';
import {
  createSecretOrConfigAction,
  kindSettings,
  rotateSecretOrConfigAction,
  type SecretOrConfig,
  type SecretOrConfigKind,
} from './kinds.ts';
import { restoreLineBreaks } from './line-breaks.ts';
import { getByteLength, type ValueDraft } from './value-action.ts';

const emptyValue: ValueDraft = { value: '', edits: 0 };

const ValueField = ({
  label,
  kind,
  draft,
  size = getByteLength(draft.value),
  onChange,
}: {
  label: string;
  kind: SecretOrConfigKind;
  draft: ValueDraft;
  /** The number of bytes that are sent. */
  size?: number;
  onChange: (draft: ValueDraft) => void;
}) => {
  const [isRevealed, setRevealed] = useState(kind === 'config');
  const maxBytes = kindSettings[kind].maxBytes;
  return (
    <>
      <Field
        label={label}
        hint={`${kind === 'secret' ? 'Skep does not show it again. ' : ''}Line breaks are part of it. ${formatBytes(size)}`}
        error={size > maxBytes ? `Too large: at most ${formatBytes(maxBytes)}` : null}
      >
        <textarea
          className={isRevealed ? 'mono' : 'mono masked'}
          rows={kind === 'config' ? 12 : 4}
          wrap={kind === 'config' ? 'off' : undefined}
          autoComplete="off"
          spellCheck={false}
          value={draft.value}
          onChange={({ currentTarget: { value } }) => onChange({ value, edits: draft.edits + 1 })}
          required
        />
      </Field>
      {isSopsEncrypted(draft.value) && (
        <div className="warning" role="status">
          This value {sopsWarning}.
        </div>
      )}
      {kind === 'secret' && <Checkbox label="Show what I type" isOn={isRevealed} onChange={setRevealed} />}
    </>
  );
};

const findSizeError = (kind: SecretOrConfigKind, { value }: ValueDraft): string | null => {
  const size = getByteLength(value);
  const { maxBytes } = kindSettings[kind];
  if (size === 0) return 'Enter a value.';
  return size > maxBytes ? `Shorten the value to ${formatBytes(maxBytes)}.` : null;
};

type LabelRow = { id: number; key: string; value: string };

export const CreateSecretOrConfigDialog = ({
  kind,
  cluster,
  onClose,
}: {
  kind: SecretOrConfigKind;
  cluster: string;
  onClose: () => void;
}) => {
  const [name, setName] = useState('');
  const [labels, setLabels] = useState<LabelRow[]>([]);
  const [draft, setDraft] = useState(emptyValue);
  const input = {
    cluster,
    name: name.trim(),
    labels: labels.flatMap(({ key, value }) => (key.trim() === '' ? [] : [{ key: key.trim(), value }])),
  };
  const action = createSecretOrConfigAction(useRequest(), kind, input, draft, () => setDraft(emptyValue));
  return (
    <ActionDialog
      action={action}
      incompleteReason={input.name === '' ? 'Enter a name.' : findSizeError(kind, draft)}
      onClose={onClose}
    >
      <TextField label="Name" value={name} onChange={setName} maxLength={64} spellCheck={false} required />
      <ValueField label="Value" kind={kind} draft={draft} onChange={setDraft} />
      <details className="past">
        <summary>Labels</summary>
        <RowsField
          label="Labels, which are not secret"
          singular="label"
          rows={labels}
          blank={{ key: '', value: '' }}
          onChange={setLabels}
        >
          {(label, change) => (
            <>
              <input
                aria-label="Label"
                value={label.key}
                onChange={({ currentTarget }) => change({ key: currentTarget.value })}
              />
              <input
                aria-label="Value of the label"
                value={label.value}
                onChange={({ currentTarget }) => change({ value: currentTarget.value })}
              />
            </>
          )}
        </RowsField>
      </details>
    </ActionDialog>
  );
};

export const RotateSecretOrConfigDialog = ({
  kind,
  target,
  currentValue,
  onClose,
}: {
  kind: SecretOrConfigKind;
  target: SecretOrConfig;
  /** The content to start from, if a config is edited. */
  currentValue?: string;
  onClose: () => void;
}) => {
  const [name, setName] = useState('');
  /** The services to update, in order. If empty, all are updated. */
  const [services, setServices] = useState<readonly string[]>([]);
  const [removeOld, setRemoveOld] = useState(false);
  const isEditing = currentValue !== undefined;
  const [draft, setDraft] = useState({ ...emptyValue, value: currentValue ?? '' });
  const value = restoreLineBreaks(currentValue ?? '', draft.value);
  // Naming the services makes the server refuse an edit if somebody else has rotated the config meanwhile.
  const selected = services.length === 0 && isEditing ? target.services.map(({ id }) => id) : [...services];
  const rotation = { name: name.trim() || null, services: selected.length > 0 ? selected : null, removeOld };
  const action = rotateSecretOrConfigAction(useRequest(), kind, target, rotation, { ...draft, value }, () =>
    setDraft(emptyValue),
  );
  const updated = target.services.filter(({ id }) => services.length === 0 || services.includes(id));
  const users = updated.map((service) => service.name);
  return (
    <ActionDialog
      action={isEditing ? { ...action, title: 'Save' } : action}
      incompleteReason={
        value === currentValue ? 'Nothing was changed yet.' : findSizeError(kind, { ...draft, value })
      }
      onClose={onClose}
    >
      <ValueField
        label={isEditing ? 'Content' : 'New value'}
        kind={kind}
        draft={draft}
        size={getByteLength(value)}
        onChange={setDraft}
      />
      <p className={users.length === 0 ? 'warning' : undefined}>
        {users.length === 0
          ? `No service uses ${target.name}, so none gets the new version.`
          : `Restarts the tasks of ${formatNamesOrCount(users, 'service', 10)}.`}
      </p>
      <Checkbox
        label="Remove the old version afterwards"
        text="Services can then no longer roll back to it."
        isOn={removeOld}
        onChange={setRemoveOld}
      />
      <FoldedFields summary="More options">
        <TextField
          label="Name of the new version"
          placeholder={`${target.name}-v2`}
          value={name}
          onChange={setName}
          maxLength={64}
          spellCheck={false}
        />
        {target.services.length > 1 && (
          <fieldset className="group">
            <legend>Only these services</legend>
            <CheckboxList items={target.services} selected={services} onChange={setServices} />
          </fieldset>
        )}
      </FoldedFields>
    </ActionDialog>
  );
};
