// A form that creates the install command for new hosts: their number and name, whether they join a cluster,
// and what Skep may do on them.
import '../style/form.css';
import { useState } from 'react';
import {
  type AllowPreset,
  allowPresetNames,
  fullAccessNotice,
  restrictedRefusals,
} from '../../../shared/allow-presets.ts';
import { CreateEnrolmentDocument } from '../../generated/documents.ts';
import { type CodedFinding, listFindings } from '../actions/group-findings.ts';
import { useCluster } from '../frame/cluster.ts';
import { useSituation } from '../frame/situation.tsx';
import { useRequest } from '../live/live.tsx';
import { useRequestState } from '../live/use-request-state.ts';
import { usePermission } from '../session/viewer.tsx';
import { Checkbox, FoldedFields, TextField } from '../ui/field.tsx';
import { SelectField } from '../ui/list-fields.tsx';
import { ErrorList } from '../ui/notice.tsx';
import { SubmitRow } from '../ui/submit-row.tsx';
import { createLineJoin, type LineJoin, LineJoinFields, toJoinInput } from './line-join-fields.tsx';

export type InstallCommand = {
  text: string;
  createdAt: string;
  expiresAt: string;
  hosts: number;
  /** The cluster that the line joins its hosts to. */
  clusterId: string | null;
  warnings: readonly CodedFinding[];
};

const dayMinutes = 24 * 60;
/** Only a line that joins its hosts may be valid for longer. */
const maxPlainMinutes = 7 * dayMinutes;
const validities = [
  [15, '15 minutes'],
  [8 * 60, '8 hours'],
  [maxPlainMinutes, '7 days'],
  [30 * dayMinutes, '30 days'],
  [365 * dayMinutes, '1 year'],
] as const;

const presetLabels: Record<AllowPreset, { title: string; text: string }> = {
  full: { title: 'Full', text: `Deploy any service, open shells and update agents. ${fullAccessNotice}` },
  restricted: { title: 'Restricted', text: `Manage the swarm. The hosts refuse ${restrictedRefusals}.` },
  'read-only': { title: 'Read-only', text: 'See nodes, services and logs. The hosts refuse every change.' },
};

export const InstallCommandForm = ({ onCreate }: { onCreate: (line: InstallCommand) => void }) => {
  const request = useRequest();
  const checkPermission = usePermission();
  const clusters = useSituation().clusters.filter(
    ({ state }) => state !== 'DISCOVERED' && state !== 'DISSOLVED',
  );
  const currentId = useCluster()?.id;
  const defaultCluster = clusters.find(({ id }) => id === currentId) ?? clusters[0];
  const [join, setJoin] = useState<LineJoin | null>(null);
  const permissionError = checkPermission('host:enrol') ?? (join && checkPermission('host:join'));
  const [chosenMinutes, setMinutes] = useState(15);
  const maxMinutes = join ? Number.POSITIVE_INFINITY : maxPlainMinutes;
  const minutes = Math.min(chosenMinutes, maxMinutes);
  const [count, setCount] = useState('1');
  const [name, setName] = useState('');
  const [chosenPreset, setPreset] = useState<AllowPreset>('restricted');
  // A read-only host would refuse its join.
  const presets = allowPresetNames.filter((option) => !join || option !== 'read-only');
  const preset = presets.includes(chosenPreset) ? chosenPreset : 'restricted';
  const { errors, setErrors, isBusy, track } = useRequestState();
  const create = (): Promise<void> =>
    track(async () => {
      const { createEnrolment } = await request(CreateEnrolmentDocument, {
        input: {
          hosts: Number(count),
          name: name.trim() || null,
          allow: [preset],
          minutes,
          join: join && toJoinInput(join),
        },
      });
      const { installCommand: text, enrolment, operation } = createEnrolment;
      setErrors(operation.failure ? [operation.failure] : []);
      if (text && enrolment)
        onCreate({
          text,
          ...enrolment,
          hosts: Number(count),
          clusterId: join?.cluster ?? null,
          warnings: listFindings({ guards: [], warnings: operation.warnings }),
        });
    });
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
        hint={
          join?.isEphemeral
            ? 'At a time. A host that is removed frees its place.'
            : 'The same command works on all of them.'
        }
        type="number"
        min={1}
        max={1_000}
        value={count}
        onChange={setCount}
        required
      />
      {defaultCluster && (
        <Checkbox
          label={clusters.length > 1 ? 'Join a cluster' : `Join the cluster ${defaultCluster.name}`}
          text="Each machine becomes a worker by itself. Anyone who has the command can add one, and read the secrets of its tasks."
          isOn={join !== null}
          onChange={(isOn) => setJoin(isOn ? createLineJoin(defaultCluster.id) : null)}
        />
      )}
      {join && <LineJoinFields clusters={clusters} value={join} onChange={setJoin} />}
      <SelectField
        label="Valid for"
        value={minutes}
        choices={validities.filter(([value]) => value <= maxMinutes)}
        onChange={setMinutes}
      />
      <fieldset>
        <legend>Access</legend>
        <div className="choices">
          {presets.map((option) => (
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
      <p className="small quiet">
        On a host that Skep already knows, the command replaces its current access.
      </p>
      <FoldedFields summary="More options">
        <TextField
          label="Name"
          hint="Optional. Several machines get a number after it. Without a name, Skep takes the hostname."
          value={name}
          onChange={setName}
          maxLength={100}
        />
      </FoldedFields>
      <ErrorList errors={errors} />
      <SubmitRow type="submit" variant="main" disabledReason={permissionError} isBusy={isBusy}>
        Create install command
      </SubmitRow>
    </form>
  );
};
