// The dialog that joins hosts to a swarm, with their role, labels and advertised addresses.
import '../style/form.css';
import { useState } from 'react';
import { JoinHostsDocument } from '../../generated/documents.ts';
import { createAction } from '../actions/action.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { JoinRoleChoice } from '../clusters/join-role-choice.tsx';
import type { Role } from '../clusters/roles.ts';
import { useCluster } from '../frame/cluster.ts';
import { useSituation } from '../frame/situation.tsx';
import { useRequest } from '../live/live.tsx';
import { Choice, FoldedFields, TextField } from '../ui/field.tsx';
import { formatItemNames } from '../ui/format.ts';
import { SelectField } from '../ui/list-fields.tsx';
import { AddressField } from './address-field.tsx';
import { availabilityChoices, type JoinAvailability, parseLabels } from './join-options.ts';
import type { HostSummary } from './state.ts';

export const JoinDialog = ({ hosts, onClose }: { hosts: readonly HostSummary[]; onClose: () => void }) => {
  const { clusters } = useSituation();
  const [cluster, setCluster] = useState(useCluster()?.id ?? '');
  const [role, setRole] = useState<Role>('WORKER');
  const [availability, setAvailability] = useState<JoinAvailability>('ACTIVE');
  const [labels, setLabels] = useState('');
  const [addresses, setAddresses] = useState<Readonly<Record<string, string>>>({});
  const isSingleHost = hosts.length === 1;
  const names = formatItemNames(hosts, 'host');
  const action = createAction(
    useRequest(),
    JoinHostsDocument,
    {
      cluster,
      role,
      availability,
      hosts: hosts.map(({ id }) => ({
        host: id,
        advertiseAddr: addresses[id]?.trim() || null,
        labels: parseLabels(labels),
      })),
    },
    {
      title: 'Join swarm',
      subject: names,
      question: `Add ${names} to ${clusters.find(({ id }) => id === cluster)?.name ?? 'the swarm'} as ${isSingleHost ? `a ${role.toLowerCase()}` : `${role.toLowerCase()}s`}`,
      meaning:
        role === 'WORKER'
          ? `${isSingleHost ? 'It runs' : 'They run'} tasks. This is what you want for nearly every host.`
          : `${isSingleHost ? 'It votes and stores' : 'They vote and store'} the state of the swarm, including secrets.`,
    },
  );
  return (
    <ActionDialog action={action} onClose={onClose} incompleteReason={cluster === '' && 'Choose a cluster.'}>
      {clusters.length > 1 && (
        <SelectField
          label="Cluster"
          value={cluster}
          choices={clusters.map(({ id, name }) => [id, name])}
          onChange={setCluster}
        />
      )}
      <JoinRoleChoice cluster={cluster} value={role} onChange={setRole} />
      <TextField
        label="Labels"
        hint="Optional, separated by spaces. They are set before the first task starts."
        placeholder="zone=b disk=ssd"
        value={labels}
        onChange={setLabels}
      />
      <FoldedFields summary="More options">
        <div>
          <Choice
            label="Availability"
            value={availability}
            choices={availabilityChoices}
            onChange={setAvailability}
          />
        </div>
        {hosts.map((host) => (
          <AddressField
            key={host.id}
            host={host}
            label={`Advertised address of ${host.name}`}
            placeholder="Found by Docker"
            value={addresses[host.id] ?? ''}
            onChange={(value) => setAddresses({ ...addresses, [host.id]: value })}
          />
        ))}
      </FoldedFields>
    </ActionDialog>
  );
};
