// The dialog that starts a rolling maintenance: which nodes, how many at once, and what a drained node waits
// for.
import '../style/form.css';
import { Fragment, type ReactNode, useState } from 'react';
import { useLocation } from 'wouter';
import {
  MaintenanceHooksDocument,
  MaintenanceNodesDocument,
  type ProceedOn,
  RollMaintenanceDocument,
} from '../../generated/documents.ts';
import { createAction } from '../actions/action.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import type { RemedyProps } from '../actions/remedy-button.tsx';
import { useOnOperationEnd } from '../actions/use-on-operation-end.ts';
import type { ClusterSummary } from '../frame/situation.tsx';
import { parseLabels } from '../hosts/join-options.ts';
import { useLiveList, useLiveQuery, useRequest } from '../live/live.tsx';
import { Checkbox, Choice, FoldedFields, TextField } from '../ui/field.tsx';
import { formatNamesOrCount, plural } from '../ui/format.ts';
import { CheckboxList, SelectField } from '../ui/list-fields.tsx';
import { FoldedDryRun, withBriefDryRun } from './brief-dry-run.tsx';
import { emptyLoadBalancerDraft, LoadBalancerFields, toLoadBalancerInput } from './load-balancer-fields.tsx';

const proceedLabels: Readonly<Record<ProceedOn, string>> = {
  GO_AHEAD: 'until you choose Continue',
  RESTART: 'until Docker or the host has restarted',
  REBOOT: 'until the host has rebooted',
  HOOK: 'until an HTTP hook answers',
  NONE: 'not at all',
};

const selections = [
  ['WORKER', 'Workers'],
  ['MANAGER', 'Managers'],
  ['ALL', 'All'],
  ['LABELS', 'By label'],
  ['NODES', 'Selected'],
] as const;
type Selection = (typeof selections)[number][0];

const MinutesField = (props: { label: string; value: string; onChange: (minutes: string) => void }) => (
  <TextField type="number" min={1} max={1_440} {...props} />
);

