// Plans an undo against the current state: which mutations restore what, what cannot be restored, and what
// others have changed since.

import { formatTime } from '../../../../shared/format-time.ts';
import type { Actor } from '../../../audit/actor.ts';
import type { Operation } from '../../../operations/operation.ts';
import type { Database } from '../../../platform/database/database.ts';
import type { StoredEvent, Topic } from '../../../platform/events/event.ts';
import { readPastEvents } from '../../../platform/events/past-events.ts';
import type { NodeUpdater } from '../../../swarm/nodes/change.ts';
import { isUserChange } from '../../../swarm/objects/compare.ts';
import { type ChangedObject, collectChangedObjects, findLeafOperations } from './changed-objects.ts';
import { planNetworkUndo } from './networks.ts';
import { planNodeUndo } from './nodes.ts';
import { isPinOperation, type PinUndoDeps, planPinUndo } from './pins.ts';
import type { ServiceUndoDeps } from './service-versions.ts';
import { planServiceUndo } from './services.ts';
import { isStackOperation, planStackUndo } from './stacks.ts';
import { type DescribeLaterChange, groupNodeSteps, mergeUndoSteps, type UndoSteps } from './undo-steps.ts';

export type UndoDeps = ServiceUndoDeps &
  PinUndoDeps & {
    db: Database;
    change: Pick<NodeUpdater, 'readForChange' | 'isReachable' | 'requests'>;
  };

const maxEvents = 200;

export const createUndoPlanner = ({ db, change, services, versions, pins, hosts }: UndoDeps) => {
  const findAuthor = async (id: string): Promise<{ actor: Actor; reason: string | null } | null> => {
    const row = await db.read.operation.findUnique({
      where: { id },
      select: { actorJson: true, reason: true },
    });
    return row && { actor: JSON.parse(row.actorJson), reason: row.reason };
  };
  const readEventsAfter = async (topic: Topic, subjectId: string, after: Date): Promise<StoredEvent[]> =>
    (await readPastEvents(db.sql, { topic, subjectId, first: maxEvents })).filter(({ at }) => at > after);

  const describe: DescribeLaterChange = async (topic, id, path, after) => {
    const lastEvent = (await readEventsAfter(topic, id, after)).find(({ changes }) =>
      changes.some((item) => item.path === path || item.path.startsWith(`${path}.`)),
    );
    if (!lastEvent) return 'it is not known who changed it';
    const author = lastEvent.operationId === null ? null : await findAuthor(lastEvent.operationId);
    const time = formatTime(lastEvent.at);
    return author
      ? `${author.actor.name} changed it at ${time}${author.reason ? `: ${author.reason}` : ''}`
      : `someone changed it without Skep at ${time}`;
  };

  const planObjectUndo = async (object: ChangedObject, actor: Actor): Promise<UndoSteps> => {
    // An earlier spec or label would start the service on its stale copy.
    if (object.operations.some(({ action }) => action === 'moveService')) {
      const advice = `a move cannot be undone: to move ${object.name} back, remove its stale copy and run skep service move`;
      return { restores: [], left: object.kind === 'SERVICE' ? [advice] : [], since: [] };
    }
    const operationIds = new Set(object.operations.map(({ id }) => id));
    switch (object.kind) {
      case 'NODE':
        return planNodeUndo(object, (await change.readForChange(object.clusterId)).nodes, describe, {
          actor,
          requests: change.requests.list(object.clusterId, object.id),
        });
      case 'SERVICE':
        if (isPinOperation(object)) return planPinUndo({ pins, hosts }, object);
        return planServiceUndo(object, { services, versions }, describe, async (id, after) =>
          (await readEventsAfter('SERVICE', id, after)).some(
            ({ operationId, changes }) =>
              !(operationId !== null && operationIds.has(operationId)) &&
              changes.some((item) => isUserChange('SERVICE', item)),
          ),
        );
      case 'NETWORK':
        return planNetworkUndo(
          object,
          await readPastEvents(db.sql, { topic: 'NETWORK', subjectId: object.id, first: 1 }),
        );
      default:
        return {
          restores: [],
          left: [`this change of ${object.name} cannot be undone`],
          since: [],
        };
    }
  };

  return async (operation: Operation, listChildren: (id: string) => Promise<Operation[]>, actor: Actor) => {
    const leaves = await findLeafOperations(operation, listChildren);
    const objects = collectChangedObjects(leaves.filter((leaf) => !isStackOperation(leaf)));
    const results: UndoSteps[] = [];
    // The last change is reverted first, and a fleet document deploys its stacks last.
    for (const leaf of leaves.filter(isStackOperation).toReversed())
      results.push(await planStackUndo({ db, versions }, leaf));
    for (const object of objects.toReversed()) results.push(await planObjectUndo(object, actor));
    const { restores, ...rest } = mergeUndoSteps(results);
    return { ...rest, restores: groupNodeSteps(restores) };
  };
};
