// Shows what `skep cluster advice` prints, with buttons to unlock managers and to recover from one.
import '../style/guide.css';
import type { ReactNode } from 'react';
import {
  ClusterRecoveryDocument,
  type ClusterRecoveryQuery,
  RecoverClusterDocument,
} from '../../generated/documents.ts';
import { createAction } from '../actions/action.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { useLiveQuery, useRequest } from '../live/live.tsx';
import { Button, LinkButton } from '../ui/button.tsx';
import { CopyField } from '../ui/copy-field.tsx';
import { Dialog, useDialog } from '../ui/dialog.tsx';
import { labelMessage } from '../ui/label-message.ts';
import { ErrorList, Loading } from '../ui/notice.tsx';
import UnlockDialog from './unlock-dialog.tsx';

type Cluster = NonNullable<ClusterRecoveryQuery['cluster']>;
type RecoveryPlan = NonNullable<Cluster['recoveryPlan']>;
type Manager = Cluster['nodes']['edges'][number]['node'];

const Steps = ({ title, steps }: { title: string; steps: RecoveryPlan['exportSteps'] }): ReactNode =>
  steps.length > 0 && (
    <>
      <h3>{title}</h3>
      <ol className="guide">
        {steps.map(({ text, command }, index) => (
          <li key={`${text} ${command}`} data-n={index + 1}>
            <p className="long">{text}.</p>
            {command && <CopyField text={command} label="command" />}
          </li>
        ))}
      </ol>
    </>
  );

const Plan = ({ plan }: { plan: RecoveryPlan }): ReactNode => (
  <details>
    <summary>If too few managers come back</summary>
    <div className="recovery-plan">
      <Steps title="First save what is known" steps={plan.exportSteps} />
      <Steps title="If you have a copy of /var/lib/docker/swarm, restore it" steps={plan.restoreSteps} />
      <Steps
        title={`${plan.restoreSteps.length > 0 ? 'Otherwise' : 'You can'} rebuild it in a new swarm`}
        steps={plan.rebuildSteps}
      />
      {plan.rebuildLosses.length > 0 && <h3>What a new swarm cannot restore</h3>}
      {plan.rebuildLosses.map(({ text, names }) => (
        <p key={text} className="long">
          {text}: {names.join(', ')}
        </p>
      ))}
    </div>
  </details>
);

const ManagerButton = ({
  cluster,
  manager: { id, hostname, host },
}: {
  cluster: Cluster;
  manager: Manager;
}): ReactNode => {
  const request = useRequest();
  const openDialog = useDialog();
  const swarm = host?.status === 'CONNECTED' ? host.swarm : null;
  if (host && swarm?.localState === 'LOCKED')
    return (
      <Button onClick={() => openDialog((close) => <UnlockDialog hosts={[host.id]} onClose={close} />)}>
        Unlock {hostname}
      </Button>
    );
  if (!host || !swarm?.controlAvailable || cluster.state !== 'QUORUM_LOST')
    return <LinkButton href={`/nodes/${id}`}>Open {hostname}</LinkButton>;
  const action = createAction(
    request,
    RecoverClusterDocument,
    { cluster: cluster.id, host: host.id, confirm: cluster.name },
    {
      title: 'Recover',
      subject: `${cluster.name} from ${hostname}`,
      meaning:
        'Do this only if the other managers cannot come back. The cluster starts over with this one and keeps its services.',
      confirm: cluster.name,
    },
  );
  return (
    <Button
      onClick={() => openDialog((close) => <ActionDialog action={action} requiresReason onClose={close} />)}
    >
      Recover from {hostname}
    </Button>
  );
};

export default function RecoveryDialog({
  cluster: id,
  onClose,
}: {
  cluster: string;
  onClose: () => void;
}): ReactNode {
  const { data, errors, loading, reload } = useLiveQuery(
    ClusterRecoveryDocument,
    { cluster: id },
    { topics: ['cluster', 'node', 'host'] },
  );
  const cluster = data?.cluster;
  return (
    <Dialog title="Recovery steps" onClose={onClose}>
      <ErrorList errors={errors} onRetry={reload} />
      {loading && <Loading what="the steps" />}
      {cluster && (
        <>
          <p className="long">
            {labelMessage('Cause', cluster.quorum.adviceCause ?? 'The managers have a quorum')}.
          </p>
          <Steps title="To repair it" steps={cluster.quorum.adviceSteps} />
          <Steps title="Otherwise" steps={cluster.quorum.adviceAlternatives} />
          <div className="acts">
            {cluster.nodes.edges.map(({ node }) => (
              <ManagerButton key={node.id} cluster={cluster} manager={node} />
            ))}
          </div>
          {cluster.recoveryPlan && <Plan plan={cluster.recoveryPlan} />}
        </>
      )}
    </Dialog>
  );
}
