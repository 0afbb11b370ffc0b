// Warns of the stacks whose last deployment or update failed.
import {
  describeFailedDeployment,
  describeLateFailure,
  describeRolledBackUpdates,
} from '../../shared/failed-deployment.ts';
import { toSingleLine } from '../../shared/printable.ts';
import { quoteForShell, sh } from '../../shared/shell-quote.ts';
import { OperationByIdDocument, type StacksQuery } from '../generated/documents.ts';
import type { Session } from '../session.ts';

type Stack = NonNullable<StacksQuery['stacks']>[number];

/** Servers up to 0.3.0 send no `rolledBackUpdates`. */
const listFailures = ({
  failedDeployment: failed,
  latestVersion,
  rolledBackUpdates = [],
}: Stack): string[] =>
  failed && latestVersion
    ? [
        `${describeFailedDeployment(failed, latestVersion, rolledBackUpdates)}. See: skep op show ${quoteForShell(failed.operationId)}`,
      ]
    : rolledBackUpdates.map(
        (update) =>
          `${describeRolledBackUpdates([update])}${update.cause ? `. Cause: ${update.cause}` : ''}. See: skep service ps ${quoteForShell(update.serviceName)}`,
      );

/** Returns null unless the deployment had succeeded, or if the caller may not read its operation. */
const findLateFailure = async (session: Session, stack: Stack): Promise<string | null> => {
  const { name, failedDeployment: failed, latestVersion, rolledBackUpdates = [] } = stack;
  if (!failed || latestVersion?.cause !== 'DEPLOY' || rolledBackUpdates.length > 0) return null;
  const result = await session.request(OperationByIdDocument, { id: failed.operationId }).catch(() => null);
  if (result?.operation?.state !== 'SUCCEEDED') return null;
  const step =
    failed.number > 1 ? sh`To roll it back: skep stack rollback ${name}` : sh`See: skep stack ps ${name}`;
  return `${describeLateFailure(failed)}. ${step}`;
};

/** Prints to standard error, so that the columns stay those of docker. */
export const printFailedDeployments = async (session: Session, stacks: readonly Stack[]): Promise<void> => {
  if (session.format === 'json' || session.template !== undefined) return;
  for (const stack of stacks) {
    const lateFailure = await findLateFailure(session, stack);
    for (const text of lateFailure ? [lateFailure] : listFailures(stack))
      session.err(toSingleLine(`Warning: ${stack.name}: ${text}`));
  }
};
