// Turns new entries of the nodes' history, and rotations of join tokens, into deliveries. The position is stored in
// the same transaction, so that a server that is killed neither loses a change nor sends it with another id.
import type { Hosts } from '../../../hosts/registry.ts';
import { createConcurrencyLimit } from '../../../platform/concurrency-limit.ts';
import { readSetting, writeSetting } from '../../../platform/database/metadata.ts';
import { failpoint } from '../../../platform/failpoints.ts';
import { createLoop } from '../../../platform/loop.ts';
import type { Platform } from '../../../platform/platform.ts';
import type { TokenRotation } from '../../../swarm/clusters/changes/token-actors.ts';
import type { Clusters } from '../../../swarm/clusters/registry.ts';
import type { NodeHistory } from '../../../swarm/nodes/history.ts';
import {
  describeNode,
  describeTokenRotation,
  formatChangeMessage,
  type ReportedChange,
} from './change-message.ts';
import type { WebhookSender } from './deliver.ts';
import type { Deliveries } from './deliveries.ts';
import type { Webhooks } from './registry.ts';
import { createRejoinOrder } from './rejoins.ts';
import { isSubscribedTo } from './webhook.ts';

export type ChangeFollower = Awaited<ReturnType<typeof createChangeFollower>>;

/** The last entry and the last event that were handled, and the later entries that were sent before their turn. */
type Position = { entryId: number; eventSeq: number; earlyIds?: number[] };

const positionKey = 'webhooks.changePosition';
/** Each change is one row per webhook, and other writes wait for the transaction. */
const maxBatchSize = 50;
const debounceMs = 25;
/** Only a pass that failed, or that held an entry back in vain, depends on this. */
const intervalMs = 5_000;

export const createChangeFollower = async ({
  db,
  events: { reader },
  hosts,
  clusters,
  nodeHistory,
  webhooks,
  deliveries,
  deliver,
  consoleUrl,
  clock,
  log,
}: Platform & {
  hosts: Hosts;
  clusters: Clusters;
  nodeHistory: NodeHistory;
  webhooks: Webhooks;
  deliveries: Deliveries;
  deliver: WebhookSender;
  consoleUrl: string | null;
}) => {
  const oneAtATime = createConcurrencyLimit(1);
  const rejoinOrder = createRejoinOrder({ hosts, clusters, nodeHistory, clock });
  const loop = createLoop({
    intervalMs,
    debounceMs,
    onError: (err) => log.error({ err }, 'changes could not be prepared for webhooks'),
    clock,
  });
  const readEnd = async (): Promise<Position> => ({
    eventSeq: reader.head(),
    entryId: await nodeHistory.readLastId(),
  });
  const stored = await readSetting(db, positionKey);
  let position: Position = stored === null ? await readEnd() : JSON.parse(stored);

  const hasSubscribers = (): boolean =>
    webhooks.list().some(({ changes, disabled }) => changes.length > 0 && disabled === null);

  const store = async (changes: readonly ReportedChange[], next: Position): Promise<void> => {
    await db.write(async (tx) => {
      const receivers = webhooks.list();
      for (const change of changes) {
        const clusterName = clusters.find(change.clusterId)?.name ?? null;
        const node = describeNode(change, { clusters, hosts });
        const message = formatChangeMessage(change, { node, clusterName, consoleUrl, now: clock.now() });
        for (const webhook of receivers)
          if (isSubscribedTo(webhook, change.kind, change.clusterId))
            await deliveries.addFor(tx, webhook.id, message);
      }
      writeSetting(tx.$sql, positionKey, JSON.stringify(next));
    });
    position = next;
    deliver.wake();
  };

  /** Returns the entries up to the next rotation, and that rotation once no earlier entry is left. */
  const readBatch = async (mayHold: boolean): Promise<{ changes: ReportedChange[]; next: Position }> => {
    // The entries are read first, so that no rotation before them can be missing.
    const entries = await (mayHold ? rejoinOrder.listCompleteAfter : nodeHistory.listAfter)(
      position.entryId,
      maxBatchSize,
    );
    const from = Math.min(Math.max(position.eventSeq, reader.floor()), reader.head());
    const { events, to } = await reader.page('JOIN_TOKEN', from, reader.head());
    const [event] = events;
    const rotation = event?.after as TokenRotation | undefined;
    const earlier = entries.filter(({ id }) => id <= (rotation?.lastEntryId ?? id));
    const entryId = earlier.at(-1)?.id ?? position.entryId;
    const { entries: changes, earlyIds } = await rejoinOrder.reorder(earlier, position.earlyIds ?? []);
    if (!event || !rotation) return { changes, next: { entryId, earlyIds, eventSeq: to } };
    const isNext = ({ id }: { id: number }): boolean => id > rotation.lastEntryId;
    if (!(await nodeHistory.listAfter(entryId, 1)).every(isNext))
      return { changes, next: { entryId, earlyIds, eventSeq: from } };
    const change = describeTokenRotation(rotation, { ...event, clusterId: event.subjectId });
    return { changes: [...changes, change], next: { entryId, earlyIds, eventSeq: event.seq } };
  };

  const addDeliveries = async ({ mayHold }: { mayHold: boolean }): Promise<void> => {
    while (!loop.signal.aborted) {
      const { changes, next } = await readBatch(mayHold);
      if (changes.length === 0 && next.entryId === position.entryId) {
        position = next;
        return;
      }
      await failpoint('webhook.changesRead');
      await store(changes, next);
    }
  };

  const wake = (): void => {
    if (hasSubscribers()) loop.wake();
  };
  reader.onCommitted(wake);
  // A join can be explained, and so recorded, by a read that emits no event.
  clusters.onChange(wake);
  webhooks.onChange(wake);
  loop.start(() => oneAtATime(async () => (hasSubscribers() ? addDeliveries({ mayHold: true }) : undefined)));

  return {
    /** Call it before a webhook can get more changes than before, so that it gets none from the past. */
    catchUp: (): Promise<void> =>
      oneAtATime(async () =>
        hasSubscribers() ? addDeliveries({ mayHold: false }) : store([], await readEnd()),
      ),
    stop: loop.stop,
  };
};
