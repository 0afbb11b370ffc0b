// Describes remaining access in the warnings and failures of operations.

import { formatNames } from '../../../../shared/format-names.ts';
import { maxSubjects } from '../../../../shared/max-subjects.ts';
import { quoteForShell } from '../../../../shared/shell-quote.ts';
import { plural } from '../../../../shared/wording.ts';
import type { Operation, Warning } from '../../../operations/operation.ts';
import { formatSubject, type Subject, withMessage } from '../../../platform/finding.ts';
import type { NextStep } from '../../../platform/next-step.ts';
import type { Holder } from './holder.ts';
import type { AccessItem } from './item.ts';

/** Whoever is limited to the cluster of a stored operation can read it, so it names nothing of other clusters. */
const mayName = ({ clusterId, dryRun }: Operation, { isVisible, clusters }: AccessItem): boolean =>
  isVisible && (dryRun || clusterId === null || clusters?.includes(clusterId) === true);

const formatDetail = ({ detail, lastUsedAt }: AccessItem): string =>
  lastUsedAt === undefined
    ? detail
    : `${detail} (${lastUsedAt ? `last used ${lastUsedAt.toISOString()}` : 'never used'})`;

/**
 * @param summary is followed by the list of the items.
 * @param getDetail continues a sentence that starts with the name of the item.
 */
export const describeItems = (
  operation: Operation,
  summary: string,
  items: readonly AccessItem[],
  getDetail: (item: AccessItem) => string = formatDetail,
): { title: string; message: string; subjects: Subject[] } => {
  const named = items.filter((item) => mayName(operation, item));
  const subjects = named.slice(0, maxSubjects).map((item): Subject => {
    const { kind, id, name, nextStep } = item;
    return { kind, id, name, detail: getDetail(item), nextStep };
  });
  const title = [
    summary,
    ...(named.length > subjects.length ? [`These are the first ${subjects.length} of ${named.length}`] : []),
    ...(named.length < items.length ? ['Ask an admin of all clusters about what is not listed here'] : []),
  ].join('. ');
  const list = subjects.map(formatSubject).join('; ');
  return { title, message: list ? `${title}: ${list}` : title, subjects };
};

const describeEnrolments = (operation: Operation, { name }: Holder, open: readonly AccessItem[]): string => {
  if (!open.every((item) => mayName(operation, item)))
    return `${name} created install commands that can still add hosts. Ask an admin of all clusters to check them: skep enrolment ls`;
  const names = formatNames(
    open.map((item) => (item.name === item.id ? item.id : `${item.id} (${item.name})`)),
  );
  return `${name} created ${plural(open.length, 'install command')} that can still add hosts: ${names}. To revoke ${open.length === 1 ? 'it' : 'them'}, run: skep enrolment revoke ${open.map(({ id }) => quoteForShell(id)).join(' ')}`;
};

/**
 * Install commands have a warning of their own, because released programs know its code.
 * @param revokeStep is offered if it would revoke any of the items.
 */
export const warnAboutRemainingAccess = (
  operation: Operation,
  holder: Holder,
  items: readonly AccessItem[],
  revokeStep: NextStep | null = null,
): Warning[] => {
  const enrolments = items.filter(({ kind }) => kind === 'ENROLMENT');
  const others = items.filter(({ kind }) => kind !== 'ENROLMENT');
  const canRevoke = items.some(({ revocation, isVisible }) => revocation && isVisible);
  const common = { target: holder.id, nextSteps: revokeStep && canRevoke ? [revokeStep] : [] };
  const warnings: Warning[] = [];
  if (enrolments.length > 0)
    warnings.push({
      code: 'OPEN_ENROLMENTS',
      message: describeEnrolments(operation, holder, enrolments),
      ...common,
    });
  if (others.length > 0) {
    const { message, ...details } = describeItems(operation, `${holder.name} leaves access behind`, others);
    warnings.push(withMessage({ code: 'ACCESS_REMAINS', ...details, ...common }, message));
  }
  return warnings;
};
