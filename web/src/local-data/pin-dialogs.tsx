// The dialogs that pin a service to the hosts with its data, and remove that pin.
import { useState } from 'react';
import { groupBy } from '../../../shared/group-by.ts';
import { PinServiceDocument, UnpinServiceDocument } from '../../generated/documents.ts';
import { createAction } from '../actions/action.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import type { ConsentTexts } from '../actions/consents.ts';
import { useRequest } from '../live/live.tsx';
import { formatPinnedHosts } from '../services/service-actions.ts';
import { toServicePlace } from '../session/grants.ts';
import { TextField } from '../ui/field.tsx';
import { formatNamesOrCount } from '../ui/format.ts';
import { type DataDialogProps, type ServiceDataRow, useServiceData } from './use-service-data.ts';

const DataTable = ({ places }: { places: readonly ServiceDataRow[] }) => (
  <table className="t impact" aria-label="Local data">
    <thead>
      <tr>
        <th>Node</th>
        <th>Data</th>
      </tr>
    </thead>
    <tbody>
      {[...groupBy(places, ({ nodeId }) => nodeId)].map(([nodeId, items]) => (
        <tr key={nodeId}>
          <td>
            <b>{items[0]?.hostname}</b>
          </td>
          <td className="long">{items.map(({ source }) => source).join(', ')}</td>
        </tr>
      ))}
    </tbody>
  </table>
);

export const PinDialog = ({ service, onClose }: DataDialogProps) => {
  const places = useServiceData(service);
  const [hostsText, setHostsText] = useState('');
  const hosts = hostsText.split(/[\s,]+/).filter(Boolean);
  const action = createAction(
    useRequest(),
    PinServiceDocument,
    { cluster: service.clusterId, service: service.id, ...(hosts.length > 0 && { hosts }) },
    {
      title: 'Pin',
      subject: service.name,
      meaning: `It runs only on ${hosts.length > 0 ? formatNamesOrCount(hosts, 'host') : 'the hosts with its data'}, also after deployments and rollbacks. While such a host is away, its task waits.`,
      places: [toServicePlace(service)],
    },
  );
  const hostsField = (
    <TextField
      label="Hosts"
      hint="Names, separated by commas. Leave it empty for the hosts with its data."
      value={hostsText}
      onChange={setHostsText}
    />
  );
  return (
    <ActionDialog
      action={action}
      options={{ summary: 'Options: other hosts', fields: hostsField }}
      // If a task has to move, the table of the dry run says what happens to the data.
      renderNotice={({ impact, guards }) =>
        places.length > 0 && guards.length === 0 && !impact?.services?.length && <DataTable places={places} />
      }
      onClose={onClose}
    />
  );
};

const unpinConsentTexts: ConsentTexts = {
  LOCAL_DATA: {
    label: 'Let it start without its data',
    text: 'Docker does not copy the data to another node.',
    missing: 'Confirm that it may start without its data.',
  },
};

export const UnpinDialog = ({ service, onClose }: DataDialogProps) => {
  const action = createAction(
    useRequest(),
    UnpinServiceDocument,
    { cluster: service.clusterId, service: service.id },
    {
      title: 'Unpin',
      subject: service.name,
      meaning: `Its tasks keep running, but are no longer tied to ${formatPinnedHosts(service) ?? 'its hosts'}.`,
      places: [toServicePlace(service)],
    },
  );
  return <ActionDialog action={action} consentTexts={unpinConsentTexts} onClose={onClose} />;
};
