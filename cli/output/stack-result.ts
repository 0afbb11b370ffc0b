// Prints what a deployment or rollback of a stack did.

import type { ExitStatus } from '../exit-codes.ts';
import { StackReportDocument, type StackReportFieldsFragment } from '../generated/documents.ts';
import { type ActionResult, reportResult } from '../run-action.ts';
import type { Session } from '../session.ts';

type Payload = { stackReport?: StackReportFieldsFragment | null };
type Step = StackReportFieldsFragment['steps'][number];

const pastTense = { CREATE: 'created', UPDATE: 'updated', KEEP: 'unchanged', REMOVE: 'removed' } as const;

const formatStep = ({ kind, name, action, note, image }: Step): string => {
  const details = [image?.replace(/@sha256:(.{12}).*/, '@sha256:$1'), note].filter((detail) => detail);
  return `${kind.toLowerCase()} ${name} ${pastTense[action]}${details.length > 0 ? ` (${details.join('; ')})` : ''}`;
};

const formatReport = (
  stack: string,
  { action, warnings }: ActionResult<Payload>['operation'],
  report: StackReportFieldsFragment,
): string[] => {
  const { steps, version, restoredVersion } = report;
  const target = restoredVersion === null ? 'its previous specs' : `version ${restoredVersion}`;
  if (warnings.some(({ code }) => code === 'NOTHING_CHANGED'))
    return [...steps.map(formatStep), `Nothing changed: ${stack} already runs ${target}.`];
  const summary =
    action === 'rollbackStack'
      ? [`Rolled ${stack} back to ${target}.`]
      : version === null
        ? []
        : [`Deployed ${stack} as version ${version}.`];
  return [...steps.map(formatStep), ...summary];
};

export const reportStackResult = async (
  session: Session,
  stack: string,
  result: ActionResult<Payload>,
): Promise<ExitStatus> => {
  const { id, state } = result.operation;
  const isPrinted = state === 'SUCCEEDED' && session.format !== 'json' && !session.quiet;
  // The response to the mutation lacks the version if the operation was still waiting to start.
  const known = result.payload.stackReport;
  const report =
    isPrinted && known?.version == null
      ? ((await session.request(StackReportDocument, { id })).operation?.stackReport ?? known)
      : known;
  return reportResult(session, result, () =>
    isPrinted && report ? formatReport(stack, result.operation, report) : [stack],
  );
};
