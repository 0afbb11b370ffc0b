// The steps of problems that have a dialog of their own. They are rare, so they are not part of the first load.
import type { ReactNode } from 'react';
import type { Permission } from '../../../shared/permissions.ts';
import type { Role } from '../clusters/roles.ts';
import { lazyComponent } from '../frame/lazy-component.tsx';
import type { ProblemStep, StepOrigin } from './step-link.ts';

const AcceptDataDialog = lazyComponent(() => import('../hosts/accept-data-dialog.tsx'));
const MoveDataDialog = lazyComponent(() => import('../nodes/move-data-dialog.tsx'));
const RecoveryDialog = lazyComponent(() => import('../clusters/recovery-dialog.tsx'));
const ReplaceDialog = lazyComponent(() => import('../hosts/replace-dialog.tsx'));
const RollbackStackDialog = lazyComponent(() => import('../stacks/rollback-dialog.tsx'));
const UnlockDialog = lazyComponent(() => import('../clusters/unlock-dialog.tsx'));
const UnlockKeyDialog = lazyComponent(() => import('../clusters/unlock-key-dialog.tsx'));

type StepDialog = { label: string; permission: Permission; render: (close: () => void) => ReactNode };

export const findStepDialog = (
  { mutation, view }: ProblemStep,
  { clusterId }: StepOrigin,
): StepDialog | null => {
  if (mutation?.name === 'replaceHost') {
    const input = mutation.input as { hostId: string; replacementId: string; role: Role };
    return {
      label: 'Replace',
      permission: 'host:update',
      render: (close) => <ReplaceDialog {...input} onClose={close} />,
    };
  }
  if (clusterId === null) return null;
  if (view?.kind === 'DATA_ACCEPTANCE') {
    const [nodeId = '', ...serviceIds] = view.ref?.split(',') ?? [];
    return {
      label: 'Accept and activate',
      permission: 'node:availability',
      render: (close) => (
        <AcceptDataDialog cluster={clusterId} nodeId={nodeId} serviceIds={serviceIds} onClose={close} />
      ),
    };
  }
  if (mutation?.name === 'decommissionNodes' && (mutation.input as { moveData?: boolean }).moveData) {
    const { nodes } = mutation.input as { nodes: string[] };
    return {
      label: 'Move the data',
      permission: 'volume:move',
      render: (close) => <MoveDataDialog cluster={clusterId} nodeIds={nodes} onClose={close} />,
    };
  }
  if (mutation?.name === 'unlockHosts') {
    const { hosts } = mutation.input as { hosts: string[] };
    return {
      label: 'Unlock',
      permission: 'cluster:update',
      render: (close) => <UnlockDialog hosts={hosts} onClose={close} />,
    };
  }
  if (mutation?.name === 'rollbackStack') {
    const { stack } = mutation.input as { stack: string };
    return {
      label: 'Roll back the stack',
      permission: 'service:write',
      render: (close) => <RollbackStackDialog cluster={clusterId} name={stack} onClose={close} />,
    };
  }
  if (view?.kind === 'UNLOCK_KEY')
    return {
      label: 'Show unlock key',
      permission: 'secret:reveal',
      render: (close) => <UnlockKeyDialog cluster={clusterId} onClose={close} />,
    };
  if (view?.kind === 'CLUSTER_RECOVERY')
    return {
      label: 'Show recovery steps',
      permission: 'cluster:read',
      render: (close) => <RecoveryDialog cluster={clusterId} onClose={close} />,
    };
  return null;
};
