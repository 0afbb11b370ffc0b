// What is wrong, the worst first: what, since when, why, and one button for the next step.

import { Link } from 'wouter';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { createMutationAction } from '../actions/mutation.ts';
import { capitalize } from '../activity/verbs.ts';
import type { ProblemSummary } from '../frame/situation.tsx';
import { useAsk } from '../live/live.tsx';
import { Button, LinkButton } from '../ui/button.tsx';
import { Dialog, useDialog } from '../ui/dialog.tsx';
import { Paste } from '../ui/paste.tsx';
import { Mark } from '../ui/state.tsx';
import { Span, whenText } from '../ui/time.tsx';

const marks = { ERROR: 'bad', WARNING: 'warn', NOTE: 'off' } as const;
const marksInWords = { ERROR: 'Problem', WARNING: 'Warning', NOTE: 'Advice' } as const;

/** The page of what has the problem. */
export const hrefOfSubject = ({ subject: { kind, id, name }, clusterId }: ProblemSummary): string | null => {
  if (kind === 'NODE') return `/nodes/${id}`;
  if (kind === 'HOST') return `/hosts/${id}`;
  if (kind === 'SERVICE') return `/services/${clusterId}/${encodeURIComponent(name)}`;
  return null;
};

/** The server writes times in UTC. */
export const withLocalTimes = (text: string): string =>
  text.replace(/(\d{4}-\d\d-\d\d) (\d\d:\d\d) UTC/g, (_, day: string, time: string) =>
    whenText(`${day}T${time}Z`),
  );

/** A text of the server as a sentence. Names keep their first letter. */
const asSentence = (text: string, { subject }: ProblemSummary): string =>
  `${text.startsWith(subject.name) ? text : capitalize(withLocalTimes(text))}${/[.!?”"]$/.test(text) ? '' : '.'}`;

const NextStep = ({ problem, isFirst }: { problem: ProblemSummary; isFirst: boolean }) => {
  const { what, nextStep } = problem;
  const { text, command, mutation } = nextStep;
  const ask = useAsk();
  const open = useDialog();
  const look = isFirst ? 'main' : undefined;
  const action =
    mutation && createMutationAction(ask, mutation, { title: text, meaning: asSentence(what, problem) });
  const href = hrefOfSubject(problem);
  if (action)
    return (
      <Button look={look} onClick={() => open((close) => <ActionDialog action={action} onClose={close} />)}>
        {text}
      </Button>
    );
  if (command)
    return (
      <Button
        look={look}
        onClick={() =>
          open((close) => (
            <Dialog
              title={asSentence(what, problem)}
              text={asSentence(text, problem)}
              onClose={close}
              foot={<Button onClick={close}>Close</Button>}
            >
              <Paste text={command} label="command" />
            </Dialog>
          ))
        }
      >
        See what to do
      </Button>
    );
  return href && <LinkButton href={href} look={look}>{`Open ${problem.subject.name}`}</LinkButton>;
};

const What = ({ problem }: { problem: ProblemSummary }) => {
  const { what, subject } = problem;
  const href = hrefOfSubject(problem);
  if (!href || !what.startsWith(subject.name)) return capitalize(what);
  return (
    <>
      <Link href={href}>{subject.name}</Link>
      {what.slice(subject.name.length)}
    </>
  );
};

export const Problems = ({
  problems,
  clusterOf,
}: {
  problems: readonly ProblemSummary[];
  /** Names the cluster, where there are problems of several. */
  clusterOf?: (problem: ProblemSummary) => string | undefined;
}) => (
  <ul className="list">
    {problems.map((problem, index) => {
      const { id, severity, since, cause, nextStep } = problem;
      return (
        <li key={id} data-problem={problem.kind}>
          <Mark is={marks[severity]} label={marksInWords[severity]} />
          <div>
            <h3>
              <What problem={problem} />{' '}
              <span className="since">
                for <Span at={since} />
                {clusterOf && `, in ${clusterOf(problem)}`}
              </span>
            </h3>
            <p>
              {asSentence(cause, problem)}
              {!nextStep.mutation && !nextStep.command && ` ${asSentence(nextStep.text, problem)}`}
            </p>
          </div>
          <div className="acts">
            <NextStep problem={problem} isFirst={index === 0 && severity === 'ERROR'} />
          </div>
        </li>
      );
    })}
  </ul>
);

/** The problems at the top of a page. Renders nothing if there are none. */
export const ProblemsSection = ({ problems }: { problems: readonly ProblemSummary[] }) =>
  problems.length > 0 && (
    <section>
      <h2 className="sr">Problems</h2>
      <Problems problems={problems} />
    </section>
  );
