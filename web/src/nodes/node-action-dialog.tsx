// The dialog of an action on nodes: what this action asks beside the reason, and a safer way where there is one.
import { useState } from 'react';
import { PromotionCandidatesDocument } from '../../generated/documents.ts';
import { ActionDialog, type SaferAlternative } from '../actions/action-dialog.tsx';
import { useAsk, useLiveQuery } from '../live/live.tsx';
import type { LiveOperation } from '../live/store.ts';
import { useDialog } from '../ui/dialog.tsx';
import { Check, TextField } from '../ui/field.tsx';
import { type NodeActionName, nodeAction } from './node-actions.ts';
import type { NodeSeen } from './state.ts';

const deadlineSetting = 'skep-drain-minutes';
const defaultMinutes = '10';

export const NodeActionDialog = ({
  name,
  nodes,
  onStart,
  onClose,
}: {
  name: NodeActionName;
  nodes: readonly NodeSeen[];
  onStart?: () => void;
  onClose: () => void;
}) => {
  const ask = useAsk();
  const open = useDialog();
  /** A worker that could vote instead. */
  const standIn = useLiveQuery(
    PromotionCandidatesDocument,
    { cluster: nodes[0]?.cluster.id ?? '' },
    { topics: [], pause: name !== 'demote' },
  );
  // The last choice is the next one’s default.
  const [minutes, setMinutes] = useState(() => localStorage.getItem(deadlineSetting) ?? defaultMinutes);
  const [parallel, setParallel] = useState(false);
  const [force, setForce] = useState(false);
  const hasDeadline = name === 'drain' || name === 'decommission';
  const hasForce = name === 'remove' || name === 'decommission';
  const isValid = !hasDeadline || (Number(minutes) > 0 && Number(minutes) <= 1_440);
  const options = {
    ...(hasDeadline && isValid && { deadlineSeconds: Math.round(Number(minutes) * 60) }),
    ...(name === 'drain' && nodes.length > 1 && { parallel }),
    ...(hasForce && { force }),
  };
  const instead = (other: NodeActionName, on: readonly NodeSeen[]) => () =>
    open((close) => <NodeActionDialog name={other} nodes={on} onClose={close} />);
  const betterOf = ({ guards, impact }: LiveOperation): SaferAlternative | null => {
    const next = standIn.data?.nodes.edges[0]?.node;
    if (name === 'demote' && next && guards.some(({ guard }) => guard === 'NO_FAULT_TOLERANCE'))
      return {
        title: `Better: promote ${next.hostname} first`,
        text: 'Then one manager can still fail.',
        button: `Promote ${next.hostname}`,
        onChoose: instead('promote', [next]),
      };
    if (name === 'drain' && impact?.servicesWithGap?.length)
      return {
        title: 'Better, if you do not restart it: pause',
        text: 'It gets no new tasks, and nothing is interrupted.',
        button: 'Pause instead',
        onChoose: instead('pause', nodes),
      };
    return null;
  };
  return (
    <ActionDialog
      action={nodeAction(name, { ask, nodes, options })}
      getAlternative={betterOf}
      isComplete={isValid}
      onStart={() => {
        if (hasDeadline) localStorage.setItem(deadlineSetting, minutes);
        onStart?.();
      }}
      onClose={onClose}
    >
      {hasDeadline && (
        <TextField
          label="Time limit in minutes"
          hint="If tasks still run then, the operation fails and the node stays drained."
          type="number"
          min={1}
          max={1_440}
          value={minutes}
          onChange={setMinutes}
          required
        />
      )}
      {name === 'drain' && nodes.length > 1 && (
        <Check
          label="All at the same time"
          text="Faster, but more tasks are missing for a while. Otherwise one node after the other."
          isOn={parallel}
          onChange={setParallel}
        />
      )}
      {hasForce && (
        <Check
          label="By force"
          text="Also if the node is up, or does not answer."
          isOn={force}
          onChange={setForce}
        />
      )}
    </ActionDialog>
  );
};
