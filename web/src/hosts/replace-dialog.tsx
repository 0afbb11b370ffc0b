// The dialog in which a new host takes the place of one that is gone.
import '../style/form.css';
import { type ReactNode, useState } from 'react';
import { HostOriginsDocument, ReplacedHostDocument, ReplaceHostDocument } from '../../generated/documents.ts';
import { createAction } from '../actions/action.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import type { ConsentTexts } from '../actions/consents.ts';
import { JoinRoleChoice } from '../clusters/join-role-choice.tsx';
import type { Role } from '../clusters/roles.ts';
import { useLiveQuery, useRequest } from '../live/live.tsx';
import type { LiveOperation } from '../live/store.ts';
import { usePermission } from '../session/viewer.tsx';
import { SelectField } from '../ui/list-fields.tsx';
import { getReachableAddresses, type HostSummary } from './state.ts';
import { useHosts } from './use-hosts.ts';

const consentTexts: ConsentTexts = {
  LOCAL_DATA: {
    label: 'Replace it without its data',
    text: 'The new node takes no tasks until you activate it.',
    missing: 'Confirm that the data does not pass to the new machine.',
  },
  DATA_STAYS: {
    label: 'Replace it without its data',
    text: 'Skep copies no data to the new machine.',
    missing: 'Confirm that the data does not pass to the new machine.',
  },
};

/** Anyone with an install command can choose a hostname, so the reader needs more to recognize the machine. */
const HostOrigin = ({ host }: { host: HostSummary }) => {
  const pause = usePermission()('host:enrol') !== null;
  const { data } = useLiveQuery(HostOriginsDocument, {}, { topics: [], pause });
  const enrolment = data?.enrolments.find(({ hosts }) => hosts.some(({ id }) => id === host.id));
  return (
    <p className="small quiet">
      Its address is {getReachableAddresses(host)[0]?.address ?? 'unknown'}.
      {enrolment &&
        ` It was added with the install command ${enrolment.id}${enrolment.createdBy ? ` of ${enrolment.createdBy.name}` : ''}.`}
    </p>
  );
};

/** The rows of the services take the place of the warning's title, but only that says that nothing starts. */
const renderHold = ({ warnings }: LiveOperation, replacementId: string): ReactNode => {
  const hold = warnings.find(
    ({ code, target, subjects }) => code === 'LOCAL_DATA' && target === replacementId && subjects.length > 0,
  );
  return (
    hold && (
      <div className="warning">
        <b>{hold.title}.</b>
        <p>When its data is ready, choose Accept and activate on its page.</p>
      </div>
    )
  );
};

type Props = { hostId: string; replacementId?: string; role?: Role; onClose: () => void };

const ReplaceDialog = ({ hostId, onClose, ...initial }: Props) => {
  const { hosts } = useHosts();
  const { data } = useLiveQuery(ReplacedHostDocument, { id: hostId }, { topics: [] });
  const [replacementId, setReplacementId] = useState(initial.replacementId ?? '');
  const [role, setRole] = useState<Role>(initial.role ?? 'WORKER');
  const old = hosts.find(({ id }) => id === hostId);
  const candidates = hosts.filter(({ id, status }) => id !== hostId && status === 'CONNECTED');
  const replacement = candidates.find(({ id }) => id === replacementId);
  const membership = data?.host?.memberships[0];
  const labels = membership?.labels.map(({ key, value }) => `${key}=${value}`) ?? [];
  const action = createAction(
    useRequest(),
    ReplaceHostDocument,
    { hostId, replacementId, role },
    {
      title: 'Replace',
      subject: old?.name ?? 'the host',
      meaning: `The new host gets its name and labels${labels.length > 0 ? ` (${labels.join(', ')})` : ''}, but no data. It also gets its availability, unless a service would start there without its data. The old node and host are removed.`,
    },
  );
  return (
    <ActionDialog
      action={action}
      isComplete={replacementId !== ''}
      incompleteReason="Choose the new host."
      consentTexts={consentTexts}
      renderNotice={(dryRun) => renderHold(dryRun, replacementId)}
      onClose={onClose}
    >
      <SelectField
        label="New host"
        value={replacementId}
        emptyLabel="Choose a host"
        choices={candidates.map(({ id, name, node }) => [
          id,
          node ? `${name} (in ${node.cluster.name})` : name,
        ])}
        onChange={setReplacementId}
      />
      {replacement && <HostOrigin host={replacement} />}
      {membership && <JoinRoleChoice cluster={membership.clusterId} value={role} onChange={setRole} />}
    </ActionDialog>
  );
};

export default ReplaceDialog;
