// Warns of the stacks whose last deployment failed.
import { describeFailedDeployment } from '../../shared/failed-deployment.ts';
import type { StacksQuery } from '../generated/documents.ts';
import type { Session } from '../session.ts';
import { toSingleLine } from './printable.ts';

/** Prints to standard error, so that the columns stay those of docker. */
export const printFailedDeployments = (
  session: Session,
  stacks: NonNullable<StacksQuery['stacks']>,
): void => {
  if (session.quiet || session.format === 'json' || session.template !== undefined) return;
  for (const { name, failedDeployment: failed, latestVersion } of stacks)
    if (failed && latestVersion)
      session.err(
        toSingleLine(
          `Warning: ${name}: ${describeFailedDeployment(failed, latestVersion)}. See: skep op show ${failed.operationId}`,
        ),
      );
};
