// The options and subcommands that `skep webhook` and `skep notify` have in common.
import type { Command } from 'commander';
import { sh } from '../../shared/shell-quote.ts';
import { usageError } from '../cli-error.ts';
import { addSubcommand, type CliRuntime } from '../command.ts';
import { RotateWebhookSecretDocument } from '../generated/documents.ts';
import { capitalize, formatTimeFor } from '../output/print.ts';
import { checkSecretOutput, outputSecret } from '../output/secret-output.ts';
import { performAction, reportResult } from '../run-action.ts';
import type { Session } from '../session.ts';
import { parseDuration, readOrPromptKey } from '../values.ts';

type ResolveReceiver = (session: Session, ref: string) => Promise<{ id: string; name: string }>;

export const addOutputOption = (command: Command): Command =>
  command.option('-o, --output <file>', 'write the secret to a new file that only you can read');

export const readUrl = async (path: string): Promise<string> => {
  // The error does not repeat the URL, which may contain a secret, because error output may be logged.
  if (/^\w+:\/\//.test(path))
    throw usageError(
      '--url-file takes a file, not a URL. Other users of this machine can see URLs in arguments.',
      'Save the URL in a file that only you can read, or pipe it: --url-file -',
    );
  return readOrPromptKey(path, 'URL (not shown as you paste it): ', 'URL');
};

export const addRotateSecret = (
  runtime: CliRuntime,
  group: Command,
  argument: 'webhook' | 'channel',
  resolve: ResolveReceiver,
): void => {
  addSubcommand<{ overlap?: number; output?: string }>(
    runtime,
    group,
    `rotate <${argument}>`,
    {
      summary: 'Rotate the signing secret; both secrets work during the overlap',
      isAction: true,
      examples: [
        `${group.name()} rotate pager --overlap 48h --output pager.secret`,
        `${group.name()} rotate pager --overlap 0 -q --reason 'it was in a log'`,
      ],
    },
    (command) =>
      addOutputOption(
        command.option(
          '--overlap <duration>',
          'how long the old secret stays valid; default 24h',
          parseDuration,
        ),
      ),
    async (session, [ref = ''], options) => {
      checkSecretOutput(session, options.output);
      const { id, name } = await resolve(session, ref);
      const overlapHours = options.overlap === undefined ? undefined : options.overlap / 3_600;
      const input = { id, overlapHours };
      const result = await performAction(session, RotateWebhookSecretDocument, input, options, {
        secret: true,
      });
      return reportResult(session, result, (_, { secret, webhook: saved }) =>
        outputSecret(session, secret, options.output, [
          `${capitalize(argument)} ${name} has a new secret. It is not shown again.`,
          ...(saved?.secretsUntil ?? []).map(
            (until) => `An old secret stays valid until ${formatTimeFor(session.isPretty.err, until)}.`,
          ),
        ]),
      );
    },
  );
};

/** @throws CliError if no option changes anything. */
export const requireChanges = (group: Command, changes: object): void => {
  if (Object.values(changes).every((value) => value === undefined))
    throw usageError('Nothing to change.', sh`List the options: skep ${group.name()} update --help`);
};
