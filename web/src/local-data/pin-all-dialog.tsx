// The dialog that pins each service with local data, and names those that the server skips.
import type { ReactElement } from 'react';
import { PinServiceDocument, UnpinnedServicesDocument } from '../../generated/documents.ts';
import { createAction } from '../actions/action.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { combineActions } from '../actions/combine-actions.ts';
import { useLiveList, useRequest } from '../live/live.tsx';
import { formatNamesOrCount } from '../ui/format.ts';
import { ErrorList, Loading } from '../ui/notice.tsx';

const nothingToPin = 'No service to pin.';

export const PinAllDialog = ({
  cluster,
  onClose,
}: {
  cluster: string;
  onClose: () => void;
}): ReactElement => {
  const request = useRequest();
  const { items, errors, loading, reload } = useLiveList(
    UnpinnedServicesDocument,
    { cluster },
    ({ services }) => services,
    { topics: ['service'] },
  );
  const unpinned = (items ?? []).flatMap(({ name, unpinnedData }) =>
    unpinnedData ? { name, ...unpinnedData } : [],
  );
  const names = unpinned.filter(({ skipReason }) => skipReason === null).map(({ name }) => name);
  const details = {
    title: 'Pin',
    subject: names.length > 0 ? formatNamesOrCount(names, 'service') : 'all services',
    meaning:
      'Keeps each service on the host with its data, also after a failure. Skep skips a service that a pin is likely to restart.',
  };
  const actions = names.map((service) =>
    createAction(request, PinServiceDocument, { cluster, service }, details),
  );
  return (
    <ActionDialog
      action={combineActions(actions, details)}
      incompleteReason={names.length === 0 && nothingToPin}
      onClose={onClose}
    >
      <ErrorList errors={errors} onRetry={reload} />
      {loading && <Loading what="services" />}
      {items && names.length === 0 && <p>{nothingToPin}</p>}
      {unpinned.length > 0 && (
        <table className="t impact" aria-label="Services without a pin">
          <thead>
            <tr>
              <th>Service</th>
              <th>Result</th>
            </tr>
          </thead>
          <tbody>
            {unpinned.map(({ name, message, note, skipReason, isAtRisk }) => (
              <tr key={name}>
                <td className="long">
                  {message}
                  {note && <div className="warning">{note}.</div>}
                </td>
                <td>{skipReason === null ? 'Gets a pin' : `Skipped${isAtRisk ? ', still at risk' : ''}`}</td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
    </ActionDialog>
  );
};
