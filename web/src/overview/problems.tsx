// Lists problems, worst first, each with its duration, its cause and a button for the next step.

import { Link } from 'wouter';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { createMutationAction } from '../actions/mutation.ts';
import { capitalize } from '../activity/verbs.ts';
import type { ProblemSummary } from '../frame/situation.tsx';
import { useRequest } from '../live/live.tsx';
import { Button, LinkButton } from '../ui/button.tsx';
import { CopyField } from '../ui/copy-field.tsx';
import { Dialog, useDialog } from '../ui/dialog.tsx';
import { Mark } from '../ui/state.tsx';
import { formatTimeOrDate, TimeSpan } from '../ui/time.tsx';

const severityMarks = { ERROR: 'bad', WARNING: 'warn', NOTE: 'off' } as const;
const severityLabels = { ERROR: 'Problem', WARNING: 'Warning', NOTE: 'Advice' } as const;

/** Returns the URL of the object that has the problem. */
export const getSubjectHref = ({ subject: { kind, id, name }, clusterId }: ProblemSummary): string | null => {
  if (kind === 'NODE') return `/nodes/${id}`;
  if (kind === 'HOST') return `/hosts/${id}`;
  if (kind === 'SERVICE') return `/services/${clusterId}/${encodeURIComponent(name)}`;
  return null;
};

/** Converts the UTC times in a server message to local time. */
export const localizeTimes = (text: string): string =>
  text.replace(/(\d{4}-\d\d-\d\d) (\d\d:\d\d) UTC/g, (_, day: string, time: string) =>
    formatTimeOrDate(`${day}T${time}Z`),
  );

/** Formats a server message as a sentence. A leading object name is not capitalized. */
const toSentence = (text: string, { subject }: ProblemSummary): string =>
  `${text.startsWith(subject.name) ? text : capitalize(localizeTimes(text))}${/[.!?”"]$/.test(text) ? '' : '.'}`;

const NextStep = ({
  problem,
  isFirst,
  commandLabel = 'See what to do',
}: {
  problem: ProblemSummary;
  isFirst: boolean;
  commandLabel?: string;
}) => {
  const { what, nextStep } = problem;
  const { text, command, mutation } = nextStep;
  const request = useRequest();
  const openDialog = useDialog();
  const look = isFirst ? 'main' : undefined;
  const action =
    mutation && createMutationAction(request, mutation, { title: text, meaning: toSentence(what, problem) });
  const href = getSubjectHref(problem);
  if (action)
    return (
      <Button
        variant={look}
        onClick={() => openDialog((close) => <ActionDialog action={action} onClose={close} />)}
      >
        {text}
      </Button>
    );
  if (command)
    return (
      <Button
        variant={look}
        onClick={() =>
          openDialog((close) => (
            <Dialog
              title={toSentence(what, problem)}
              text={toSentence(text, problem)}
              onClose={close}
              footer={<Button onClick={close}>Close</Button>}
            >
              <CopyField text={command} label="command" />
            </Dialog>
          ))
        }
      >
        {commandLabel}
      </Button>
    );
  return href && <LinkButton href={href} variant={look}>{`Open ${problem.subject.name}`}</LinkButton>;
};

/** The step that gives something up. It is never the primary button. */
const AlternativeStep = ({ problem }: { problem: ProblemSummary }) =>
  problem.alternativeStep && (
    <NextStep
      problem={{ ...problem, nextStep: problem.alternativeStep }}
      isFirst={false}
      commandLabel={problem.alternativeStep.text}
    />
  );

const ProblemTitle = ({ problem }: { problem: ProblemSummary }) => {
  const { what, subject } = problem;
  const href = getSubjectHref(problem);
  if (!href || !what.startsWith(subject.name)) return capitalize(what);
  return (
    <>
      <Link href={href}>{subject.name}</Link>
      {what.slice(subject.name.length)}
    </>
  );
};

export const ProblemList = ({
  problems,
  getClusterName,
}: {
  problems: readonly ProblemSummary[];
  /** Returns the cluster's name. Pass it when the problems span several clusters. */
  getClusterName?: (problem: ProblemSummary) => string | undefined;
}) => (
  <ul className="list">
    {problems.map((problem, index) => {
      const { id, severity, since, cause, nextStep } = problem;
      return (
        <li key={id} data-problem={problem.kind}>
          <Mark is={severityMarks[severity]} label={severityLabels[severity]} />
          <div>
            <h3>
              <ProblemTitle problem={problem} />{' '}
              <span className="since">
                for <TimeSpan at={since} />
                {getClusterName && `, in ${getClusterName(problem)}`}
              </span>
            </h3>
            <p>
              {toSentence(cause, problem)}
              {!nextStep.mutation && !nextStep.command && ` ${toSentence(nextStep.text, problem)}`}
            </p>
          </div>
          <div className="acts">
            <NextStep problem={problem} isFirst={index === 0 && severity === 'ERROR'} />
            <AlternativeStep problem={problem} />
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
      <ProblemList problems={problems} />
    </section>
  );
