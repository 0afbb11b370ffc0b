// The dialog that checks whether hosts can form or join a swarm.
import '../style/form.css';
import { useState } from 'react';
import { useLocation } from 'wouter';
import { CheckableHostsDocument, PreflightDocument, type PreflightRole } from '../../generated/documents.ts';
import type { Action } from '../actions/action.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { roleChoices } from '../clusters/roles.ts';
import { useCluster } from '../frame/cluster.ts';
import { useSituation } from '../frame/situation.tsx';
import { DataPathPortField } from '../hosts/data-path-port-field.tsx';
import { useLiveList, useRequest } from '../live/live.tsx';
import { Choice, FoldedFields } from '../ui/field.tsx';
import { plural } from '../ui/format.ts';
import { CheckboxList, SelectField } from '../ui/list-fields.tsx';
import { Loading } from '../ui/notice.tsx';

type Host = {
  id: string;
  name: string;
  addresses: readonly { address: string }[];
  swarm: { nodeId: string | null } | null;
};

/** The maximum number of hosts in one check. */
const maxHosts = 200;

/** `hostIds` are the preselected hosts. */
type PreflightDialogProps = { hostIds?: readonly string[]; onClose: () => void };

const PreflightForm = ({ hosts, hostIds, onClose }: PreflightDialogProps & { hosts: readonly Host[] }) => {
  const [, navigate] = useLocation();
  const request = useRequest();
  const { clusters } = useSituation();
  const currentCluster = useCluster();
  const candidates = hosts.filter(({ id }) => hostIds?.includes(id) ?? true);
  const freeHosts = candidates.filter(({ swarm }) => !swarm?.nodeId);
  // Without a selection, the hosts that can join a swarm are preselected, or else all hosts.
  const [selectedIds, setSelectedIds] = useState<readonly string[]>(() =>
    (freeHosts.length > 0 && !hostIds ? freeHosts : candidates).slice(0, maxHosts).map(({ id }) => id),
  );
  const [cluster, setCluster] = useState(freeHosts.length > 0 || hostIds ? (currentCluster?.id ?? '') : '');
  const [role, setRole] = useState<PreflightRole>(cluster ? 'WORKER' : 'MANAGER');
  const [port, setPort] = useState('');
  const [addresses, setAddresses] = useState<Readonly<Record<string, string>>>({});
  const multiAddressHosts = hosts.filter(
    ({ id, addresses: hostAddresses }) => selectedIds.includes(id) && hostAddresses.length > 1,
  );
  const input = {
    hosts: selectedIds.map((host) => ({ host, advertiseAddr: addresses[host] || null })),
    cluster: cluster || null,
    role,
    dataPathPort: port === '' ? null : Number(port),
  };
  const action: Action = {
    title: 'Check hosts',
    subject: plural(selectedIds.length, 'host'),
    question: `Check ${plural(selectedIds.length, 'host')}`,
    meaning:
      'Agents test the ports between them in both directions. It takes some seconds and changes nothing.',
    permission: 'host:preflight',
    key: JSON.stringify(input),
    run: async (args) =>
      (await request(PreflightDocument, { input: { ...input, ...args } })).preflight.operation,
  };
  return (
    <ActionDialog
      action={action}
      incompleteReason={selectedIds.length === 0 && 'Select at least one host.'}
      onStart={({ id }) => navigate(`/nodes/readiness?operation=${id}`)}
      onClose={onClose}
    >
      <fieldset className="checks cols">
        <legend>Hosts</legend>
        <CheckboxList items={hosts} selected={selectedIds} onChange={setSelectedIds} />
      </fieldset>
      {clusters.length > 0 && (
        <SelectField
          label="Cluster to join"
          hint="Its hosts are part of the check."
          value={cluster}
          emptyLabel="None"
          choices={clusters.map(({ id, name }) => [id, name])}
          onChange={setCluster}
        />
      )}
      <FoldedFields summary="More options">
        <div>
          <Choice label="Planned role" value={role} choices={roleChoices} onChange={setRole} />
        </div>
        <DataPathPortField value={port} onChange={setPort} />
        {multiAddressHosts.map(({ id, name, addresses: hostAddresses }) => (
          <SelectField
            key={id}
            label={`Address of ${name}`}
            value={addresses[id] ?? ''}
            emptyLabel="Found by Skep"
            choices={[...new Set(hostAddresses.map(({ address }) => address))]}
            onChange={(address) => setAddresses({ ...addresses, [id]: address })}
          />
        ))}
      </FoldedFields>
    </ActionDialog>
  );
};

export const PreflightDialog = (props: PreflightDialogProps) => {
  const { items } = useLiveList(CheckableHostsDocument, {}, ({ hosts }) => hosts, { topics: [] });
  return items ? <PreflightForm hosts={items} {...props} /> : <Loading what="hosts" />;
};
