// Lists problems, worst first, each with its duration, its cause and a button for the next step.
import { Link } from 'wouter';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { createMutationAction } from '../actions/mutation.ts';
import { capitalize } from '../activity/verbs.ts';
import type { ProblemSummary } from '../frame/situation.tsx';
import { useRequest } from '../live/live.tsx';
import { getDiskUsageHref } from '../nodes/machine.ts';
import type { PlaceFilter } from '../session/grants.ts';
import { usePermission } from '../session/viewer.tsx';
import { Button, LinkButton } from '../ui/button.tsx';
import { CopyField } from '../ui/copy-field.tsx';
import { Dialog, useDialog } from '../ui/dialog.tsx';
import { Mark } from '../ui/state.tsx';
import { formatTimeOrDate, TimeSpan } from '../ui/time.tsx';
import { SilenceDialog } from './silence-dialog.tsx';

const severityMarks = { ERROR: 'bad', WARNING: 'warn', NOTE: 'off' } as const;
const severityLabels = { ERROR: 'Problem', WARNING: 'Warning', NOTE: 'Advice' } as const;

/** Leaves out symptoms, which are listed under their cause. One whose cause the viewer cannot see stays. */
export const selectRootProblems = (problems: readonly ProblemSummary[]): ProblemSummary[] => {
  const ids = new Set(problems.map(({ id }) => id));
  return problems.filter(({ causedById }) => causedById === null || !ids.has(causedById));
};

/** Returns the URL of the object that has the problem. */
export const getSubjectHref = ({
  subject: { kind, id, name },
  clusterId,
}: Pick<ProblemSummary, 'subject' | 'clusterId'>): string | null => {
  if (kind === 'NODE' || kind === 'HOST') return `/nodes/${id}`;
  if (kind === 'REPOSITORY') return '/settings/repositories';
  if (kind === 'SERVICE') return `/services/${clusterId}/${encodeURIComponent(name)}`;
  if (kind === 'STACK') return `/stacks/${clusterId}/${encodeURIComponent(name)}`;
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

const toProblemPlace = ({ clusterId, stack }: ProblemSummary): PlaceFilter => ({ cluster: clusterId, stack });

const NextStep = ({
  problem,
  isFirst,
  isOnSubjectPage = false,
  commandLabel = 'See what to do',
}: {
  problem: ProblemSummary;
  isFirst: boolean;
  isOnSubjectPage?: boolean;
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
  const checkPermission = usePermission();
  // The page of a node that is down has a guide with all steps.
  if (problem.kind === 'NODE_DOWN' && problem.alternativeStep && href)
    return (
      !isOnSubjectPage && (
        <LinkButton href={href} variant={look}>
          How to get it back
        </LinkButton>
      )
    );
  if (problem.kind === 'DISK_FULL' && !isOnSubjectPage)
    return (
      <LinkButton href={getDiskUsageHref(problem.subject.id)} variant={look}>
        Free disk space
      </LinkButton>
    );
  if (action)
    return (
      <Button
        disabledReason={checkPermission(action.permission, toProblemPlace(problem))}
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
  return (
    href &&
    !isOnSubjectPage && <LinkButton href={href} variant={look}>{`Open ${problem.subject.name}`}</LinkButton>
  );
};

/** The step that gives something up. It is never the primary button. */
const AlternativeStep = ({ problem }: { problem: ProblemSummary }) =>
  problem.alternativeStep && (
    <NextStep
      problem={{ ...problem, nextStep: problem.alternativeStep, alternativeStep: null }}
      isFirst={false}
      commandLabel={problem.alternativeStep.text}
    />
  );

const SilenceButton = ({ problem }: { problem: ProblemSummary }) => {
  const openDialog = useDialog();
  const permissionError = usePermission()('problem:silence', toProblemPlace(problem));
  const { severity, causedById, silencedUntil, what } = problem;
  if (severity === 'NOTE' || causedById !== null || silencedUntil !== null) return null;
  return (
    <Button
      variant="bare"
      label={`Silence: ${what}`}
      disabledReason={permissionError}
      onClick={() => openDialog((close) => <SilenceDialog problem={problem} onClose={close} />)}
    >
      Silence
    </Button>
  );
};

const ProblemTitle = ({ problem }: { problem: Pick<ProblemSummary, 'what' | 'subject' | 'clusterId'> }) => {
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

/** Longer lists start collapsed. */
const maxOpenSymptoms = 5;

const Symptoms = ({ problem: { symptoms, clusterId } }: { problem: ProblemSummary }) =>
  symptoms.length > 0 && (
    <details className="symptoms" open={symptoms.length <= maxOpenSymptoms}>
      <summary>As a result ({symptoms.length})</summary>
      <ul>
        {symptoms.map((symptom) => (
          <li key={`${symptom.subject.id} ${symptom.what}`}>
            <ProblemTitle problem={{ ...symptom, clusterId }} />
            {symptom.summary && `: ${symptom.summary}`}
          </li>
        ))}
      </ul>
    </details>
  );

export const ProblemList = ({
  problems,
  getClusterName,
  isOnSubjectPage = false,
}: {
  problems: readonly ProblemSummary[];
  /** Omits the buttons that lead to the page of the problem's subject. */
  isOnSubjectPage?: boolean;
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
                started <TimeSpan at={since} /> ago
                {getClusterName && `, in ${getClusterName(problem)}`}
              </span>
            </h3>
            <p>
              {toSentence(cause, problem)}
              {!nextStep.mutation && !nextStep.command && ` ${toSentence(nextStep.text, problem)}`}
              {problem.isPlanned && ' This is part of a running maintenance.'}
              {problem.silencedUntil && ` Silenced until ${formatTimeOrDate(problem.silencedUntil)}.`}
            </p>
            <Symptoms problem={problem} />
          </div>
          <div className="acts">
            <NextStep
              problem={problem}
              isFirst={index === 0 && severity === 'ERROR'}
              isOnSubjectPage={isOnSubjectPage}
            />
            <AlternativeStep problem={problem} />
            <SilenceButton problem={problem} />
          </div>
        </li>
      );
    })}
  </ul>
);

/** The problems at the top of a page. Renders nothing if there are none. */
export const ProblemsSection = ({
  problems,
  isOnSubjectPage = false,
}: {
  problems: readonly ProblemSummary[];
  isOnSubjectPage?: boolean;
}) =>
  problems.length > 0 && (
    <section>
      <h2 className="sr">Problems</h2>
      <ProblemList problems={problems} isOnSubjectPage={isOnSubjectPage} />
    </section>
  );
