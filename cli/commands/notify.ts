// `skep notify`: manages the channels that problems are sent to. Their URLs, tokens and passwords are read from
// files or standard input.

import { type Command, Option } from 'commander';
import { sh } from '../../shared/shell-quote.ts';
import { usageError } from '../cli-error.ts';
import { addGroup, addSubcommand, type CliRuntime, noOptions } from '../command.ts';
import {
  ChannelDeliveriesDocument,
  type ChannelFieldsFragment,
  ChannelsDocument,
  CreateChannelDocument,
  DeleteChannelDocument,
  type NotificationChannelType,
  TestChannelDocument,
  UpdateChannelDocument,
} from '../generated/documents.ts';
import { withCreatorOnTerminal } from '../output/creator-column.ts';
import { type Column, capitalize, formatTimeAgo, printList } from '../output/print.ts';
import { checkSecretOutput, outputSecret } from '../output/secret-output.ts';
import { resolveChannel, resolveClusterIds } from '../resolve-names.ts';
import { performAction, reportResult, runAction } from '../run-action.ts';
import { runForEach } from '../run-sequence.ts';
import type { Session } from '../session.ts';
import { collectText, parseEnum, readKey, readOrPromptPassword } from '../values.ts';
import { addListDeliveries } from './webhook-deliveries.ts';
import { addOutputOption, addRotateSecret, readUrl, requireChanges } from './webhook-shared.ts';

const formatState = ({ disabledReason, failingSince }: ChannelFieldsFragment): string => {
  if (disabledReason) return `Disabled (${capitalize(disabledReason)})`;
  return failingSince === null ? 'Enabled' : `Failing since ${formatTimeAgo(failingSince)}`;
};

const columns: Column<ChannelFieldsFragment>[] = [
  ['ID', ({ id }) => id],
  ['NAME', ({ name }) => name],
  ['TYPE', ({ type }) => type.toLowerCase()],
  ['TO', ({ to, host }) => to.join(',') || host],
  ['SEVERITY', ({ minSeverity }) => (minSeverity === 'ERROR' ? 'error' : 'error,warning')],
  ['CLUSTERS', ({ clusters }) => clusters?.join(',') ?? 'all'],
  ['STACKS', ({ stacks }) => stacks?.join(',') ?? 'all'],
  ['STATE', formatState],
];

type ChannelOptions = {
  urlFile?: string;
  minSeverity?: 'ERROR' | 'WARNING';
  forCluster?: string[];
  forStack?: string[];
  from?: string;
  to?: string[];
  username?: string;
  passwordFile?: string;
  tokenFile?: string;
};

const addChannelOptions = (command: Command): Command =>
  command
    .option(
      '--url-file <file>',
      'file with the URL of the webhook, topic or SMTP server; - reads standard input',
    )
    .option('--min-severity <severity>', 'error or warning; default warning', parseEnum('ERROR', 'WARNING'))
    .option('--for-cluster <cluster>', 'send only problems of this cluster; may be repeated', collectText)
    .option('--for-stack <stack>', 'send only what affects this stack; may be repeated', collectText)
    .option('--from <address>', 'sender of e-mail')
    .option('--to <address>', 'recipient of e-mail; may be repeated', collectText)
    .option('--username <name>', 'login for e-mail, ntfy or JSON')
    .option('--password-file <file>', 'file with the password of the login; - reads standard input')
    .option('--token-file <file>', 'file with a bearer token for ntfy or JSON; - reads standard input');

const splitList = (values: readonly string[] | undefined): string[] | undefined =>
  values?.flatMap((value) => value.split(/[,;\s]+/).filter(Boolean));

const readChannelInput = async (session: Session, options: ChannelOptions) => {
  const { urlFile, passwordFile, tokenFile, minSeverity, from, username } = options;
  if ([urlFile, passwordFile, tokenFile].filter((path) => path === '-').length > 1)
    throw usageError('Only one secret can come from standard input.', 'Put the others into files');
  return {
    url: urlFile === undefined ? undefined : await readUrl(urlFile),
    password:
      passwordFile === undefined ? undefined : await readOrPromptPassword(passwordFile, 'Password: ', false),
    token: tokenFile === undefined ? undefined : readKey(tokenFile, 'token'),
    clusters: await resolveClusterIds(session, options.forCluster),
    stacks: splitList(options.forStack),
    to: splitList(options.to),
    minSeverity,
    from,
    username,
  };
};

const parseType = (text: string): NotificationChannelType =>
  parseEnum('SLACK', 'DISCORD', 'NTFY', 'EMAIL', 'JSON')(text.replace(/^e-mail$/i, 'email'));

type UpdateOptions = ChannelOptions & {
  name?: string;
  allClusters?: boolean;
  allStacks?: boolean;
  clearLogin?: boolean;
  enable?: boolean;
  disable?: boolean;
};

