// The dialog for an action on nodes. It adds the action's own fields and suggests a safer alternative if
// there is one.
import { useState } from 'react';
import { PromotionCandidatesDocument } from '../../generated/documents.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { createGiveUpTexts, moveConsentTexts } from '../actions/consents.ts';
import type { SaferAlternative } from '../actions/dry-run-result.tsx';
import { listFindings } from '../actions/group-findings.ts';
import { useSituation } from '../frame/situation.tsx';
import { useLiveQuery, useRequest } from '../live/live.tsx';
import type { LiveOperation } from '../live/store.ts';
import { useDataChoice } from '../local-data/use-data-choice.tsx';
import { NodeMaintenanceDialog } from '../maintenance/node-dialog.tsx';
import { StartMaintenanceDialog } from '../maintenance/start-dialog.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { Checkbox, TextField } from '../ui/field.tsx';
import type { FindingStep } from '../ui/finding.ts';
import { createNodeAction, formatNodeNames, type NodeActionName } from './node-actions.ts';
import type { NodeSummary } from './state.ts';

const deadlineStorageKey = 'skep-drain-minutes';
const defaultMinutes = '10';

export const NodeActionDialog = ({
  name,
  nodes,
  onStart,
  onClose,
}: {
  name: NodeActionName;
  nodes: readonly NodeSummary[];
  onStart?: () => void;
  onClose: () => void;
}) => {
  const request = useRequest();
  const openDialog = useDialog();
  const cluster = useSituation().clusters.find(({ id }) => id === nodes[0]?.cluster.id);
  const onlyNode = nodes.length === 1 ? nodes[0] : undefined;
  /** Finds a worker that could replace the demoted manager. */
  const promotionCandidates = useLiveQuery(
    PromotionCandidatesDocument,
    { cluster: nodes[0]?.cluster.id ?? '' },
    { topics: [], pause: name !== 'demote' },
  );
  // The last value used is the default.
  const [minutes, setMinutes] = useState(() => localStorage.getItem(deadlineStorageKey) ?? defaultMinutes);
  const [parallel, setParallel] = useState(false);
  const [graceful, setGraceful] = useState(true);
  const [force, setForce] = useState(false);
  const [forget, setForget] = useState(false);
  const dataChoice = useDataChoice(
    nodes[0]?.cluster.id,
    name === 'decommission' && nodes.every(({ status }) => status.state === 'READY'),
  );
  const hasDeadline = name === 'drain' || name === 'decommission';
  const hasForce = name === 'remove' || name === 'decommission';
  const isValid = !hasDeadline || (Number(minutes) > 0 && Number(minutes) <= 1_440);
  const options = {
    ...(hasDeadline && isValid && { deadlineSeconds: Math.round(Number(minutes) * 60) }),
    ...(hasDeadline && { graceful }),
    ...(name === 'drain' && nodes.length > 1 && { parallel }),
    ...(hasForce && { force }),
    ...(forget && { forget }),
    ...dataChoice.input,
  };
  const switchTo = (otherAction: NodeActionName, targets: readonly NodeSummary[]) => () =>
    openDialog((close) => <NodeActionDialog name={otherAction} nodes={targets} onClose={close} />);
  const getAlternative = ({ guards, warnings, impact }: LiveOperation): SaferAlternative | null => {
    const candidate = promotionCandidates.data?.nodes.edges[0]?.node;
    if (name === 'demote' && candidate && guards.some(({ guard }) => guard === 'NO_FAULT_TOLERANCE'))
      return {
        title: `Better: promote ${candidate.hostname} first`,
        text: 'Then one manager can still fail.',
        button: `Promote ${candidate.hostname}`,
        replaces: ({ mutation }) => mutation?.name === 'promoteNodes',
        onChoose: switchTo('promote', [candidate]),
      };
    const isWithdrawal = ({ mutation }: FindingStep): boolean =>
      (mutation?.input as { withdraw?: boolean } | undefined)?.withdraw === true;
    if (name === 'activate' && warnings.some(({ nextSteps }) => nextSteps.some(isWithdrawal)))
      return {
        title: 'Only done with your own work?',
        text: 'The other requests then stay.',
        button: 'Withdraw my request',
        isPreferred: true,
        replaces: isWithdrawal,
        onChoose: switchTo('withdraw', nodes),
      };
    const canKeepData = listFindings({ guards, warnings }).some(
      ({ code, nextSteps }) =>
        code === 'LOCAL_DATA' &&
        nextSteps.some(({ mutation, ask }) => mutation?.name === 'rollMaintenance' && !ask),
    );
    if (name === 'drain' && canKeepData && cluster)
      return {
        title: 'Only rebooting?',
        text: 'Maintenance keeps the data.',
        button: 'Start maintenance',
        isPreferred: true,
        replaces: ({ mutation }) => mutation?.name === 'rollMaintenance',
        onChoose: () =>
          openDialog((close) =>
            onlyNode ? (
              <NodeMaintenanceDialog node={onlyNode} onClose={close} />
            ) : (
              <StartMaintenanceDialog cluster={cluster} nodes={nodes.map(({ id }) => id)} onClose={close} />
            ),
          ),
      };
    if (name === 'drain' && impact?.servicesWithGap?.length)
      return {
        title: 'Not rebooting? Pause instead',
        text: 'It gets no new tasks, and nothing is interrupted.',
        button: 'Pause instead',
        onChoose: switchTo('pause', nodes),
      };
    return null;
  };
  const forceField = hasForce && (
    <Checkbox
      label="By force"
      text="Also if the node is up, or does not answer."
      isOn={force}
      onChange={setForce}
    />
  );
  const drainOptions = {
    summary: `Options: ${[graceful ? 'graceful' : 'not graceful', `${minutes} min limit`, parallel && 'all at once', force && 'by force', forget && 'forget the host'].filter(Boolean).join(', ')}`,
    fields: (
      <>
        {name === 'decommission' && dataChoice.optionFields}
        <Checkbox
          label="Graceful"
          text="Moves tasks by each service’s update policy first. If replacements fail, the node and the services are restored."
          isOn={graceful}
          onChange={setGraceful}
        />
        <TextField
          label="Time limit in minutes"
          hint="If tasks still run on the node then, the operation fails."
          type="number"
          min={1}
          max={1_440}
          value={minutes}
          onChange={setMinutes}
          required
        />
        {name === 'drain' && nodes.length > 1 && (
          <Checkbox
            label="All at the same time"
            text="Faster, but more tasks are missing for a while. Otherwise one node after the other."
            isOn={parallel}
            onChange={setParallel}
          />
        )}
        {forceField}
        {name === 'decommission' && (
          <Checkbox
            label="Forget the host"
            text="Also deletes its record in Skep and refuses its agent. Otherwise it stays listed as decommissioned."
            isOn={forget}
            onChange={setForget}
          />
        )}
      </>
    ),
  };
  const consentTexts = dataChoice.input.moveData
    ? {
        ...createGiveUpTexts(`Give up the data that stays on ${formatNodeNames(nodes)}`),
        ...moveConsentTexts,
      }
    : createGiveUpTexts(`Give up the data on ${formatNodeNames(nodes)}`);
  return (
    <ActionDialog
      action={createNodeAction(name, { request, nodes, options })}
      getAlternative={name === 'decommission' ? dataChoice.getAlternative : getAlternative}
      consentTexts={name === 'activate' || name === 'withdraw' ? undefined : consentTexts}
      renderObstacle={dataChoice.renderObstacle}
      options={hasDeadline ? drainOptions : undefined}
      incompleteReason={!isValid && 'Under Options, enter a time limit of 1 to 1440 minutes.'}
      onStart={() => {
        if (hasDeadline) localStorage.setItem(deadlineStorageKey, minutes);
        onStart?.();
      }}
      onClose={onClose}
    >
      {!hasDeadline && forceField}
      {dataChoice.fields}
    </ActionDialog>
  );
};
