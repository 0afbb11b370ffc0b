// Starts a graceful maintenance of one node, which the user continues on the node's page.
import { useState } from 'react';
import { useLocation } from 'wouter';
import { RollMaintenanceDocument } from '../../generated/documents.ts';
import { createAction } from '../actions/action.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { useRequest } from '../live/live.tsx';
import type { NodeSummary } from '../nodes/state.ts';
import { Checkbox } from '../ui/field.tsx';
import { emptyLoadBalancerDraft, LoadBalancerFields, toLoadBalancerInput } from './load-balancer-fields.tsx';

export const NodeMaintenanceDialog = ({ node, onClose }: { node: NodeSummary; onClose: () => void }) => {
  const [location, navigate] = useLocation();
  const [continuesOnRestart, setContinuesOnRestart] = useState(false);
  const [loadBalancer, setLoadBalancer] = useState(emptyLoadBalancerDraft);
  const action = createAction(
    useRequest(),
    RollMaintenanceDocument,
    {
      cluster: node.cluster.id,
      nodes: [node.id],
      graceful: true,
      proceed: continuesOnRestart ? ('RESTART' as const) : ('GO_AHEAD' as const),
      ...toLoadBalancerInput(loadBalancer),
    },
    {
      title: 'Start maintenance',
      subject: `of ${node.hostname}`,
      meaning: 'Skep moves the tasks that can move, and waits while you update or restart the machine.',
    },
  );
  const href = `/nodes/${node.id}`;
  const options = {
    summary: 'Options: restart, load balancer',
    fields: (
      <>
        <Checkbox
          label="Continue automatically after a restart"
          text="Any restart of Docker counts, also one by a package update."
          isOn={continuesOnRestart}
          onChange={setContinuesOnRestart}
        />
        <LoadBalancerFields draft={loadBalancer} onChange={setLoadBalancer} />
      </>
    ),
  };
  return (
    <ActionDialog
      action={action}
      options={options}
      onStart={() => location !== href && navigate(href)}
      onClose={onClose}
    />
  );
};