export const addNotify = (runtime: CliRuntime, program: Command): void => {
  const notify = addGroup(
    program,
    'notify',
    'Send problems to Slack, Discord, ntfy, e-mail or your own receiver',
  );

  addSubcommand(
    runtime,
    notify,
    'ls',
    { summary: 'List notification channels', aliases: ['list'], examples: ['notify ls'] },
    noOptions,
    async (session) => {
      const { notificationChannels } = await session.request(ChannelsDocument, {});
      printList(session, notificationChannels, withCreatorOnTerminal(columns));
      return 'succeeded';
    },
  );

  addSubcommand<ChannelOptions & { type?: NotificationChannelType; output?: string }>(
    runtime,
    notify,
    'create <name>',
    {
      summary: 'Create a notification channel',
      isAction: true,
      examples: [
        'notify create ops --url-file slack.url',
        'notify create phone --type ntfy --url-file topic.url --token-file ntfy.token --min-severity error',
        'notify create mail --url-file smtp.url --from skep@example.com --to ops@example.com --username skep --password-file smtp.password',
        'notify create shop --type json --url-file address --for-stack shop --output shop.secret',
      ],
    },
    (command) =>
      addOutputOption(
        addChannelOptions(
          command.option(
            '--type <type>',
            'slack, discord, ntfy, email or json; default: by the URL',
            parseType,
          ),
        ),
      ),
    async (session, [name = ''], options) => {
      const { type, output } = options;
      if (output !== undefined && type !== 'JSON') throw usageError('--output is only for --type json.');
      checkSecretOutput(session, output);
      const { url, ...settings } = await readChannelInput(session, options);
      if (url === undefined) throw usageError('--url-file is required.');
      const input = { name, type, url, ...settings };
      const result = await performAction(session, CreateChannelDocument, input, options, {
        secret: type === 'JSON',
      });
      return reportResult(session, result, (_, { secret, channel }) => {
        const hint = sh`Send a test message: skep notify test ${channel?.id ?? name}`;
        if (type === 'JSON')
          return outputSecret(session, secret, output, ['The signing secret is not shown again.', hint]);
        if (!session.quiet) session.err(hint);
        return [name];
      });
    },
  );

  addSubcommand<UpdateOptions>(
    runtime,
    notify,
    'update <channel>',
    {
      summary: 'Update, enable or disable a notification channel',
      isAction: true,
      examples: ['notify update ops --min-severity error', 'notify update ops --url-file slack.url --enable'],
    },
    (command) =>
      addChannelOptions(command)
        .option('--name <name>', 'new name')
        .option('--all-clusters', 'remove the filter by cluster')
        .option('--all-stacks', 'remove the filter by stack')
        .option('--clear-login', 'remove the stored username, password and token')
        .addOption(new Option('--enable', 'enable a disabled channel').conflicts('disable'))
        .option('--disable', 'send nothing more and drop pending deliveries'),
    async (session, [ref = ''], options) => {
      const { name, allClusters, allStacks, clearLogin, enable, disable } = options;
      const settings = await readChannelInput(session, options);
      if (clearLogin) for (const field of ['username', 'password', 'token'] as const) settings[field] ??= '';
      const changes = {
        ...settings,
        name,
        allClusters,
        allStacks,
        enabled: enable || (disable ? false : undefined),
      };
      requireChanges(notify, changes);
      const found = await resolveChannel(session, ref);
      return runAction(session, UpdateChannelDocument, { id: found.id, ...changes }, options, () => [
        name ?? found.name,
      ]);
    },
  );

  addSubcommand(
    runtime,
    notify,
    'test <channel>',
    {
      summary: 'Send a test message to a notification channel',
      isAction: true,
      examples: ['notify test ops'],
    },
    noOptions,
    async (session, [ref = ''], options) => {
      const { id, host } = await resolveChannel(session, ref);
      return runAction(session, TestChannelDocument, { id }, options, () => [
        session.quiet ? id : `${host} accepted the test message.`,
      ]);
    },
  );

  addListDeliveries(
    runtime,
    notify,
    'channel',
    {
      summary: 'List the deliveries of a notification channel, newest first',
      examples: ['notify deliveries ops --state failed'],
    },
    async (session, ref, filter) => {
      const { id } = await resolveChannel(session, ref);
      return (await session.request(ChannelDeliveriesDocument, { id, ...filter })).notificationChannel;
    },
  );

  addRotateSecret(runtime, notify, 'channel', async (session, ref) => {
    const channel = await resolveChannel(session, ref);
    if (channel.type !== 'JSON')
      throw usageError(`${channel.name} has no signing secret; only JSON channels do.`);
    return channel;
  });

  addSubcommand(
    runtime,
    notify,
    'rm <channel...>',
    {
      summary: 'Remove notification channels and their deliveries',
      isAction: true,
      aliases: ['remove'],
      examples: ['notify rm ops'],
    },
    noOptions,
    async (session, names, options) =>
      runForEach(session, names, options, async (ref, actionOptions) => {
        const { id, name } = await resolveChannel(session, ref);
        return runAction(session, DeleteChannelDocument, { id }, actionOptions, () => [name]);
      }),
  );
};
