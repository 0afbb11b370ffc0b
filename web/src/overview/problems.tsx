// Lists problems, worst first. Each has its cause, one button and a menu, and its details are folded.
import type { ReactElement, ReactNode } from 'react';
import { Link } from 'wouter';
import { type ProblemSummary, useSituation } from '../frame/situation.tsx';
import { CrashLog, isCrash } from '../problems/crash-log.tsx';
import { describeCause, describeStep } from '../problems/problem-text.ts';
import { ControlButton } from '../problems/step-button.tsx';
import { getSubjectHref } from '../problems/step-link.ts';
import { useProblemControls } from '../problems/use-problem-controls.tsx';
import { isSelfExplanatory } from '../problems/use-step-control.tsx';
import { capitalize, plural } from '../ui/format.ts';
import { Menu } from '../ui/menu.tsx';
import { ServerText } from '../ui/server-text.tsx';
import { Mark } from '../ui/state.tsx';
import { formatTimeWithDay, TimeSpan } from '../ui/time.tsx';

const severityMarks = { ERROR: 'bad', WARNING: 'warn', NOTE: 'off' } as const;
const severityLabels = { ERROR: 'Problem', WARNING: 'Warning', NOTE: 'Advice' } as const;

/** Leaves out symptoms, which are listed under their cause. One whose cause the viewer cannot see stays. */
export const selectRootProblems = (problems: readonly ProblemSummary[]): ProblemSummary[] => {
  const ids = new Set(problems.map(({ id }) => id));
  return problems.filter(({ causedById }) => causedById === null || !ids.has(causedById));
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

/** @param hasButton without a button, the next step is shown outside of the details. */
const ProblemDetails = ({
  problem,
  hasButton,
}: {
  problem: ProblemSummary;
  hasButton: boolean;
}): ReactNode => {
  const { kind, symptoms, clusterId, nextStep, alternativeStep } = problem;
  const sentences = [
    hasButton && !isSelfExplanatory(nextStep) && describeStep(nextStep),
    alternativeStep && `Alternative: ${describeStep(alternativeStep)}`,
  ].flatMap((sentence) => sentence || []);
  if (sentences.length + symptoms.length === 0) return null;
  // The silent agents of managers are grouped under their unreadable cluster, but they are its cause.
  const relation = kind === 'CLUSTER_UNREACHABLE' ? 'related' : 'resulting';
  return (
    <details className="problem-details">
      <summary>
        Details{symptoms.length > 0 && ` and ${plural(symptoms.length, `${relation} problem`)}`}
      </summary>
      {sentences.map((sentence) => (
        <p key={sentence}>{sentence}</p>
      ))}
      {symptoms.length > 0 && (
        <ul aria-label={`${capitalize(relation)} problems`}>
          {symptoms.map((symptom) => (
            <li key={`${symptom.subject.id} ${symptom.what}`}>
              <ProblemTitle problem={{ ...symptom, clusterId }} />
              {symptom.summary && `: ${symptom.summary}`}
            </li>
          ))}
        </ul>
      )}
    </details>
  );
};

const ProblemRow = ({
  problem,
  crash,
  clusterName,
  isFirst,
  isOnSubjectPage,
}: {
  problem: ProblemSummary;
  crash: ProblemSummary | undefined;
  clusterName: string | undefined;
  isFirst: boolean;
  isOnSubjectPage: boolean;
}): ReactElement => {
  const { kind, what, severity, isPlanned, since, silencedUntil, nextStep } = problem;
  const { button, menu } = useProblemControls(problem, isOnSubjectPage);
  // The header of a node's page has the start of the outage, which is earlier than that of the problem.
  const showsStart = !(isOnSubjectPage && kind === 'NODE_DOWN');
  return (
    <li data-problem={kind}>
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
          {showsStart && (
            <span className="small quiet">
              {isPlanned ? 'Planned, began' : 'Began'} <TimeSpan at={since} /> ago
              {clusterName && `, in ${clusterName}`}
            </span>
          )}
        </div>
        <p>
          Cause: <ServerText text={describeCause(problem)} />
          {silencedUntil && ` Silenced until ${formatTimeWithDay(silencedUntil)}.`}
        </p>
        {!button && <p>{describeStep(nextStep)}</p>}
        {crash && <CrashLog key={`${crash.id} ${crash.cause}`} problem={crash} />}
        <ProblemDetails problem={problem} hasButton={button !== null} />
      </div>
      <div className="acts">
        {button && (
          <ControlButton control={button} variant={isFirst && severity === 'ERROR' ? 'main' : undefined} />
        )}
        {menu.length > 0 && <Menu label={`Other steps: ${what}`} items={menu} />}
      </div>
    </li>
  );
};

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
      {problems.map((problem, index) => (
        <ProblemRow
          key={problem.id}
          problem={problem}
          crash={crashes.get(problem.id)}
          clusterName={getClusterName?.(problem)}
          isFirst={index === 0}
          isOnSubjectPage={isOnSubjectPage}
        />
      ))}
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
