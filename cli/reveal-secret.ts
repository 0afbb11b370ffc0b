// Shows a join token or unlock key, with or without rotating it first.
import type { ExitStatus } from './exit-codes.ts';
import { type Finding, formatSteps, getCause, toFinding } from './output/format-finding.ts';
import { type ActionOptions, type ActionResult, reportResult } from './run-action.ts';
import { runInSequence } from './run-sequence.ts';
import type { Session } from './session.ts';

/**
 * Reading needs other permissions than rotating, so a caller that may only rotate still succeeds. With --quiet or
 * JSON, and after any other failure to read, the command fails, because a script would otherwise save an empty secret.
 *
 * @param name what the secret is called in a message, such as `unlock key`
 * @param rotate runs first if `options.rotate` is set
 */
export const revealSecret = async <Payload>(
  session: Session,
  options: ActionOptions & { rotate?: boolean },
  {
    name,
    rotate,
    reveal,
    lines,
  }: {
    name: string;
    rotate: () => Promise<ExitStatus>;
    reveal: () => Promise<ActionResult<Payload>>;
    lines: (operation: ActionResult<Payload>['operation'], payload: Payload) => readonly string[];
  },
): Promise<ExitStatus> => {
  const revealOrFail = async (): Promise<ExitStatus> => reportResult(session, await reveal(), lines);
  if (!options.rotate) return revealOrFail();
  const reportNotShown = (refusal: Finding): ExitStatus => {
    session.err(`The ${name} was rotated, but the new one is not shown: ${getCause(refusal)}`);
    for (const line of formatSteps(refusal)) session.err(line);
    return 'succeeded';
  };
  // The server refuses either the request or its operation, depending on which permission is missing.
  const revealIfPermitted = (): Promise<ExitStatus> =>
    reveal().then(
      (result) =>
        result.operation.failure?.code === 'FORBIDDEN'
          ? reportNotShown(result.operation.failure)
          : reportResult(session, result, lines),
      (error: Error & { code?: string }) => {
        if (error.code !== 'FORBIDDEN') throw error;
        return reportNotShown(toFinding(error));
      },
    );
  const isOutputParsed = session.quiet || session.format === 'json';
  const show = isOutputParsed ? revealOrFail : revealIfPermitted;
  return runInSequence(session, options, options.dryRun ? [rotate] : [rotate, show]);
};
