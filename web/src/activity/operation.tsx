// The page of an operation: its progress, its changes, and buttons to stop or undo it.

import { Link } from 'wouter';
import { formatActor } from '../../../shared/activity/describe-record.ts';
import { describeAction } from '../../../shared/activity/verbs.ts';
import { requiresConfirmation } from '../../../shared/confirmation.ts';
import { isFinal, isProgressMisleading } from '../../../shared/operation-states.ts';
import { getOwnReason } from '../../../shared/step-reason.ts';
import {
  OperationPageDocument,
  type OperationPageQuery,
  OperationRecordsDocument,
} from '../../generated/documents.ts';
import { listOtherFailedTargets } from '../actions/failed-targets.ts';
import { FindingList } from '../actions/finding-list.tsx';
import { type CodedFinding, listFindings } from '../actions/group-findings.ts';
import { useLiveQuery } from '../live/live.tsx';
import { FailedTaskLogs } from '../logs/failed-task-logs.tsx';
import { anywhere } from '../session/grants.ts';
import { usePermission } from '../session/viewer.tsx';
import { FailureText } from '../ui/failure-text.tsx';
import { capitalize, formatDuration, formatEnum, parseTargetName, plural } from '../ui/format.ts';
import { ErrorList, Loading } from '../ui/notice.tsx';
import { Page, Section } from '../ui/page.tsx';
import { formatProgress, Progress } from '../ui/progress.tsx';
import { ServerText } from '../ui/server-text.tsx';
import { State, type StateName } from '../ui/state.tsx';
import { Timestamp } from '../ui/time.tsx';
import { RecordChanges } from './record-changes.tsx';
import { ChangeRow } from './rows.tsx';
import { formatStepName } from './step-names.ts';
import { StopButton } from './stop.tsx';
import { canUndo, UndoButton } from './undo.tsx';

type Operation = NonNullable<OperationPageQuery['operation']>;

const stateNames: Readonly<Record<string, StateName>> = {
  SUCCEEDED: 'ok',
  DONE: 'ok',
  FAILED: 'bad',
  UNRESOLVED: 'warn',
  REFUSED: 'off',
  CANCELLED: 'off',
  SKIPPED: 'off',
};
const toStateName = (state: string): StateName => stateNames[state] ?? 'busy';

const formatOperationTitle = ({ action, state, targets, summaryParts }: Operation): string =>
  capitalize(isFinal(state) ? summaryParts.text : describeAction(action, targets, 'doing'));

/**
 * Links to the step's child operation, if any. Each part of a fleet document runs as a separate operation.
 */
const StepDetail = ({ detail, childOperationId }: { detail: string; childOperationId: string | null }) =>
  childOperationId ? (
    <>
      {' '}
      <Link href={`/activity/${childOperationId}`}>Show</Link>
    </>
  ) : (
    <span className="quiet">
      {' '}
      <ServerText text={detail} />
    </span>
  );

type Step = Operation['steps'][number];

const StepList = ({
  operation: { action, targets },
  steps,
}: {
  operation: Operation;
  steps: readonly Step[];
}) => {
  const findTargetName = (id: string | null): string | undefined => {
    const found = targets.find((target) => target.id !== null && target.id === id);
    return found && parseTargetName(action, found.name).name;
  };
  return (
    <ul className="lately">
      {steps.map(({ name, state, detail, childOperationId, target, startedAt, endedAt }) => {
        const subject = findTargetName(target);
        return (
          <ChangeRow
            key={`${name} ${target} ${startedAt}`}
            at={endedAt ?? startedAt}
            end={<State is={toStateName(state)}>{formatEnum(state)}</State>}
          >
            {capitalize(formatStepName(name))}
            {subject && !name.endsWith(`:${subject}`) && `${name.includes(':') ? '' : ':'} ${subject}`}
            {detail && (
              <StepDetail detail={detail} childOperationId={state === 'FAILED' ? null : childOperationId} />
            )}
          </ChangeRow>
        );
      })}
    </ul>
  );
};

/** Nothing was sent to Docker for these objects, and none of their steps failed or still runs. */
const findUnchangedTargets = (steps: readonly Step[]): Set<string | null> => {
  const skipped = steps.filter(({ name, state, target }) => name === 'send' && state === 'SKIPPED' && target);
  const targets = new Set(skipped.map(({ target }) => target));
  for (const { name, state, target } of steps)
    if (state !== 'SKIPPED' && (name === 'send' || state !== 'SUCCEEDED')) targets.delete(target);
  return targets;
};

const Steps = ({ operation }: { operation: Operation }) => {
  const { steps } = operation;
  if (steps.length === 0) return null;
  const unchanged = findUnchangedTargets(steps);
  const folded = steps.filter(({ target }) => unchanged.has(target));
  return (
    <Section title="Steps">
      <StepList operation={operation} steps={steps.filter(({ target }) => !unchanged.has(target))} />
      {folded.length > 0 && (
        <details className="past after">
          <summary>
            {plural(folded.length, 'step')} for {plural(unchanged.size, 'unchanged object')}
          </summary>
          <StepList operation={operation} steps={folded} />
        </details>
      )}
    </Section>
  );
};

