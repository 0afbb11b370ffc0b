// The dialog that creates an overlay network.
import { useState } from 'react';
import { CreateNetworkDocument } from '../../generated/documents.ts';
import { createAction } from '../actions/action.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { useRequest } from '../live/live.tsx';
import { Checkbox, TextField } from '../ui/field.tsx';
import { RowsField } from '../ui/rows-field.tsx';

type SubnetRow = { id: number; subnet: string; gateway: string; ipRange: string };

const optionLabels = {
  attachable: ['Attachable', 'Containers outside the swarm can join.'],
  encrypted: ['Encrypted', 'Encrypts traffic between hosts. Each kernel needs ESP.'],
  internal: ['Internal', 'No way out of the network.'],
  ipv6: ['IPv6', 'Needs an IPv6 subnet.'],
} as const;
type NetworkOption = keyof typeof optionLabels;

export const CreateNetworkDialog = ({ cluster, onClose }: { cluster: string; onClose: () => void }) => {
  const [name, setName] = useState('');
  const [subnets, setSubnets] = useState<SubnetRow[]>([]);
  const [enabledOptions, setEnabledOptions] = useState<Readonly<Partial<Record<NetworkOption, boolean>>>>({});
  const subnetInputs = subnets.flatMap(({ subnet, gateway, ipRange }) =>
    subnet.trim() === ''
      ? []
      : [{ subnet: subnet.trim(), gateway: gateway.trim() || null, ipRange: ipRange.trim() || null }],
  );
  const action = createAction(
    useRequest(),
    CreateNetworkDocument,
    { cluster, name: name.trim(), ...enabledOptions, subnets: subnetInputs.length > 0 ? subnetInputs : null },
    {
      title: 'Create network',
      subject: name.trim(),
      meaning: 'It connects services on all hosts of the swarm. They find each other by name.',
    },
  );
  const renderField = (
    row: SubnetRow,
    change: (patch: Partial<SubnetRow>) => void,
    key: 'subnet' | 'gateway' | 'ipRange',
  ) => (
    <input
      aria-label={{ subnet: 'Subnet', gateway: 'Gateway', ipRange: 'IP range' }[key]}
      placeholder={{ subnet: '10.20.0.0/24', gateway: 'Gateway', ipRange: 'IP range' }[key]}
      value={row[key]}
      onChange={({ currentTarget }) => change({ [key]: currentTarget.value })}
    />
  );
  return (
    <ActionDialog action={action} incompleteReason={name.trim() === '' && 'Enter a name.'} onClose={onClose}>
      <TextField label="Name" value={name} onChange={setName} spellCheck={false} required />
      {(Object.keys(optionLabels) as NetworkOption[]).map((option) => (
        <Checkbox
          key={option}
          label={optionLabels[option][0]}
          text={optionLabels[option][1]}
          isOn={enabledOptions[option] ?? false}
          onChange={(isOn) => setEnabledOptions({ ...enabledOptions, [option]: isOn })}
        />
      ))}
      <details className="past">
        <summary>Subnets</summary>
        <RowsField
          label="Default: from the address pool of the swarm"
          singular="subnet"
          rows={subnets}
          blank={{ subnet: '', gateway: '', ipRange: '' }}
          onChange={setSubnets}
        >
          {(row, change) => (
            <>
              {renderField(row, change, 'subnet')}
              {renderField(row, change, 'gateway')}
              {renderField(row, change, 'ipRange')}
            </>
          )}
        </RowsField>
      </details>
    </ActionDialog>
  );
};
