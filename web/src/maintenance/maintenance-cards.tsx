// The nodes of a running maintenance as cards: the progress of each, the services on it, and its button.
import type { ReactNode } from 'react';
import { ActionButton } from '../actions/action-button.tsx';
import { useRequest } from '../live/live.tsx';
import { describeNodeRole } from '../nodes/state.ts';
import { useMachines } from '../nodes/use-machines.ts';
import { type NodeCard, NodeCards } from '../placement/node-cards.tsx';
import { PlacementView } from '../placement/placement-view.tsx';
import { usePlacement } from '../placement/use-placement.ts';
import { wholeCluster } from '../session/grants.ts';
import { usePermission } from '../session/viewer.tsx';
import { State } from '../ui/state.tsx';
import { ContinueButton } from './continue-button.tsx';
import { continueMaintenanceAction, stopWaitingAction } from './maintenance-actions.ts';
import { describeNodeProgress, type NodeProgress } from './node-progress.ts';

export const MaintenanceCards = ({
  operationId,
  clusterId,
  nodes,
}: {
  operationId: string;
  clusterId: string;
  nodes: readonly NodeProgress[];
}) => {
  const request = useRequest();
  const disabledReason = usePermission(wholeCluster(clusterId))('maintenance:run');
  const { machines } = useMachines(clusterId);
  const placement = usePlacement(clusterId, machines);
  const machinesById = new Map(machines.map((machine) => [machine.id, machine]));
  const renderButton = (node: NodeProgress): ReactNode =>
    node.phase === 'WORKLOAD' && node.state === 'RUNNING' ? (
      <ActionButton
        action={stopWaitingAction(request, operationId, node)}
        label={`Stop waiting for the services of ${node.name}`}
        disabledReason={disabledReason}
      />
    ) : (
      node.isWaiting && (
        <ContinueButton
          action={continueMaintenanceAction(request, operationId, [node])}
          variant={nodes.some((other) => other.isWaiting && other !== node) ? undefined : 'main'}
          label={`Continue with ${node.name}`}
          disabledReason={disabledReason}
        />
      )
    );
  const toCard = (node: NodeProgress): NodeCard => {
    const machine = machinesById.get(node.id);
    const [is, text] = describeNodeProgress(node);
    const [health, healthText] = machine?.state ?? ['ok'];
    const note = node.failure ?? node.detail;
    const button = renderButton(node);
    return {
      id: node.id,
      name: node.name,
      href: `/nodes/${node.id}`,
      // A node that has not started still works, so its card is not greyed out.
      tone: is !== 'off' ? is : health === 'bad' ? 'bad' : 'ok',
      state: (
        <span data-phase={node.phase}>
          <State is={is}>{text}</State>
        </span>
      ),
      caption: (
        <>
          {[machine?.node && describeNodeRole(machine.node), node.engine && `Engine ${node.engine}`]
            .filter(Boolean)
            .join(' · ')}
          {health !== 'ok' && <span className={health}> · {healthText}</span>}
        </>
      ),
      footer: (note || button) && (
        <>
          {note && <p>{note}</p>}
          {button}
        </>
      ),
    };
  };
  return (
    <PlacementView placement={placement} scope="Whole cluster">
      <NodeCards label="Nodes" cards={nodes.map(toCard)} placement={placement} />
    </PlacementView>
  );
};
