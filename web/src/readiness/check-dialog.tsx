// Checking whether hosts can form or join a swarm.
import '../style/form.css';
import { useState } from 'react';
import { CheckableHostsDocument, PreflightDocument, type PreflightRole } from '../../generated/documents.ts';
import type { Action } from '../actions/action.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { useSituation } from '../frame/situation.tsx';
import { DataPathPortField } from '../hosts/data-path-port-field.tsx';
import { useAsk, useLiveList } from '../live/live.tsx';
import { Check, Choice, Field } from '../ui/field.tsx';
import { Loading } from '../ui/notice.tsx';
import { plural } from '../ui/words.ts';

type Host = {
  id: string;
  name: string;
  addresses: readonly { address: string }[];
  swarm: { nodeId: string | null } | null;
};

/** The most that one check takes. */
const maxHosts = 200;

const Form = ({ hosts, onClose }: { hosts: readonly Host[]; onClose: () => void }) => {
  const ask = useAsk();
  const { clusters } = useSituation();
  const free = hosts.filter(({ swarm }) => !swarm?.nodeId);
  // Those in no swarm are the ones that may join one. If there are none, all are checked.
  const [chosen, setChosen] = useState<readonly string[]>(() =>
    (free.length > 0 ? free : hosts).slice(0, maxHosts).map(({ id }) => id),
  );
  const [cluster, setCluster] = useState(free.length > 0 ? (clusters[0]?.id ?? '') : '');
  const [role, setRole] = useState<PreflightRole>(cluster ? 'WORKER' : 'MANAGER');
  const [port, setPort] = useState('');
  const [addresses, setAddresses] = useState<Readonly<Record<string, string>>>({});
  const several = hosts.filter(({ id, addresses: own }) => chosen.includes(id) && own.length > 1);
  const input = {
    hosts: chosen.map((host) => ({ host, advertiseAddr: addresses[host] || null })),
    cluster: cluster || null,
    role,
    dataPathPort: port === '' ? null : Number(port),
  };
  const action: Action = {
    title: 'Check hosts',
    subject: `(${plural(chosen.length, 'host')})`,
    meaning:
      'Agents test the ports between them in both directions. It takes some seconds and changes nothing.',
    permission: 'host:preflight',
    key: JSON.stringify(input),
    run: async (asked) =>
      (await ask(PreflightDocument, { input: { ...input, ...asked } })).preflight.operation,
  };
  return (
    <ActionDialog action={action} isComplete={chosen.length > 0} onClose={onClose}>
      <fieldset className="checks cols">
        <legend>Hosts</legend>
        {hosts.map(({ id, name }) => (
          <Check
            key={id}
            label={name}
            isOn={chosen.includes(id)}
            onChange={(isOn) => setChosen(isOn ? [...chosen, id] : chosen.filter((each) => each !== id))}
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
          {several.map(({ id, name, addresses: own }) => (
            <Field key={id} label={`Address of ${name}`}>
              <select
                value={addresses[id] ?? ''}
                onChange={({ currentTarget }) => setAddresses({ ...addresses, [id]: currentTarget.value })}
              >
                <option value="">Found by Skep</option>
                {[...new Set(own.map(({ address }) => address))].map((address) => (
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

export const CheckDialog = ({ onClose }: { onClose: () => void }) => {
  const { items } = useLiveList(CheckableHostsDocument, {}, ({ hosts }) => hosts, { topics: [] });
  return items ? <Form hosts={items} onClose={onClose} /> : <Loading what="hosts" />;
};
