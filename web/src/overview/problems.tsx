// Lists problems, worst first, each with its duration, its cause and a button for the next step.
import type { ReactNode } from 'react';
import { Link } from 'wouter';
import { type ProblemSummary, useSituation } from '../frame/situation.tsx';
import { ReplaceButton } from '../hosts/replace-button.tsx';
import { ChooseCopyButton } from '../problems/choose-copy-button.tsx';
import { findCopySteps } from '../problems/copy-steps.ts';
import { CrashLog, isCrash } from '../problems/crash-log.tsx';
import { DataLabelButtons } from '../problems/data-label-buttons.tsx';
import { isSelfExplanatory, StepButton } from '../problems/step-button.tsx';
import { getSubjectHref } from '../problems/step-link.ts';
import type { PlaceFilter } from '../session/grants.ts';
import { usePermission } from '../session/viewer.tsx';
import { Button, LinkButton } from '../ui/button.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { capitalize } from '../ui/format.ts';
import { Mark } from '../ui/state.tsx';
import { formatTimeWithDay, TimeSpan } from '../ui/time.tsx';
import { SilenceDialog } from './silence-dialog.tsx';

const severityMarks = { ERROR: 'bad', WARNING: 'warn', NOTE: 'off' } as const;
const severityLabels = { ERROR: 'Problem', WARNING: 'Warning', NOTE: 'Advice' } as const;

/** Leaves out symptoms, which are listed under their cause. One whose cause the viewer cannot see stays. */
export const selectRootProblems = (problems: readonly ProblemSummary[]): ProblemSummary[] => {
  const ids = new Set(problems.map(({ id }) => id));
  return problems.filter(({ causedById }) => causedById === null || !ids.has(causedById));
};

/** Converts the UTC times in a server message to local time. */
export const localizeTimes = (text: string): string =>
  text.replace(/(\d{4}-\d\d-\d\d) (\d\d:\d\d) UTC/g, (_, day: string, time: string) =>
    formatTimeWithDay(`${day}T${time}Z`),
  );

const toSentence = (text: string): string => `${localizeTimes(text)}${/[.!?”"]$/.test(text) ? '' : '.'}`;

const toProblemPlace = ({ clusterId, stack }: ProblemSummary): PlaceFilter => ({ cluster: clusterId, stack });

const describeStep = ({ text, ask }: ProblemSummary['nextStep']): string =>
  ask === null ? toSentence(text) : `${toSentence(text)} Ask ${ask}.`;

const NextStep = ({
  problem,
  isFirst,
  isOnSubjectPage,
}: {
  problem: ProblemSummary;
  isFirst: boolean;
  isOnSubjectPage: boolean;
}) => {
  const { kind, subject, nextStep, alternativeStep } = problem;
  const variant = isFirst ? 'main' : undefined;
  const copySteps = findCopySteps(problem);
  if (copySteps) return <ChooseCopyButton problem={problem} steps={copySteps} variant={variant} />;
  const href = getSubjectHref(problem);
  // The page of a node that is down has a guide with all steps.
  const hasGuide = kind === 'NODE_DOWN' && alternativeStep !== null;
  // The disk's page is useful even if the step is a command for the host.
  const view =
    kind === 'DISK_FULL' && !isOnSubjectPage ? ({ kind: 'NODE_DISK', ref: null } as const) : nextStep.view;
  if (!hasGuide && (nextStep.mutation || nextStep.command || view))
    return <StepButton problem={problem} step={{ ...nextStep, view }} variant={variant} />;
  return (
    href &&
    !isOnSubjectPage && (
      <LinkButton href={href} variant={variant}>
        {hasGuide ? 'How to get it back' : `Open ${subject.name}`}
      </LinkButton>
    )
  );
};

const AlternativeStep = ({ problem }: { problem: ProblemSummary }): ReactNode => {
  const { kind, alternativeStep } = problem;
  // The dialog that chooses a copy covers both steps.
  if (!alternativeStep || findCopySteps(problem)) return null;
  if (kind === 'UNPINNED_DATA' && alternativeStep.mutation) return <DataLabelButtons problem={problem} />;
  return <StepButton problem={problem} step={alternativeStep} />;
};

