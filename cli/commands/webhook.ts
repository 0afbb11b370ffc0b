// `skep webhook`: manages the receivers of alarms and changes. A URL can contain a secret, so it is read from a
// file or standard input.

import { type Command, Option } from 'commander';
import { usageError } from '../cli-error.ts';
import { addGroup, addSubcommand, type CliRuntime, noOptions } from '../command.ts';
import {
  type AlarmKind,
  CreateWebhookDocument,
  DeleteWebhookDocument,
  UpdateWebhookDocument,
  type WebhookChangeKind,
  type WebhookFieldsFragment,
  WebhooksDocument,
} from '../generated/documents.ts';
import { withCreatorOnTerminal } from '../output/creator-column.ts';
import { toKebabCase } from '../output/format-operation.ts';
import { type Column, capitalize, formatTimeAgo, printList } from '../output/print.ts';
import { checkSecretOutput, outputSecret } from '../output/secret-output.ts';
import { resolveClusterIds, resolveWebhook } from '../resolve-names.ts';
import { performAction, reportResult, runAction } from '../run-action.ts';
import { runForEach } from '../run-sequence.ts';
import { collectText, parseEnum } from '../values.ts';
import { addWebhookDeliveries } from './webhook-deliveries.ts';
import { addOutputOption, addRotateSecret, readUrl, requireChanges } from './webhook-shared.ts';

/** The values that --alarm accepts. */
export const alarmKinds = [
  'AGENT_SILENT',
  'AUDIT_UNAVAILABLE',
  'CLUSTER_SPLIT',
  'FLEET_DRIFT',
  'NODE_DOWN',
  'OPERATION_FAILED',
  'QUORUM_AT_RISK',
  'QUORUM_LOST',
  'TOKEN_OVERDUE',
] as const satisfies readonly AlarmKind[];

/** The values that --change accepts. */
export const changeKinds = [
  'JOINED',
  'LEFT',
  'REMOVED',
  'ROLE',
  'AVAILABILITY',
  'LABEL',
  'TOKEN_ROTATED',
] as const satisfies readonly WebhookChangeKind[];

const columns: Column<WebhookFieldsFragment>[] = [
  ['ID', ({ id }) => id],
  ['NAME', ({ name }) => name],
  ['HOST', ({ host }) => host],
  ['ALARMS', ({ alarms }) => alarms.map(toKebabCase).join(',')],
  // Servers up to 0.3.0 do not report the field.
  ['CHANGES', ({ changes = [] }) => changes.map(toKebabCase).join(',')],
  ['CLUSTERS', ({ clusters }) => clusters?.join(',') ?? 'all'],
  ['CREATED', ({ createdAt }) => formatTimeAgo(createdAt)],
  ['FAILING', ({ failingSince }) => (failingSince === null ? 'no' : `since ${formatTimeAgo(failingSince)}`)],
  [
    'STATE',
    ({ disabledAt, disabledReason }) =>
      disabledAt === null ? 'Enabled' : `Disabled (${capitalize(disabledReason ?? '')})`,
  ],
];

type WebhookOptions = {
  urlFile?: string;
  alarm?: AlarmKind[];
  change?: WebhookChangeKind[];
  forCluster?: string[];
};

const kindsOption = <Kind extends string>(name: 'alarm' | 'change', kinds: readonly Kind[]): Option =>
  new Option(
    `--${name} <kind,…>`,
    `${name}s to send: ${kinds.map(toKebabCase).join(', ')}; or none`,
  ).argParser((text: string, previous: Kind[] | undefined): Kind[] =>
    text === 'none' ? [] : [...(previous ?? []), ...text.split(',').map(parseEnum(...kinds))],
  );

const addWebhookOptions = (command: Command): Command =>
  command
    .option('--url-file <file>', 'file with the webhook URL; - reads standard input')
    .addOption(kindsOption('alarm', alarmKinds))
    .addOption(kindsOption('change', changeKinds))
    .option('--for-cluster <cluster>', 'send only messages about this cluster; may be repeated', collectText);

