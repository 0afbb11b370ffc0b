// Describes an operation that did not succeed: the cause and its subjects, then the steps, then its id and codes.
import { isOpen } from '../../shared/operation-states.ts';
import { sh } from '../../shared/shell-quote.ts';
import { formatAction, formatTargetName } from '../cli-wording.ts';
import type { OperationFieldsFragment } from '../generated/documents.ts';
import { translateLegacyFailure } from '../legacy-wording.ts';
import {
  type Finding,
  formatCodes,
  formatSteps,
  formatSubjects,
  getCause,
  getRefusalCause,
  hasOwnTitle,
  isSameSubject,
  type Subject,
  withHeading,
} from './format-finding.ts';
import { formatManagerLines, toKebabCase } from './format-operation.ts';

type Operation = OperationFieldsFragment;
type Failure = Finding & { code: string };

const listBlockingGuards = ({ guards, overrides }: Operation): (Finding & { guard: string })[] =>
  guards.filter(({ guard }) => !overrides.includes(guard));

/** Returns null if guards caused the failure, because it then only repeats them. */
const getOwnFailure = (operation: Operation): Failure | null => {
  const code = operation.failure?.code;
  const isFromGuards = listBlockingGuards(operation).some(
    ({ guard }) => guard === code || (guard === 'MANAGER_OUTAGE' && code === 'WOULD_LOSE_QUORUM'),
  );
  return isFromGuards ? null : operation.failure;
};

const describeCause = ({ action, targets }: Operation, failure: Failure): string => {
  // Without a title, the message of PARTIAL starts with a count.
  const source =
    failure.code === 'PARTIAL' && !hasOwnTitle(failure)
      ? (targets.find((target) => target.state === 'FAILED' && target.failure)?.failure ?? failure)
      : failure;
  return hasOwnTitle(source)
    ? getRefusalCause(source, formatAction(action))
    : translateLegacyFailure(source.message, action);
};

const targetOutcomes: Readonly<Record<string, string>> = {
  SKIPPED: 'was skipped',
  UNKNOWN: 'has no known result',
};

/** The failure's own subjects, then the other targets that failed or were skipped. */
const listSubjects = ({ action, targets }: Operation, failure: Failure | null, cause: string): Subject[] => {
  const own = failure?.subjects ?? [];
  const others = (failure && targets.length === 1 ? [] : targets).flatMap((target): Subject[] => {
    if (!target.failure || own.some((subject) => isSameSubject(subject, target))) return [];
    const ownCause = getCause(target.failure);
    // The message of a target that was restored continues its name.
    const isRestored = target.state === 'SKIPPED' && target.failure.code === 'ROLLED_BACK';
    const outcome = isRestored ? '' : `${targetOutcomes[target.state] ?? 'failed'}: `;
    const detail = ownCause === cause ? null : `${outcome}${ownCause}`;
    return [{ kind: target.kind, name: target.name, detail, nextStep: null }];
  });
  return [...own, ...others].map((subject) => ({ ...subject, name: formatTargetName(subject.name, action) }));
};

/** The lines that say what went wrong. */
export const formatFailureCauses = (operation: Operation): string[] => {
  const { action, state } = operation;
  const failure = getOwnFailure(operation);
  const guards = listBlockingGuards(operation);
  const lines: string[] = [];
  if (failure || !operation.failure) {
    const cause = failure ? describeCause(operation, failure) : `${formatAction(action)} is ${state}`;
    const subjects = listSubjects(operation, failure, cause);
    lines.push(
      failure ? `Error: ${cause}` : cause,
      ...formatSubjects({ message: '', ...failure, title: cause, subjects }),
    );
  }
  for (const guard of guards) {
    const [heading, ...subjects] = withHeading(getCause(guard), formatSubjects(guard));
    lines.push(`Error: ${heading}`, ...subjects);
  }
  return guards.length === 0 ? lines : [...lines, ...formatManagerLines(operation)];
};

/** The findings whose steps say what to do, the best first. */
export const listAdviceFindings = (operation: Operation): Finding[] => {
  const { failure, targets } = operation;
  const blocking = listBlockingGuards(operation);
  const failed = targets.flatMap((target) => (target.state === 'FAILED' && target.failure) || []);
  // The hint of a refusal by guards is the API's override. Its steps are those of the guards, the safe ones first.
  return getOwnFailure(operation)
    ? [failure ?? [], blocking, failed].flat()
    : [failure ? { ...failure, hint: null } : [], blocking].flat();
};

/** Returns null unless a safety check has refused the operation. */
export const formatOverride = (operation: Operation): string | null => {
  if (listBlockingGuards(operation).length === 0) return null;
  // The next call needs the earlier overrides too.
  const names = [...new Set(operation.guards.map(({ guard }) => toKebabCase(guard)))].join(',');
  return sh`To do it anyway: --override ${names} --reason '…'`;
};

/** The lines that say what to do. */
export const formatFailureAdvice = (operation: Operation): string[] => {
  const { id, state, dryRun } = operation;
  const lines = [...new Set(listAdviceFindings(operation).flatMap(formatSteps))];
  const override = formatOverride(operation);
  if (override !== null) lines.push(override);
  if (!dryRun && isOpen(state))
    lines.push(sh`The operation continues. Follow it: skep op wait ${id}; cancel it: skep op cancel ${id}`);
  return lines;
};

export const listFailureCodes = (operation: Operation): string[] => {
  const { failure, targets } = operation;
  const codes = [failure, ...targets.map((target) => target.failure)].flatMap((each) => each?.code ?? []);
  return codes.length === 0 ? [] : [...codes, ...listBlockingGuards(operation).map(({ guard }) => guard)];
};

/** The last lines: the operation's id and its codes. */
export const formatFailureCodes = (operation: Operation): string[] => {
  const { id, state, dryRun } = operation;
  const codes = listFailureCodes(operation);
  return [
    ...(dryRun ? [] : [`Operation: ${id}`]),
    ...(codes.length > 0 ? [`${formatCodes(codes)} (${state})`] : []),
  ];
};

export const describeFailure = (operation: Operation): string =>
  [formatFailureCauses, formatFailureAdvice, formatFailureCodes]
    .flatMap((format) => format(operation))
    .join('\n');
