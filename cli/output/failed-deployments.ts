// Warns of the stacks whose last deployment or update failed.
import { describeFailedDeployment, describeRolledBackUpdates } from '../../shared/failed-deployment.ts';
import type { StacksQuery } from '../generated/documents.ts';
import type { Session } from '../session.ts';
import { toSingleLine } from './printable.ts';

type Stack = NonNullable<StacksQuery['stacks']>[number];

/** Servers up to 0.3.0 send no `rolledBackUpdates`. */
const listFailures = ({
  failedDeployment: failed,
  latestVersion,
  rolledBackUpdates = [],
}: Stack): string[] =>
  failed && latestVersion
    ? [
        `${describeFailedDeployment(failed, latestVersion, rolledBackUpdates)}. See: skep op show ${failed.operationId}`,
      ]
    : rolledBackUpdates.map(
        (update) =>
          `${describeRolledBackUpdates([update])}${update.cause ? `. Cause: ${update.cause}` : ''}. See: skep service ps ${update.serviceName}`,
      );

/** Prints to standard error, so that the columns stay those of docker. */
export const printFailedDeployments = (session: Session, stacks: readonly Stack[]): void => {
  if (session.quiet || session.format === 'json' || session.template !== undefined) return;
  for (const stack of stacks)
    for (const text of listFailures(stack)) session.err(toSingleLine(`Warning: ${stack.name}: ${text}`));
};