export const addWebhook = (runtime: CliRuntime, program: Command): void => {
  const webhook = addGroup(program, 'webhook', 'Manage webhooks for alarms and changes');

  addSubcommand(
    runtime,
    webhook,
    'ls',
    {
      summary: 'List webhooks',
      aliases: ['list'],
      examples: ['webhook ls', 'webhook ls --format json'],
    },
    noOptions,
    async (session) => {
      const { webhooks } = await session.request(WebhooksDocument, {});
      printList(session, webhooks, withCreatorOnTerminal(columns));
      return 'succeeded';
    },
  );

  addSubcommand<WebhookOptions & { output?: string }>(
    runtime,
    webhook,
    'create <name>',
    {
      summary: 'Create a webhook; its signing secret is shown once',
      isAction: true,
      examples: [
        'webhook create pager --url-file address --alarm node-down,quorum-lost --output pager.secret',
        'webhook create shop --url-file - --alarm operation-failed --for-cluster shop < address',
        'webhook create log --url-file address --change joined,removed,role,availability',
      ],
    },
    (command) => addOutputOption(addWebhookOptions(command)),
    async (session, [name = ''], options) => {
      const { alarm: alarms, change: changes, urlFile } = options;
      if (urlFile === undefined) throw usageError('--url-file is required.');
      if (!alarms?.length && !changes?.length)
        throw usageError('--alarm or --change is required.', 'Example: --alarm node-down,quorum-lost');
      checkSecretOutput(session, options.output);
      const url = await readUrl(urlFile);
      const clusters = await resolveClusterIds(session, options.forCluster);
      const input = { name, url, alarms, changes, clusters };
      const result = await performAction(session, CreateWebhookDocument, input, options, { secret: true });
      return reportResult(session, result, (_, { secret, webhook: saved }) =>
        outputSecret(session, secret, options.output, [
          `Webhook ${saved?.name} (${saved?.id}) sends to ${saved?.host}. The secret is not shown again.`,
        ]),
      );
    },
  );

  addSubcommand<
    WebhookOptions & { name?: string; allClusters?: boolean; enable?: boolean; disable?: boolean }
  >(
    runtime,
    webhook,
    'update <webhook>',
    {
      summary: 'Update, enable or disable a webhook',
      isAction: true,
      examples: [
        "webhook update pager --disable --reason 'the receiver moves'",
        'webhook update pager --url-file address --enable',
      ],
    },
    (command) =>
      addWebhookOptions(command)
        .option('--name <name>', 'new name')
        .option('--all-clusters', 'send alarms of all clusters and of hosts without a cluster')
        .option('--enable', 'enable a disabled webhook')
        .option('--disable', 'send no more messages and drop pending deliveries'),
    async (session, [ref = ''], options) => {
      const { name, alarm: alarms, allClusters, urlFile, enable, disable } = options;
      if (enable && disable) throw usageError('Use either --enable or --disable, not both.');
      const changes = {
        name,
        alarms,
        changes: options.change,
        allClusters,
        url: urlFile === undefined ? undefined : await readUrl(urlFile),
        enabled: enable || (disable ? false : undefined),
        clusters: await resolveClusterIds(session, options.forCluster),
      };
      requireChanges(webhook, changes);
      const found = await resolveWebhook(session, ref);
      return runAction(session, UpdateWebhookDocument, { id: found.id, ...changes }, options, () => [
        name ?? found.name,
      ]);
    },
  );

  addSubcommand(
    runtime,
    webhook,
    'rm <webhook...>',
    {
      summary: 'Remove webhooks and their deliveries',
      isAction: true,
      aliases: ['remove'],
      examples: ["webhook rm pager --reason 'another one pages us'"],
    },
    noOptions,
    async (session, names, options) =>
      runForEach(session, names, options, async (ref, actionOptions) => {
        const { id, name } = await resolveWebhook(session, ref);
        return runAction(session, DeleteWebhookDocument, { id }, actionOptions, () => [name]);
      }),
  );

  addRotateSecret(runtime, webhook, 'webhook', resolveWebhook);
  addWebhookDeliveries(runtime, webhook);
};
