// Starting a rolling maintenance: which nodes, how many at once, and what a drained node waits for.
import '../style/form.css';
import { useState } from 'react';
import {
  MaintenanceHooksDocument,
  MaintenanceNodesDocument,
  type ProceedOn,
  RollMaintenanceDocument,
} from '../../generated/documents.ts';
import { createAction } from '../actions/action.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import type { ClusterSummary } from '../frame/situation.tsx';
import { useAsk, useLiveList, useLiveQuery } from '../live/live.tsx';
import { Check, Choice, Field, TextField } from '../ui/field.tsx';
import { names, plural } from '../ui/words.ts';

const proceeds: Readonly<Record<ProceedOn, string>> = {
  GO_AHEAD: 'until you continue on this page',
  RESTART: 'until Docker or the host has restarted',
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

const labelsOf = (text: string): { key: string; value: string }[] =>
  text
    .split(/[\s,]+/)
    .filter(Boolean)
    .map((label) => {
      const [key = '', ...value] = label.split('=');
      return { key, value: value.join('=') };
    });

export const StartDialog = ({
  cluster: { id: cluster, name },
  nodes: given = [],
  onClose,
}: {
  cluster: ClusterSummary;
  /** Ids of nodes that are selected already. */
  nodes?: readonly string[];
  onClose: () => void;
}) => {
  const [selection, setSelection] = useState<Selection>(given.length > 0 ? 'NODES' : 'WORKER');
  const [labels, setLabels] = useState('');
  const [chosen, setChosen] = useState(given);
  const [proceed, setProceed] = useState<ProceedOn>('GO_AHEAD');
  const [hook, setHook] = useState('');
  const [most, setMost] = useState('1');
  const [drainMinutes, setDrainMinutes] = useState('10');
  const [backMinutes, setBackMinutes] = useState('60');
  const { data } = useLiveQuery(MaintenanceHooksDocument, {}, { topics: [] });
  const { items: nodes = [] } = useLiveList(MaintenanceNodesDocument, { cluster }, (found) => found.nodes, {
    topics: ['node'],
  });
  const hooks = data?.maintenanceHooks ?? [];
  const wanted = labelsOf(labels);
  const fitting = nodes.filter((node) => {
    if (selection === 'ALL') return true;
    if (selection === 'NODES') return chosen.includes(node.id);
    if (selection !== 'LABELS') return node.role === selection;
    return (
      wanted.length > 0 &&
      wanted.every(({ key, value }) => node.labels.some((has) => has.key === key && has.value === value))
    );
  });
  const selector = {
    ALL: { all: true },
    LABELS: { labels: wanted },
    WORKER: null,
    MANAGER: null,
    NODES: null,
  };
  const action = createAction(
    useAsk(),
    RollMaintenanceDocument,
    {
      cluster,
      ...(selection === 'NODES'
        ? { nodes: [...chosen] }
        : { selector: selector[selection] ?? { role: selection as 'WORKER' | 'MANAGER' } }),
      maxUnavailable: Number(most),
      proceed,
      ...(proceed === 'HOOK' && { hook: hook || hooks[0] }),
      drainDeadlineSeconds: Number(drainMinutes) * 60,
      backDeadlineSeconds: Number(backMinutes) * 60,
    },
    {
      title: 'Start maintenance',
      subject: `of ${plural(fitting.length, 'node')}`,
      meaning:
        'Skep drains a few nodes at a time, waits while you work on them, and activates them again. Workers come first, the leader last.',
      permission: 'maintenance:run',
      confirm: name,
    },
  );
  const isComplete =
    fitting.length > 0 && [most, drainMinutes, backMinutes].every((each) => Number(each) >= 1);
  return (
    <ActionDialog action={action} isComplete={isComplete} onClose={onClose}>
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
          {nodes.map(({ id, hostname }) => (
            <Check
              key={id}
              label={hostname}
              isOn={chosen.includes(id)}
              onChange={(isOn) => setChosen(isOn ? [...chosen, id] : chosen.filter((each) => each !== id))}
            />
          ))}
        </fieldset>
      )}
      <p role="status" className="quiet">
        {fitting.length === 0
          ? 'No node fits.'
          : `${names(
              fitting.map(({ hostname }) => hostname),
              'node',
              6,
            )}.`}
      </p>
      <Field label="A drained node waits">
        <select
          value={proceed}
          onChange={({ currentTarget }) => setProceed(currentTarget.value as ProceedOn)}
        >
          {(Object.keys(proceeds) as ProceedOn[])
            .filter((value) => value !== 'HOOK' || hooks.length > 0)
            .map((value) => (
              <option key={value} value={value}>
                {proceeds[value]}
              </option>
            ))}
        </select>
      </Field>
      {proceed === 'HOOK' && hooks.length > 1 && (
        <Field label="Hook">
          <select value={hook} onChange={({ currentTarget }) => setHook(currentTarget.value)}>
            {hooks.map((each) => (
              <option key={each}>{each}</option>
            ))}
          </select>
        </Field>
      )}
      <TextField
        label="At the same time"
        hint="Counts all nodes that take no tasks."
        type="number"
        min={1}
        max={100}
        value={most}
        onChange={setMost}
        required
      />
      <details className="past">
        <summary>Time limits</summary>
        <div className="group">
          <TextField
            label="Minutes to drain a node"
            type="number"
            min={1}
            max={1_440}
            value={drainMinutes}
            onChange={setDrainMinutes}
          />
          <TextField
            label="Minutes to come back"
            type="number"
            min={1}
            max={1_440}
            value={backMinutes}
            onChange={setBackMinutes}
          />
        </div>
      </details>
    </ActionDialog>
  );
};
