// The dialog that creates a swarm. It collects the first host's address and the options that can be set only
// at creation.
import '../style/form.css';
import { useState } from 'react';
import { InitClusterDocument } from '../../generated/documents.ts';
import { createAction } from '../actions/action.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { ProtectionField } from '../clusters/protection-field.tsx';
import { useRequest } from '../live/live.tsx';
import { wholeCluster } from '../session/grants.ts';
import { usePermission } from '../session/viewer.tsx';
import { Checkbox, FoldedFields, TextField } from '../ui/field.tsx';
import { formatItemNames } from '../ui/format.ts';
import { AddressField } from './address-field.tsx';
import { createMultiHostSwarmAction, describeHostRoles } from './create-swarm.ts';
import { DataPathPortField } from './data-path-port-field.tsx';
import { getReachableAddresses, type HostSummary } from './state.ts';

const trimOrNull = (text: string): string | null => text.trim() || null;
const parseOptionalNumber = (text: string): number | null => (text.trim() === '' ? null : Number(text));

/** @param hosts the first host creates the swarm, and the others join it. */
export const CreateSwarmDialog = ({
  hosts,
  onClose,
}: {
  hosts: readonly [HostSummary, ...HostSummary[]];
  onClose: () => void;
}) => {
  const [host, ...others] = hosts;
  const request = useRequest();
  // Only a grant for all clusters covers one that does not exist yet.
  const promoteError = usePermission(wholeCluster(null))('node:promote');
  const [name, setName] = useState('');
  const [advertise, setAdvertise] = useState(() => getReachableAddresses(host)[0]?.address ?? '');
  const [listen, setListen] = useState('');
  const [dataPath, setDataPath] = useState('');
  const [dataPort, setDataPort] = useState('');
  const [autolock, setAutolock] = useState(false);
  const [isProtected, setProtected] = useState(true);
  const [pools, setPools] = useState('');
  const [subnetSize, setSubnetSize] = useState('');
  const addressPools = pools.split(/[\s,]+/).filter(Boolean);
  const initAction = createAction(
    request,
    InitClusterDocument,
    {
      host: host.id,
      name: trimOrNull(name),
      advertiseAddr: trimOrNull(advertise),
      listenAddr: trimOrNull(listen),
      dataPathAddr: trimOrNull(dataPath),
      dataPathPort: parseOptionalNumber(dataPort),
      autolock,
      protection: isProtected ? ('FULL' as const) : ('NONE' as const),
      defaultAddrPool: addressPools.length > 0 ? addressPools : null,
      subnetSize: addressPools.length > 0 ? parseOptionalNumber(subnetSize) : null,
    },
    {
      title: 'Create swarm',
      subject: `on ${formatItemNames(hosts, 'host')}`,
      meaning: others.length === 0 ? 'Other hosts can join then.' : describeHostRoles(hosts, promoteError),
    },
  );
  return (
    <ActionDialog
      action={createMultiHostSwarmAction(request, initAction, hosts, promoteError)}
      onClose={onClose}
      incompleteReason={advertise.trim() === '' && 'Enter the address that other nodes connect to.'}
    >
      <TextField
        label="Cluster name"
        hint="Optional. Only Skep uses it."
        value={name}
        onChange={setName}
        maxLength={100}
      />
      <AddressField
        host={host}
        label="Address that other nodes use"
        hint="Docker’s advertise address. Behind NAT, enter the public address."
        value={advertise}
        onChange={setAdvertise}
      />
      <ProtectionField isOn={isProtected} onChange={setProtected} />
      <FoldedFields summary="More options">
        <AddressField
          host={host}
          label="Listen address"
          placeholder="0.0.0.0:2377"
          value={listen}
          onChange={setListen}
        />
        <AddressField
          host={host}
          label="Data path address"
          hint="For the traffic of overlay networks."
          placeholder="Same as the advertise address"
          value={dataPath}
          onChange={setDataPath}
        />
        <DataPathPortField value={dataPort} onChange={setDataPort} />
        <TextField
          label="Address pools"
          hint="Subnets for overlay networks, separated by commas."
          placeholder="10.20.0.0/16"
          value={pools}
          onChange={setPools}
        />
        <TextField
          label="Subnet mask length"
          type="number"
          min={1}
          max={30}
          placeholder="24"
          value={subnetSize}
          onChange={setSubnetSize}
        />
        <Checkbox
          label="Autolock"
          text="Managers need the unlock key after a restart."
          isOn={autolock}
          onChange={setAutolock}
        />
      </FoldedFields>
    </ActionDialog>
  );
};