/** Each one reads from an agent and writes an audit record. The others are on the pages of their services. */
const maxCrashLogs = 3;

/** Maps the ids of listed problems to their crash, which for a bad commit is one of its symptoms. */
const useCrashes = (listed: readonly ProblemSummary[]): Map<string, ProblemSummary> => {
  const crashes = useSituation().problems.filter(isCrash);
  const entries = listed.flatMap(({ id, kind }) => {
    const crash = crashes.find((other) => (kind === 'SYNC_FAILED' ? other.causedById : other.id) === id);
    return crash ? [[id, crash] as const] : [];
  });
  return new Map(entries.slice(0, maxCrashLogs));
};

const SilenceButton = ({ problem }: { problem: ProblemSummary }) => {
  const openDialog = useDialog();
  const permissionError = usePermission()('problem:silence', toProblemPlace(problem));
  const { severity, isPlanned, causedById, silencedUntil, what } = problem;
  if (severity === 'NOTE' || isPlanned || causedById !== null || silencedUntil !== null) return null;
  return (
    <Button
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
  if (!what.startsWith(`${subject.name} `)) return capitalize(what);
  if (!href) return what;
  return (
    <>
      <Link href={href}>{subject.name}</Link>
      {what.slice(subject.name.length)}
    </>
  );
};

/** Longer lists start collapsed. */
const maxOpenSymptoms = 5;

/** The silent agents of managers are grouped under their unreadable cluster, but they are its cause. */
const Symptoms = ({ problem: { kind, symptoms, clusterId } }: { problem: ProblemSummary }) =>
  symptoms.length > 0 && (
    <details className="symptoms" open={symptoms.length <= maxOpenSymptoms}>
      <summary>
        {kind === 'CLUSTER_UNREACHABLE' ? 'Related' : 'As a result'} ({symptoms.length})
      </summary>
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
}) => {
  const crashes = useCrashes(problems);
  return (
    <ul className="list">
      {problems.map((problem, index) => {
        const { id, severity, isPlanned, since, cause, nextStep, alternativeStep } = problem;
        const crash = crashes.get(id);
        return (
          <li key={id} data-problem={problem.kind}>
            {isPlanned ? (
              <Mark is="off" label="Planned" />
            ) : (
              <Mark is={severityMarks[severity]} label={severityLabels[severity]} />
            )}
            <div>
              <div className="problem-title">
                <h3>
                  <ProblemTitle problem={problem} />
                </h3>
                <span className="small quiet">
                  {isPlanned ? 'Planned, began' : 'Began'} <TimeSpan at={since} /> ago
                  {getClusterName && `, in ${getClusterName(problem)}`}
                </span>
              </div>
              <p>
                Cause: {toSentence(cause)}
                {problem.silencedUntil && ` Silenced until ${formatTimeWithDay(problem.silencedUntil)}.`}
              </p>
              {!isSelfExplanatory(nextStep) && <p>{describeStep(nextStep)}</p>}
              {alternativeStep && !isSelfExplanatory(alternativeStep) && (
                <p>Alternative: {describeStep(alternativeStep)}</p>
              )}
              <Symptoms problem={problem} />
              {crash && <CrashLog key={`${crash.id} ${crash.cause}`} problem={crash} />}
            </div>
            <div className="acts">
              <NextStep
                problem={problem}
                isFirst={index === 0 && severity === 'ERROR'}
                isOnSubjectPage={isOnSubjectPage}
              />
              {problem.kind === 'NODE_DOWN' && alternativeStep?.view?.kind === 'NODE_DECOMMISSION' && (
                <ReplaceButton nodeId={problem.subject.id} />
              )}
              <AlternativeStep problem={problem} />
              <SilenceButton problem={problem} />
            </div>
          </li>
        );
      })}
    </ul>
  );
};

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
