// The dialog in which a new host takes the place of one that is gone.
import '../style/form.css';
import { useState } from 'react';
import { useLocation } from 'wouter';
import { isPinLabel } from '../../../shared/service-pins.ts';
import { HostOriginsDocument, ReplacedHostDocument, ReplaceHostDocument } from '../../generated/documents.ts';
import { createAction } from '../actions/action.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import type { ConsentTexts } from '../actions/consents.ts';
import { JoinRoleChoice } from '../clusters/join-role-choice.tsx';
import type { Role } from '../clusters/roles.ts';
import { useLiveQuery, useRequest } from '../live/live.tsx';
import type { LiveOperation } from '../live/store.ts';
import { usePermission } from '../session/viewer.tsx';
import { LinkButton } from '../ui/button.tsx';
import { SelectField } from '../ui/list-fields.tsx';
import { getReachableAddresses, type HostSummary } from './state.ts';
import { useHosts } from './use-hosts.ts';

const consentTexts: ConsentTexts = {
  LOCAL_DATA: {
    label: 'Replace it without its data',
    text: 'It takes no tasks until you activate it.',
    missing: 'Confirm that the data does not pass to the new machine.',
  },
  DATA_STAYS: {
    label: 'Replace it without its data',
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
      {getReachableAddresses(host)[0]?.address ?? 'Unknown address'}
      {enrolment &&
        `, install command ${enrolment.id}${enrolment.createdBy ? ` of ${enrolment.createdBy.name}` : ''}`}
    </p>
  );
};

/** The steps of a held node apply after the replacement, and its page then offers them. */
const withoutLaterSteps = (operation: LiveOperation): LiveOperation => ({
  ...operation,
  warnings: operation.warnings.map((warning) =>
    warning.code === 'LOCAL_DATA' ? { ...warning, nextSteps: [] } : warning,
  ),
});

/** A host outside any swarm is the usual successor, and a manager the least likely one. */
const rankCandidate = ({ node }: HostSummary): number => (node ? (node.role === 'MANAGER' ? 2 : 1) : 0);

const describeCandidate = ({ name, hostname, node }: HostSummary): string => {
  if (node) return `${name} (${node.role.toLowerCase()} in ${node.cluster.name})`;
  return hostname && hostname !== name ? `${name} (hostname ${hostname})` : name;
};

type Props = { hostId: string; replacementId?: string; role?: Role; onClose: () => void };

const ReplaceDialog = ({ hostId, onClose, ...initial }: Props) => {
  const { hosts } = useHosts();
  const [, navigate] = useLocation();
  const enrolError = usePermission()('host:enrol');
  const { data } = useLiveQuery(ReplacedHostDocument, { id: hostId }, { topics: [] });
  const [replacementId, setReplacementId] = useState(initial.replacementId ?? '');
  const [role, setRole] = useState<Role>(initial.role ?? 'WORKER');
  const old = hosts.find(({ id }) => id === hostId);
  const candidates = hosts
    .filter(({ id, status }) => id !== hostId && status === 'CONNECTED')
    .sort((a, b) => rankCandidate(a) - rankCandidate(b));
  const replacement = candidates.find(({ id }) => id === replacementId);
  const membership = data?.host?.memberships[0];
  const labels =
    membership?.labels.filter(({ key }) => !isPinLabel(key)).map(({ key, value }) => `${key}=${value}`) ?? [];
  const action = createAction(
    useRequest(),
    ReplaceHostDocument,
    { hostId, replacementId, role },
    {
      title: 'Replace',
      subject: old?.name ?? 'the host',
      meaning: `The new host gets its name and labels${labels.length > 0 ? ` (${labels.join(', ')})` : ''}, but no data.`,
    },
  );
  return (
    <ActionDialog
      action={{ ...action, run: async (args) => withoutLaterSteps(await action.run(args)) }}
      incompleteReason={replacementId === '' && 'Choose the new host.'}
      consentTexts={consentTexts}
      // The old node and host are removed, and their page with them.
      onStart={() => navigate(`/nodes/${replacementId}`)}
      onClose={onClose}
    >
      <SelectField
        label="New host"
        value={replacementId}
        emptyLabel="Choose a host"
        choices={candidates.map((host) => [host.id, describeCandidate(host)])}
        onChange={setReplacementId}
      />
      {replacement ? (
        <HostOrigin host={replacement} />
      ) : (
        <div className="next-step">
          <span>Is the new machine not listed? Install the agent on it first.</span>
          <LinkButton href="/nodes/add" disabledReason={enrolError}>
            Get an install command
          </LinkButton>
        </div>
      )}
      {membership && <JoinRoleChoice cluster={membership.clusterId} value={role} onChange={setRole} />}
    </ActionDialog>
  );
};

export default ReplaceDialog;
