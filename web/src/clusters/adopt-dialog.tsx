// Adopts a cluster, after showing what runs there and what Skep still needs to manage it.

import { useState } from 'react';
import { Link } from 'wouter';
import {
  AdoptClusterDocument,
  AdoptionReportDocument,
  type AdoptionReportFieldsFragment,
} from '../../generated/documents.ts';
import { createAction } from '../actions/action.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { useApprovalOffer } from '../approvals/adoption-offer.tsx';
import type { ClusterSummary } from '../frame/situation.tsx';
import { useLiveQuery, useRequest } from '../live/live.tsx';
import { wholeCluster } from '../session/grants.ts';
import { usePermission } from '../session/viewer.tsx';
import { Button } from '../ui/button.tsx';
import { CopyField } from '../ui/copy-field.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { TextField } from '../ui/field.tsx';
import { plural } from '../ui/format.ts';
import { Hint } from '../ui/hint.tsx';
import { labelMessage } from '../ui/label-message.ts';
import { ErrorList, Loading } from '../ui/notice.tsx';
import { ProtectionField } from './protection-field.tsx';

type ReportProps = { report: AdoptionReportFieldsFragment };

const ServiceSummary = ({ report }: ReportProps) => {
  const { serviceCount, readError, stacks, blockedServices, permissionHint } = report;
  if (serviceCount === null)
    return (
      <div className="warning">
        <b>The services were not checked</b>
        <p>{labelMessage('Cause', readError ?? '')}</p>
      </div>
    );
  const stackList = stacks.map((stack) => `${stack.name} (${plural(stack.serviceCount, 'service')})`);
  return (
    <>
      <p>
        <b>Found {plural(serviceCount, 'service')}.</b> Stacks: {stackList.join(', ') || 'none'}.
        {serviceCount > 0 && blockedServices.length === 0 && ' Skep can change every service.'}
      </p>
      {blockedServices.length > 0 && (
        <div className="warning">
          <b>Skep cannot change {plural(blockedServices.length, 'service')} yet</b>
          {blockedServices.map(({ name, message }) => (
            <p key={name}>
              <strong>{name}</strong>
              {message.slice(name.length)}.
            </p>
          ))}
          <Hint text={permissionHint} />
        </div>
      )}
    </>
  );
};

const HostSummary = ({
  report: { nodesWithoutAgent: nodes, hostStep },
  onClose,
}: ReportProps & { onClose: () => void }) => (
  <>
    {nodes.length > 0 && (
      <div className="warning">
        <b>{plural(nodes.length, 'node')} without an agent</b>
        <p>
          Skep has no logs, shells or usage for{' '}
          {nodes.map(({ hostname, isDown }) => `${hostname}${isDown ? ' (down)' : ''}`).join(', ')}.
        </p>
      </div>
    )}
    {hostStep?.command && (
      <>
        <p>{hostStep.text}:</p>
        <CopyField text={hostStep.command} label="command for these hosts" />
        <p className="small quiet">
          <Link href="/nodes/add" onClick={onClose}>
            Add a host
          </Link>{' '}
          creates the same command. You can also do this after adopting.
        </p>
      </>
    )}
  </>
);

const AdoptDialog = ({
  cluster: { id, name },
  onClose,
}: {
  cluster: ClusterSummary;
  onClose: () => void;
}) => {
  const [newName, setNewName] = useState(name);
  const [isProtected, setProtected] = useState(true);
  const { data, errors, loading, reload } = useLiveQuery(
    AdoptionReportDocument,
    { cluster: id },
    { topics: ['host', 'node'] },
  );
  const offer = useApprovalOffer(id);
  const report = data?.adoptionReport;
  const action = createAction(
    useRequest(),
    AdoptClusterDocument,
    {
      cluster: id,
      name: newName.trim() || null,
      protection: isProtected ? ('FULL' as const) : ('NONE' as const),
    },
    {
      title: 'Adopt',
      subject: name,
      meaning:
        'Skep can then change this cluster. No task restarts. Skep saves the root certificate and refuses a different one later.',
    },
  );
  return (
    <ActionDialog action={action} onStart={offer.onStart} onClose={onClose}>
      {loading && <Loading what="services" />}
      <ErrorList errors={errors} onRetry={reload} />
      {report && <ServiceSummary report={report} />}
      {report && <HostSummary report={report} onClose={onClose} />}
      {offer.field}
      <ProtectionField isOn={isProtected} onChange={setProtected} />
      <TextField label="Name" value={newName} onChange={setNewName} />
    </ActionDialog>
  );
};

export const AdoptButton = ({ cluster }: { cluster: ClusterSummary }) => {
  const openDialog = useDialog();
  return (
    <Button
      variant="main"
      disabledReason={usePermission(wholeCluster(cluster.id))('cluster:update')}
      onClick={() => openDialog((close) => <AdoptDialog cluster={cluster} onClose={close} />)}
    >
      Adopt it
    </Button>
  );
};
