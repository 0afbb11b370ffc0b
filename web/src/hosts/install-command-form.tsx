// A form that creates the install line for new hosts: their number, their name, and what Skep may do on
// them.
import { useState } from 'react';
import {
  type AllowPreset,
  allowPresetNames,
  fullAccessNotice,
  restrictedRefusals,
} from '../../../shared/allow-presets.ts';
import { CreateEnrolmentDocument } from '../../generated/documents.ts';
import { useRequest } from '../live/live.tsx';
import { type ApiError, RequestError } from '../live/transport.ts';
import { usePermission } from '../session/viewer.tsx';
import { Button } from '../ui/button.tsx';
import { TextField } from '../ui/field.tsx';
import { ErrorList } from '../ui/notice.tsx';

export type InstallCommand = { text: string; createdAt: string; expiresAt: string; hosts: number };

const presetLabels: Record<AllowPreset, { title: string; text: string }> = {
  full: { title: 'Full', text: `Deploy any service, open shells and update agents. ${fullAccessNotice}` },
  restricted: { title: 'Restricted', text: `Manage the swarm. The hosts refuse ${restrictedRefusals}.` },
  'read-only': { title: 'Read-only', text: 'See nodes, services and logs. The hosts refuse every change.' },
};

export const InstallCommandForm = ({ onCreate }: { onCreate: (line: InstallCommand) => void }) => {
  const request = useRequest();
  const permissionError = usePermission()('host:enrol');
  const [count, setCount] = useState('1');
  const [name, setName] = useState('');
  const [preset, setPreset] = useState<AllowPreset>('full');
  const [errors, setErrors] = useState<readonly ApiError[]>([]);
  const [isBusy, setBusy] = useState(false);
  const create = async (): Promise<void> => {
    setBusy(true);
    try {
      const { createEnrolment } = await request(CreateEnrolmentDocument, {
        input: { hosts: Number(count), name: name.trim() || null, allow: [preset] },
      });
      const { installCommand: text, enrolment, operation } = createEnrolment;
      setErrors(operation.failure ? [operation.failure] : []);
      if (text && enrolment) onCreate({ text, ...enrolment, hosts: Number(count) });
    } catch (error) {
      if (!(error instanceof RequestError)) throw error;
      setErrors(error.errors);
    } finally {
      setBusy(false);
    }
  };
  return (
    <form
      className="group"
      onSubmit={(event) => {
        event.preventDefault();
        if (permissionError === null) void create();
      }}
    >
      <TextField
        label="Number of machines"
        hint="The same line works on all of them."
        type="number"
        min={1}
        max={1_000}
        value={count}
        onChange={setCount}
        required
      />
      <fieldset>
        <legend>Access</legend>
        <div className="choices">
          {allowPresetNames.map((option) => (
            <label key={option}>
              <input
                type="radio"
                name="access"
                checked={option === preset}
                onChange={() => setPreset(option)}
              />
              <b>{presetLabels[option].title}</b>
              <small>{presetLabels[option].text}</small>
            </label>
          ))}
        </div>
      </fieldset>
      <p className="small quiet">On a host that Skep already knows, the line replaces its current access.</p>
      <details className="past">
        <summary>More options</summary>
        <div className="group">
          <TextField
            label="Name"
            hint="Optional. Several machines get a number after it. Without a name, Skep takes the hostname."
            value={name}
            onChange={setName}
            maxLength={100}
          />
        </div>
      </details>
      <ErrorList errors={errors} />
      <div>
        <Button type="submit" variant="main" disabledReason={permissionError} isBusy={isBusy}>
          Create install line
        </Button>
      </div>
    </form>
  );
};