const OperationButtons = ({ operation }: { operation: Operation }) => {
  const { id, summaryParts, state, actor } = operation;
  if (isFinal(state))
    return canUndo(operation) && (state === 'SUCCEEDED' || state === 'FAILED') ? (
      <UndoButton
        id={id}
        place={{ cluster: operation.cluster?.id, stack: operation.stack }}
        description={`This undoes what ${formatActor(actor)} did: ${summaryParts.text}.`}
      />
    ) : null;
  return <StopButton operation={operation} />;
};

const OperationChanges = ({ id }: { id: string }) => {
  const isAllowed = usePermission()('audit:read', anywhere) === null;
  const { data } = useLiveQuery(OperationRecordsDocument, { id }, { topics: ['audit'], pause: !isAllowed });
  const records = data?.auditLog.edges.map(({ node }) => node) ?? [];
  const outcome = records.find(({ phase }) => phase === 'OUTCOME');
  if (records.length === 0) return null;
  return (
    <Section
      title="What changed"
      end={records.map(({ seq }, index) => (
        <span key={seq}>
          {index > 0 && ', '}
          <Link href={`/activity/${seq}`}>Record {seq}</Link>
        </span>
      ))}
    >
      {outcome && outcome.changes.length > 0 ? (
        <RecordChanges record={outcome} />
      ) : (
        <p className="quiet">
          {outcome ? 'No changed values were recorded.' : 'The changes appear when the operation ends.'}
        </p>
      )}
    </Section>
  );
};

/** A safer way is of no use once the risk has been taken. */
const withoutSaferWays = (finding: CodedFinding): CodedFinding =>
  finding.isRisk
    ? {
        ...finding,
        nextSteps: [],
        subjects: finding.subjects.map((subject) => ({ ...subject, nextStep: null })),
      }
    : finding;

export const OperationPage = ({ id }: { id: string }) => {
  const { data, errors, loading, reload } = useLiveQuery(
    OperationPageDocument,
    { id },
    { topics: ['operation'] },
  );
  const path = [{ title: 'Activity', href: '/activity' }];
  if (loading) return <Loading what="the operation" />;
  const operation = data?.operation;
  if (!operation)
    return (
      <Page
        title="Operation not found"
        breadcrumbs={path}
        text="It may belong to a cluster or stack that you cannot see."
      >
        <ErrorList errors={errors} onRetry={reload} />
      </Page>
    );
  const { state, actor, startedAt, endedAt, progress, failure, guards, warnings, overrides } = operation;
  const reason = getOwnReason(operation);
  const otherFailures = listOtherFailedTargets(operation);
  const clusterId = operation.cluster?.id;
  // The failure of a refusal already states the safety checks that were not overridden. A warning can repeat one.
  const findings = listFindings({
    guards: guards.filter(({ guard }) => overrides.includes(guard)),
    warnings: warnings.filter(
      ({ code }) => !requiresConfirmation({ code }) || !guards.some(({ guard }) => guard === code),
    ),
  }).map(withoutSaferWays);
  const durationMs = endedAt === null ? null : Date.parse(endedAt) - Date.parse(startedAt);
  return (
    <Page
      title={formatOperationTitle(operation)}
      breadcrumbs={path}
      text={
        <>
          <State is={toStateName(state)}>{capitalize(formatEnum(state))}</State>
          {operation.unchanged && ', nothing changed'}
          {progress &&
            !isProgressMisleading(state, progress) &&
            `, ${formatProgress(isFinal(state) ? { ...progress, secondsLeft: null } : progress)}`}
          . By {formatActor(actor)}, <Timestamp at={startedAt} />
          {durationMs !== null && `, took ${formatDuration(durationMs)}`}
          {reason && `: “${reason}”`}
          {operation.parentOperationId && (
            <>
              . A step of <Link href={`/activity/${operation.parentOperationId}`}>another operation</Link>
            </>
          )}
        </>
      }
      actions={<OperationButtons operation={operation} />}
    >
      <div className="operation-notices" data-operation={state}>
        <Progress progress={progress} isRunning={!isFinal(state)} />
        {failure && (
          <div className="warning bad" role="alert" data-code={failure.code}>
            <FailureText failure={failure} clusterId={clusterId} />
          </div>
        )}
        {state === 'FAILED' && (
          <FailedTaskLogs
            operationId={id}
            place={{ cluster: operation.cluster?.id, stack: operation.stack }}
          />
        )}
        <FindingList findings={findings} clusterId={clusterId} />
        {findings.some(({ isGuard }) => isGuard) && (
          <p className="quiet">{formatActor(actor)} overrode the safety checks.</p>
        )}
      </div>
      <OperationChanges id={id} />
      {otherFailures.length > 0 && (
        <Section title="Failed">
          <ul className="list">
            {otherFailures.flatMap(({ id: target, name, failure: targetFailure }) =>
              targetFailure ? (
                <li key={`${target} ${name}`}>
                  <i className="mark bad" aria-hidden="true" />
                  <div>
                    <h3>{name}</h3>
                    <FailureText failure={targetFailure} clusterId={clusterId} />
                  </div>
                </li>
              ) : (
                []
              ),
            )}
          </ul>
        </Section>
      )}
      {operation.children.length > 0 && (
        <Section title="Parts">
          <ul className="lately">
            {operation.children.map((child) => (
              <li key={child.id}>
                <State is={toStateName(child.state)}>{''}</State>
                <Link href={`/activity/${child.id}`}>{capitalize(child.summary)}</Link>
              </li>
            ))}
          </ul>
        </Section>
      )}
      <Steps operation={operation} />
    </Page>
  );
};
