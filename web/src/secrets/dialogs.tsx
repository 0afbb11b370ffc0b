// Creating a secret or config, and replacing its value.
import { useState } from 'react';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { useRequest } from '../live/live.tsx';
import { Check, Field, TextField } from '../ui/field.tsx';
import { RowsField } from '../ui/rows-field.tsx';
import { bytes } from '../ui/words.ts';
import { createAny, type Kind, kinds, replaceAny, type SecretOrConfig } from './kinds.ts';
import { type Given, sizeOf } from './value-action.ts';

const nothing: Given = { value: '', edits: 0 };

const ValueField = ({
  label,
  kind,
  given,
  onChange,
}: {
  label: string;
  kind: Kind;
  given: Given;
  onChange: (given: Given) => void;
}) => {
  const [isShown, setShown] = useState(kind === 'config');
  const size = sizeOf(given.value);
  const most = kinds[kind].mostBytes;
  return (
    <>
      <Field
        label={label}
        hint={`Skep does not show it again. Line breaks are part of it. ${bytes(size)}`}
        error={size > most ? `Too large: at most ${bytes(most)}` : null}
      >
        <textarea
          className={isShown ? 'mono' : 'mono masked'}
          rows={4}
          autoComplete="off"
          spellCheck={false}
          value={given.value}
          onChange={({ currentTarget: { value } }) => onChange({ value, edits: given.edits + 1 })}
          required
        />
      </Field>
      <Check label="Show what I type" isOn={isShown} onChange={setShown} />
    </>
  );
};

const fits = (kind: Kind, { value }: Given): boolean => {
  const size = sizeOf(value);
  return size > 0 && size <= kinds[kind].mostBytes;
};

type Label = { id: number; key: string; value: string };

export const CreateDialog = ({
  kind,
  cluster,
  onClose,
}: {
  kind: Kind;
  cluster: string;
  onClose: () => void;
}) => {
  const [name, setName] = useState('');
  const [labels, setLabels] = useState<Label[]>([]);
  const [given, setGiven] = useState(nothing);
  const input = {
    cluster,
    name: name.trim(),
    labels: labels.flatMap(({ key, value }) => (key.trim() === '' ? [] : [{ key: key.trim(), value }])),
  };
  const action = createAny(useRequest(), kind, input, given, () => setGiven(nothing));
  return (
    <ActionDialog action={action} isComplete={input.name !== '' && fits(kind, given)} onClose={onClose}>
      <TextField
        label="Name"
        value={name}
        onChange={setName}
        maxLength={64}
        spellCheck={false}
        required
        data-focus
      />
      <ValueField label="Value" kind={kind} given={given} onChange={setGiven} />
      <details className="past">
        <summary>Labels</summary>
        <RowsField
          label="Labels, which are not secret"
          one="label"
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

export const ReplaceDialog = ({
  kind,
  of,
  onClose,
}: {
  kind: Kind;
  of: SecretOrConfig;
  onClose: () => void;
}) => {
  const [name, setName] = useState('');
  /** In the order that they are updated in; none: all. */
  const [services, setServices] = useState<readonly string[]>([]);
  const [removeOld, setRemoveOld] = useState(false);
  const [given, setGiven] = useState(nothing);
  const rotation = {
    name: name.trim() || null,
    services: services.length > 0 ? [...services] : null,
    removeOld,
  };
  const action = replaceAny(useRequest(), kind, of, rotation, given, () => setGiven(nothing));
  return (
    <ActionDialog action={action} isComplete={fits(kind, given)} onClose={onClose}>
      <ValueField label="New value" kind={kind} given={given} onChange={setGiven} />
      <Check
        label="Remove the old version afterwards"
        text="Services can then no longer roll back to it."
        isOn={removeOld}
        onChange={setRemoveOld}
      />
      <details className="past">
        <summary>More options</summary>
        <div className="group">
          <TextField
            label="Name of the new version"
            placeholder={`${of.name}-v2`}
            value={name}
            onChange={setName}
            maxLength={64}
            spellCheck={false}
          />
          {of.services.length > 1 && (
            <fieldset className="group">
              <legend>Only these services</legend>
              {of.services.map(({ id, name: service }) => (
                <Check
                  key={id}
                  label={service}
                  isOn={services.includes(id)}
                  onChange={(isOn) =>
                    setServices(isOn ? [...services, id] : services.filter((each) => each !== id))
                  }
                />
              ))}
            </fieldset>
          )}
        </div>
      </details>
    </ActionDialog>
  );
};
