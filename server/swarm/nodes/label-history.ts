// Finds out from the retained events who removed a label from nodes.

import { formatNames } from '../../../shared/format-names.ts';
import { formatTime } from '../../../shared/format-time.ts';
import { withoutParentId } from '../../../shared/step-reason.ts';
import type { Actor } from '../../audit/actor.ts';
import type { Database } from '../../platform/database/database.ts';
import { readPastEvents } from '../../platform/events/past-events.ts';
import type { NodeObservation } from '../clusters/observe/observation.ts';

/** `by` is null if the label was removed outside Skep. */
export type LabelLoss = { nodes: NodeObservation[]; at: Date; by: string | null; reason: string | null };
export type FindLabelLoss = (
  nodes: readonly NodeObservation[],
  label: { key: string; value: string },
) => Promise<LabelLoss | null>;

/** Without a limit, one sentence could require reading the events of thousands of nodes. */
const maxNodes = 100;
const maxEvents = 50;

/** Finds the latest change that removed the label from nodes that lack it now, or null if none is known. */
export const createFindLabelLoss =
  ({ db }: { db: Database }): FindLabelLoss =>
  async (nodes, { key, value }) => {
    const unlabelled = nodes.filter(({ labels }) => labels[key] !== value).slice(0, maxNodes);
    const losses: { node: NodeObservation; at: Date; operationId: string | null }[] = [];
    for (const node of unlabelled) {
      const events = await readPastEvents(db.sql, { topic: 'NODE', subjectId: node.id, first: maxEvents });
      const found = events.find(({ changes }) =>
        changes.some((change) => change.path === `labels.${key}` && change.old === value),
      );
      if (found) losses.push({ node, at: found.at, operationId: found.operationId });
    }
    losses.sort((a, b) => b.at.getTime() - a.at.getTime());
    const [newest] = losses;
    if (!newest) return null;
    const { at, operationId } = newest;
    const operation =
      operationId === null
        ? null
        : await db.read.operation.findUnique({
            where: { id: operationId },
            select: { actorJson: true, reason: true, parentId: true },
          });
    return {
      nodes: losses.filter((loss) => loss.operationId === operationId).map(({ node }) => node),
      at,
      by: operation && (JSON.parse(operation.actorJson) as Actor).name,
      reason: operation?.parentId ? withoutParentId(operation.reason) : (operation?.reason ?? null),
    };
  };

/** `platform removed disk=ssd from w-8 at 02:58 UTC: new disks`. */
export const formatLabelLoss = (
  { nodes, at, by, reason }: LabelLoss,
  { key, value }: { key: string; value: string },
): string => {
  const names = nodes.map(({ hostname }) => hostname);
  const label = value === '' ? key : `${key}=${value}`;
  const description = `removed ${label} from ${formatNames(names, 3)} at ${formatTime(at)}`;
  return `${by ?? 'Someone'} ${description}${by === null ? ' without Skep' : reason ? `: ${reason}` : ''}`;
};
