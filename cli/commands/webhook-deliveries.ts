// The `skep webhook` commands that send a test message, list deliveries and redeliver them.
import type { Command } from 'commander';
import { addSubcommand, type CliRuntime, noOptions } from '../command.ts';
import {
  DeliveriesDocument,
  type DeliveryFieldsFragment,
  RedeliverDocument,
  TestWebhookDocument,
  type WebhookDeliveryState,
} from '../generated/documents.ts';
import { type Column, capitalize, formatTimeAgo, printList } from '../output/print.ts';
import { fetchLimitedNodes, type Page } from '../pagination.ts';
import { resolveWebhook } from '../resolve-names.ts';
import { performAction, reportResult, runAction } from '../run-action.ts';
import type { Session } from '../session.ts';
import { collect, parseEnum, parsePositiveCount } from '../values.ts';

type Attempt = DeliveryFieldsFragment['attempts'][number];

/** Returns the HTTP status, or the error if there was no response. */
const formatAttemptResult = (attempt: Attempt | undefined): string => {
  if (!attempt) return '';
  const { status, error, smtpStatus, refusedRecipients = [] } = attempt;
  const details =
    refusedRecipients.map((recipient) => `${recipient.address}: ${recipient.status}`).join(', ') ||
    smtpStatus;
  return `${status ?? capitalize(error ?? '')}${details ? ` (${details})` : ''}`;
};

const deliveryColumns: Column<DeliveryFieldsFragment>[] = [
  ['ID', ({ id }) => id],
  ['TYPE', ({ type }) => type],
  ['STATE', ({ state }) => capitalize(state)],
  ['CREATED', ({ createdAt }) => formatTimeAgo(createdAt)],
  ['ATTEMPTS', ({ attempts }) => String(attempts.length)],
  ['LAST ANSWER', ({ attempts }) => formatAttemptResult(attempts.at(-1))],
  ['NEXT', ({ nextAttemptAt }) => nextAttemptAt ?? ''],
];

const defaultCount = 20;

type DeliveryOptions = { state?: WebhookDeliveryState[]; last?: number };

const addDeliveryOptions = (command: Command): Command =>
  command
    .option(
      '--state <state>',
      'only deliveries in this state: pending, failed or succeeded; may be repeated',
      collect(parseEnum('PENDING', 'FAILED', 'SUCCEEDED')),
    )
    .option('-n, --last <count>', `number of deliveries; default ${defaultCount}`, parsePositiveCount);

type FetchDeliveries = (
  session: Session,
  ref: string,
  filter: { first: number; after: string | null; state: WebhookDeliveryState[] | undefined },
) => Promise<{ deliveries: Page<DeliveryFieldsFragment> } | null>;

/** Adds the subcommand `deliveries` to `skep webhook` or `skep notify`. */
export const addListDeliveries = (
  runtime: CliRuntime,
  group: Command,
  argument: 'webhook' | 'channel',
  info: { summary: string; examples: string[] },
  fetchDeliveries: FetchDeliveries,
): void => {
  addSubcommand<DeliveryOptions>(
    runtime,
    group,
    `deliveries <${argument}>`,
    info,
    addDeliveryOptions,
    async (session, [ref = ''], { state, last }) => {
      const { nodes: deliveries, hasMore } = await fetchLimitedNodes(
        last ?? defaultCount,
        async (page) => (await fetchDeliveries(session, ref, { ...page, state }))?.deliveries,
      );
      printList(session, deliveries, deliveryColumns);
      if (hasMore && last === undefined)
        session.err(`Only the last ${defaultCount} deliveries are shown. For more, use --last.`);
      return 'succeeded';
    },
  );
};

/** @param webhook the `skep webhook` command group */
export const addWebhookDeliveries = (runtime: CliRuntime, webhook: Command): void => {
  addSubcommand(
    runtime,
    webhook,
    'test <webhook>',
    {
      summary: 'Send a test message to a webhook',
      isAction: true,
      examples: ['webhook test pager'],
    },
    noOptions,
    async (session, [ref = ''], options) => {
      const { id } = await resolveWebhook(session, ref);
      const result = await performAction(session, TestWebhookDocument, { id }, options);
      return reportResult(session, result, (_, { delivery }) => {
        const last = delivery?.attempts.at(-1);
        if (session.quiet) return delivery ? [delivery.id] : [];
        return [last ? `Delivered: ${formatAttemptResult(last)} after ${last.durationMs} ms.` : 'Delivered.'];
      });
    },
  );

  addListDeliveries(
    runtime,
    webhook,
    'webhook',
    {
      summary: 'List the deliveries of a webhook, newest first',
      examples: ['webhook deliveries pager', 'webhook deliveries pager --state failed -q'],
    },
    async (session, ref, filter) => {
      const { id } = await resolveWebhook(session, ref);
      return (await session.request(DeliveriesDocument, { id, ...filter })).webhook;
    },
  );

  addSubcommand(
    runtime,
    webhook,
    'redeliver <delivery>',
    {
      summary: 'Send a delivery again with the same id',
      isAction: true,
      examples: ["webhook redeliver 0194f0e2-6cb8-7d3c-8f0a-1f2e3d4c5b6a --reason 'the receiver was down'"],
    },
    noOptions,
    async (session, [delivery = ''], options) =>
      runAction(session, RedeliverDocument, { delivery }, options, () => [delivery]),
  );
};