export const StartMaintenanceDialog = ({
  cluster: { id: cluster, name, counts },
  nodes: initialNodeIds = [],
  onClose,
}: {
  cluster: ClusterSummary;
  /** The ids of preselected nodes. */
  nodes?: readonly string[];
  onClose: () => void;
}) => {
  const [, navigate] = useLocation();
  const defaultSelection = counts && counts.nodes > counts.managers ? 'WORKER' : 'ALL';
  const [selection, setSelection] = useState<Selection>(
    initialNodeIds.length > 0 ? 'NODES' : defaultSelection,
  );
  const [labels, setLabels] = useState('');
  const [selectedIds, setSelectedIds] = useState(initialNodeIds);
  const [proceed, setProceed] = useState<ProceedOn>('GO_AHEAD');
  const [hook, setHook] = useState('');
  const [maxUnavailable, setMaxUnavailable] = useState('1');
  const [drainMinutes, setDrainMinutes] = useState('10');
  const [backMinutes, setBackMinutes] = useState('60');
  const [workloadMinutes, setWorkloadMinutes] = useState('10');
  const [graceful, setGraceful] = useState(true);
  const [rebalance, setRebalance] = useState(false);
  const [managersFirst, setManagersFirst] = useState(false);
  const [loadBalancer, setLoadBalancer] = useState(emptyLoadBalancerDraft);
  const [remedyDialog, setRemedyDialog] = useState<ReactNode>(null);
  /** Each remedy that has ended repeats the dry run. */
  const [remedyCount, setRemedyCount] = useState(0);
  const remedy = useOnOperationEnd(() => setRemedyCount((count) => count + 1));
  const { data } = useLiveQuery(MaintenanceHooksDocument, {}, { topics: [] });
  const { items: nodes = [] } = useLiveList(
    MaintenanceNodesDocument,
    { cluster },
    (response) => response.nodes,
    {
      topics: ['node'],
    },
  );
  const hooks = data?.maintenanceHooks ?? [];
  const requiredLabels = parseLabels(labels);
  const matchingNodes = nodes.filter((node) => {
    if (selection === 'ALL') return true;
    if (selection === 'NODES') return selectedIds.includes(node.id);
    if (selection !== 'LABELS') return node.role === selection;
    return (
      requiredLabels.length > 0 &&
      requiredLabels.every(({ key, value }) =>
        node.labels.some((label) => label.key === key && label.value === value),
      )
    );
  });
  const selector = {
    ALL: { all: true },
    LABELS: { labels: requiredLabels },
    WORKER: null,
    MANAGER: null,
    NODES: null,
  };
  const action = createAction(
    useRequest(),
    RollMaintenanceDocument,
    {
      cluster,
      ...(selection === 'NODES'
        ? { nodes: [...selectedIds] }
        : { selector: selector[selection] ?? { role: selection as 'WORKER' | 'MANAGER' } }),
      maxUnavailable: Number(maxUnavailable),
      proceed,
      ...(proceed === 'HOOK' && { hook: hook || hooks[0] }),
      drainDeadlineSeconds: Number(drainMinutes) * 60,
      backDeadlineSeconds: Number(backMinutes) * 60,
      workloadDeadlineSeconds: Number(workloadMinutes) * 60,
      graceful,
      rebalance,
      managersFirst,
      ...toLoadBalancerInput(loadBalancer),
    },
    {
      title: 'Start maintenance',
      subject: matchingNodes.length > 0 ? `of ${plural(matchingNodes.length, 'node')}` : '',
      meaning: `Skep drains each node and ${proceed === 'GO_AHEAD' ? 'waits for you' : 'activates it again'}.`,
      confirm: name,
    },
  );
  const incompleteReason =
    (matchingNodes.length === 0 &&
      (selection === 'NODES' ? 'Select at least one node.' : 'No node matches. Change the selection.')) ||
    (![maxUnavailable, drainMinutes, backMinutes, workloadMinutes].every((item) => Number(item) >= 1) &&
      'Under Options, every number must be at least 1.');
  const options = {
    summary: `Options: ${maxUnavailable || 1} at a time`,
    fields: (
      <>
        <Checkbox
          label="Graceful"
          text="Moves tasks by each service’s update policy first. Services with local data stop and return with their node."
          isOn={graceful}
          onChange={setGraceful}
        />
        <Checkbox
          label="Rebalance at the end"
          text="Spreads uneven services again, with one extra replica at a time."
          isOn={rebalance}
          onChange={setRebalance}
        />
        <Checkbox
          label="Managers first"
          text="Choose this for an upgrade of Docker Engine. Otherwise workers come first, and the leader last."
          isOn={managersFirst}
          onChange={setManagersFirst}
        />
        <SelectField
          label="A drained node waits"
          value={proceed}
          choices={Object.entries(proceedLabels).filter(([value]) => value !== 'HOOK' || hooks.length > 0)}
          onChange={setProceed}
        />
        {proceed === 'HOOK' && hooks.length > 1 && (
          <SelectField label="Hook" value={hook} choices={hooks} onChange={setHook} />
        )}
        <TextField
          label="At the same time"
          hint="Counts all nodes that take no tasks."
          type="number"
          min={1}
          max={100}
          value={maxUnavailable}
          onChange={setMaxUnavailable}
          required
        />
        <FoldedFields summary="Load balancer">
          <LoadBalancerFields draft={loadBalancer} onChange={setLoadBalancer} />
        </FoldedFields>
        <FoldedFields summary="Time limits">
          <MinutesField label="Minutes to drain a node" value={drainMinutes} onChange={setDrainMinutes} />
          <MinutesField label="Minutes to come back" value={backMinutes} onChange={setBackMinutes} />
          <MinutesField
            label="Minutes for its services to recover"
            value={workloadMinutes}
            onChange={setWorkloadMinutes}
          />
        </FoldedFields>
      </>
    ),
  };
  if (remedyDialog) return <Fragment key="remedy">{remedyDialog}</Fragment>;
  const remedyProps: RemedyProps = {
    openDialog: (render) => setRemedyDialog(render(() => setRemedyDialog(null))),
    onStart: remedy.watch,
  };
  return (
    <ActionDialog
      action={withBriefDryRun({ ...action, key: `${action.key} ${remedyCount}` })}
      options={options}
      renderNotice={(brief) => <FoldedDryRun brief={brief} remedyProps={remedyProps} />}
      incompleteReason={incompleteReason}
      onStart={() => navigate('/nodes/maintenance')}
      onClose={onClose}
    >
      <div>
        <Choice label="Nodes" value={selection} choices={selections} onChange={setSelection} />
      </div>
      {selection === 'LABELS' && (
        <TextField
          label="Labels"
          hint="Nodes must have all."
          placeholder="zone=a"
          value={labels}
          onChange={setLabels}
        />
      )}
      {selection === 'NODES' && (
        <fieldset className="checks cols">
          <legend className="sr">Selected nodes</legend>
          <CheckboxList
            items={nodes.map(({ id, hostname }) => ({ id, name: hostname }))}
            selected={selectedIds}
            onChange={setSelectedIds}
          />
        </fieldset>
      )}
      {(selection === 'LABELS' || matchingNodes.length === 0) && (
        <p role="status" className="quiet">
          {matchingNodes.length === 0
            ? 'No node fits.'
            : `${formatNamesOrCount(
                matchingNodes.map(({ hostname }) => hostname),
                'node',
                6,
              )}.`}
        </p>
      )}
    </ActionDialog>
  );
};
