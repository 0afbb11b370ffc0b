// The fields of an install command that joins its hosts: cluster, labels, availability, and whether they are ephemeral.
import type { ClusterSummary } from '../frame/situation.tsx';
import { Checkbox, Choice, TextField } from '../ui/field.tsx';
import { SelectField } from '../ui/list-fields.tsx';
import { availabilityChoices, type JoinAvailability, parseLabels } from './join-options.ts';

export type LineJoin = {
  cluster: string;
  labels: string;
  availability: JoinAvailability;
  isEphemeral: boolean;
  ephemeralMinutes: string;
};

export const createLineJoin = (cluster: string): LineJoin => ({
  cluster,
  labels: '',
  availability: 'ACTIVE',
  isEphemeral: false,
  ephemeralMinutes: '10',
});

export const toJoinInput = ({ cluster, labels, availability, isEphemeral, ephemeralMinutes }: LineJoin) => ({
  cluster,
  labels: parseLabels(labels),
  availability,
  ephemeralMinutes: isEphemeral ? Number(ephemeralMinutes) : null,
});

export const LineJoinFields = ({
  clusters,
  value,
  onChange,
}: {
  clusters: readonly ClusterSummary[];
  value: LineJoin;
  onChange: (value: LineJoin) => void;
}) => {
  const change = (patch: Partial<LineJoin>): void => onChange({ ...value, ...patch });
  return (
    <div className="group dependent">
      {clusters.length > 1 && (
        <SelectField
          label="Cluster"
          value={value.cluster}
          choices={clusters.map(({ id, name }) => [id, name])}
          onChange={(cluster) => change({ cluster })}
        />
      )}
      <TextField
        label="Labels"
        hint="Optional, separated by spaces. They are set before the first task starts."
        placeholder="pool=web zone=b"
        value={value.labels}
        onChange={(labels) => change({ labels })}
      />
      <div>
        <Choice
          label="Availability"
          value={value.availability}
          choices={availabilityChoices}
          onChange={(availability) => change({ availability })}
        />
      </div>
      <Checkbox
        label="Ephemeral"
        text="For autoscaling groups and spot machines. Skep removes one that vanishes, without an alarm, unless it has data."
        isOn={value.isEphemeral}
        onChange={(isEphemeral) => change({ isEphemeral })}
      />
      {value.isEphemeral && (
        <TextField
          label="Minutes until removal"
          hint="Counted while the node is down and its agent is silent."
          type="number"
          min={1}
          max={30 * 24 * 60}
          value={value.ephemeralMinutes}
          onChange={(ephemeralMinutes) => change({ ephemeralMinutes })}
          required
        />
      )}
    </div>
  );
};
