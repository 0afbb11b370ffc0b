// The dialog that checks whether hosts can form or join a swarm.
import '../style/form.css';
import { useState } from 'react';
import { useLocation } from 'wouter';
import { CheckableHostsDocument, PreflightDocument, type PreflightRole } from '../../generated/documents.ts';
import type { Action } from '../actions/action.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { useCluster } from '../frame/cluster.ts';
import { useSituation } from '../frame/situation.tsx';
import { DataPathPortField } from '../hosts/data-path-port-field.tsx';
import { useLiveList, useRequest } from '../live/live.tsx';
import { Checkbox, Choice, Field } from '../ui/field.tsx';
import { plural } from '../ui/format.ts';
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
    subject: `(${plural(selectedIds.length, 'host')})`,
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
      isComplete={selectedIds.length > 0}
      onStart={({ id }) => navigate(`/nodes/readiness?operation=${id}`)}
      onClose={onClose}
    >
      <fieldset className="checks cols">
        <legend>Hosts</legend>
        {hosts.map(({ id, name }) => (
          <Checkbox
            key={id}
            label={name}
            isOn={selectedIds.includes(id)}
            onChange={(isOn) =>
              setSelectedIds(isOn ? [...selectedIds, id] : selectedIds.filter((other) => other !== id))
            }
          />
        ))}
      </fieldset>
      {clusters.length > 0 && (
        <Field label="Cluster to join" hint="Its hosts are part of the check.">
          <select value={cluster} onChange={({ currentTarget }) => setCluster(currentTarget.value)}>
            <option value="">None</option>
            {clusters.map(({ id, name }) => (
              <option key={id} value={id}>
                {name}
              </option>
            ))}
          </select>
        </Field>
      )}
      <details className="past">
        <summary>More options</summary>
        <div className="group">
          <div>
            <Choice
              label="Planned role"
              value={role}
              choices={[
                ['WORKER', 'Worker'],
                ['MANAGER', 'Manager'],
              ]}
              onChange={setRole}
            />
          </div>
          <DataPathPortField value={port} onChange={setPort} />
          {multiAddressHosts.map(({ id, name, addresses: hostAddresses }) => (
            <Field key={id} label={`Address of ${name}`}>
              <select
                value={addresses[id] ?? ''}
                onChange={({ currentTarget }) => setAddresses({ ...addresses, [id]: currentTarget.value })}
              >
                <option value="">Found by Skep</option>
                {[...new Set(hostAddresses.map(({ address }) => address))].map((address) => (
                  <option key={address}>{address}</option>
                ))}
              </select>
            </Field>
          ))}
        </div>
      </details>
    </ActionDialog>
  );
};

export const PreflightDialog = (props: PreflightDialogProps) => {
  const { items } = useLiveList(CheckableHostsDocument, {}, ({ hosts }) => hosts, { topics: [] });
  return items ? <PreflightForm hosts={items} {...props} /> : <Loading what="hosts" />;
};
