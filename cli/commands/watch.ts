// `skep watch`: streams changes as they are observed, starting now or after a cursor.
import type { Command } from 'commander';
import { toSingleLine } from '../../shared/printable.ts';
import { sh } from '../../shared/shell-quote.ts';
import { addSubcommand, type CliRuntime } from '../command.ts';
import {
  ClusterChangedDocument,
  HostChangedDocument,
  NodeChangedDocument,
  OperationChangedDocument,
  ServiceChangedDocument,
} from '../generated/documents.ts';
import { formatJson } from '../output/format-json.ts';
import { formatValue } from '../output/print.ts';
import { getSelectedClusterId } from '../resolve-names.ts';
import type { Session } from '../session.ts';
import { parseEnum, parsePositiveCount } from '../values.ts';

type Change = { path: string; old: unknown; new: unknown };
type CausingOperation = { action: string; reason: string | null; actor: { name: string } } | null;
type WatchEvent = {
  at: string;
  kind: string;
  cursor: string;
  subject: string;
  changes: Change[];
  causedBy: CausingOperation;
  /** Explains a change that no operation caused. */
  note?: string;
  event: object;
};

const topics = ['NODES', 'HOSTS', 'SERVICES', 'OPERATIONS', 'CLUSTERS'] as const;
type Topic = (typeof topics)[number];

async function* subscribeToTopic(
  session: Session,
  topic: Topic,
  cluster: string | undefined,
  options: { after?: string; onLine(connected: boolean): void },
): AsyncGenerator<WatchEvent> {
  switch (topic) {
    case 'NODES': {
      const filter = cluster === undefined ? undefined : { clusters: [cluster] };
      for await (const { nodeChanged: event } of session.subscribe(
        NodeChangedDocument,
        { filter },
        options,
      )) {
        const { node, changes, operation: causedBy } = event;
        const isHealth = changes.some(({ path }) => path.startsWith('health.'));
        yield {
          ...event,
          subject: `node ${node.hostname}`,
          causedBy,
          event,
          ...(isHealth && { note: node.health?.summary }),
        };
      }
      return;
    }
    case 'HOSTS':
      for await (const { hostChanged: event } of session.subscribe(
        HostChangedDocument,
        { filter: { cluster } },
        options,
      ))
        yield { ...event, subject: `host ${event.name}`, causedBy: event.operation, event };
      return;
    case 'SERVICES':
      for await (const { serviceChanged: event } of session.subscribe(
        ServiceChangedDocument,
        { cluster },
        options,
      ))
        yield { ...event, subject: `service ${event.service.name}`, causedBy: event.operation, event };
      return;
    case 'CLUSTERS': {
      const filter = cluster === undefined ? undefined : { ids: [cluster] };
      for await (const { clusterChanged: event } of session.subscribe(
        ClusterChangedDocument,
        { filter },
        options,
      ))
        yield { ...event, subject: `cluster ${event.name}`, causedBy: event.operation, event };
      return;
    }
    case 'OPERATIONS':
      for await (const { operationChanged: event } of session.subscribe(
        OperationChangedDocument,
        { filter: { cluster } },
        options,
      ))
        yield {
          ...event,
          subject: `${event.operation.action} ${event.operation.id} ${event.operation.state}`,
          causedBy: event.operation,
          event,
        };
  }
}

const formatEvent = ({ at, kind, subject, changes, causedBy, note }: WatchEvent): string => {
  const changesText = changes
    .map(({ path, old, new: newValue }) => `${path}: ${formatValue(old)} → ${formatValue(newValue)}`)
    .join(', ');
  const causeText = causedBy
    ? ` (${causedBy.action} by ${causedBy.actor.name}${causedBy.reason ? `: ${causedBy.reason}` : ''})`
    : note
      ? `: ${note}`
      : '';
  return toSingleLine(
    `${at} ${kind.toLowerCase()} ${subject}${changesText === '' ? '' : ` ${changesText}`}${causeText}`,
  );
};

export const addWatch = (runtime: CliRuntime, program: Command): void => {
  addSubcommand<{ after?: string; count?: number }>(
    runtime,
    program,
    'watch [topic]',
    {
      summary: 'Show changes of nodes, hosts, services, operations or clusters live, until Ctrl-C',
      examples: ['watch', 'watch operations', 'watch nodes --format json --after MDFh…'],
    },
    (command) =>
      command
        .option('--after <cursor>', 'start after this event; default: now')
        .option('--count <count>', 'stop after this many events', parsePositiveCount),
    async (session, [topicName], { after, count = Number.POSITIVE_INFINITY }) => {
      const topic = parseEnum(...topics)(topicName ?? 'nodes');
      const cluster = await getSelectedClusterId(session);
      let remaining = count;
      let cursor = after;
      let wasConnected: boolean | null = null;
      const onLine = (connected: boolean): void => {
        if (session.signal.aborted) return;
        if (!connected) session.err('Connection to the server lost; reconnecting without missing events');
        else if (wasConnected === false) session.err('Reconnected');
        else if (!session.quiet) session.err(`Watching ${topic.toLowerCase()}`);
        wasConnected = connected;
      };
      for await (const watchEvent of subscribeToTopic(session, topic, cluster, {
        ...(after ? { after } : {}),
        onLine,
      })) {
        cursor = watchEvent.cursor;
        session.out(session.format === 'json' ? formatJson(watchEvent.event, 0) : formatEvent(watchEvent));
        remaining -= 1;
        if (remaining <= 0) break;
      }
      if (cursor !== undefined && !session.quiet)
        session.err(sh`To continue from here, use --after ${cursor}`);
      return 'succeeded';
    },
  );
};
