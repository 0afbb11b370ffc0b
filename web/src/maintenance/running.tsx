// One rolling maintenance that runs: where each node is, and what can be done.
import { Link } from 'wouter';
import type { Action } from '../actions/action.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { formatActor } from '../activity/sentence.ts';
import { useAsk } from '../live/live.tsx';
import { usePermission } from '../session/viewer.tsx';
import { Button } from '../ui/button.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { Section } from '../ui/page.tsx';
import { Progress } from '../ui/progress.tsx';
import { State, type StateName } from '../ui/state.tsx';
import { type Column, Table } from '../ui/table.tsx';
import { When } from '../ui/time.tsx';
import { plural, words } from '../ui/words.ts';
import { cancelAction, continueAction, pauseAction, resumeAction } from './steering.ts';
import { awaitedTurn, type Maintaining, type Progressing, progressOf } from './waiting.ts';

const phases: Readonly<Record<string, string>> = {
  DRAIN: 'Its tasks move away',
  GO_AHEAD: 'Drained',
  BACK: 'Should come back',
  ACTIVATE: 'Takes tasks again soon',
};

const stateOf = ({ state, phase, isWaiting }: Progressing): readonly [StateName, string] => {
  if (state === 'FAILED') return ['bad', 'Failed'];
  if (state === 'SUCCEEDED') return ['ok', 'Done'];
  if (isWaiting) return ['warn', 'Waits for you'];
  if (phase === null) return ['off', state === 'PENDING' ? 'Not started' : words(state)];
  return ['busy', phases[phase] ?? words(phase)];
};

export const Running = ({ maintaining }: { maintaining: Maintaining }) => {
  const ask = useAsk();
  const open = useDialog();
  const permission = usePermission();
  const whyNot = permission('maintenance:run');
  const { id, maintenance, cluster, progress, actor, startedAt, reason } = maintaining;
  const nodes = progressOf(maintaining);
  const waiting = nodes.filter(({ isWaiting }) => isWaiting);
  const turn = awaitedTurn(maintaining);
  const isPaused = maintenance?.pausedBy != null;
  const start = (action: Action) => () => open((close) => <ActionDialog action={action} onClose={close} />);
  const columns: readonly Column<Progressing>[] = [
    { title: 'Node', cell: ({ id: node, name }) => <Link href={`/nodes/${node}`}>{name}</Link> },
    {
      title: 'State',
      cell: (node) => {
        const [is, text] = stateOf(node);
        return (
          <span data-phase={node.phase}>
            <State is={is}>{text}</State>
          </span>
        );
      },
    },
    {
      title: 'Latest step',
      cell: ({ failure, detail }) => <span className="quiet">{failure ?? detail}</span>,
      from: 'm',
    },
    {
      title: '',
      cell: (node) =>
        node.isWaiting && (
          <Button
            label={`Continue with ${node.name}`}
            whyNot={whyNot}
            onClick={start(continueAction(ask, id, [node]))}
          >
            Continue
          </Button>
        ),
      isNumber: true,
    },
  ];
  return (
    <Section
      title={cluster?.name ?? 'Maintenance'}
      text={progress && `${progress.done} of ${progress.total} ${progress.unit}`}
      end={
        <span className="acts">
          <Button whyNot={whyNot} onClick={start(isPaused ? resumeAction(ask, id) : pauseAction(ask, id))}>
            {isPaused ? 'Resume' : 'Pause'}
          </Button>
          <Button whyNot={permission('operation:cancel')} onClick={start(cancelAction(ask, id))}>
            Stop
          </Button>
          {waiting.length > 1 && (
            <Button look="main" whyNot={whyNot} onClick={start(continueAction(ask, id, waiting))}>
              Continue with {waiting.length}
            </Button>
          )}
        </span>
      }
    >
      <Progress progress={progress} isOpen />
      <p className="quiet after">
        By {formatActor(actor)}, <When at={startedAt} />
        {reason && `: “${reason}”`}.{' '}
        {maintenance && `At most ${plural(maintenance.maxUnavailable, 'node')} at the same time.`}{' '}
        {isPaused ? `Paused by ${maintenance?.pausedBy}.` : turn && `The next node waits: ${turn}.`}{' '}
        <Link href={`/activity/${id}`}>All steps</Link>
      </p>
      <Table label="Nodes" items={nodes} columns={columns} isDense={false} />
    </Section>
  );
};
