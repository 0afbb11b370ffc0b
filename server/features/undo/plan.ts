// Plans an undo on what is so now: what is restored by which mutation, what cannot be, and what others changed since.
import type { Actor } from '../../audit/actor.ts';
import type { Operation } from '../../operations/operation.ts';
import type { Database } from '../../platform/database/database.ts';
import type { StoredEvent, Topic } from '../../platform/events/event.ts';
import { readPastEvents } from '../../platform/events/past-events.ts';
import type { ChangeNode } from '../../swarm/nodes/change.ts';
import { isSetByPeople } from '../../swarm/objects/compare.ts';
import type { ReadServices } from '../../swarm/services/read.ts';
import { restoreNetwork } from './networks.ts';
import { restoreNode } from './nodes.ts';
import { type Recorded, recordedOf } from './recorded.ts';
import { type Describe, grouped, joined, type Restoring } from './restore.ts';
import { restoreService } from './services.ts';
import { restoreStack } from './stacks.ts';

export type UndoDeps = {
  db: Database;
  change: Pick<ChangeNode, 'readForChange' | 'reachable'>;
  services: Pick<ReadServices, 'singular'>;
};

const maxEvents = 200;

export const createPlanUndo = ({ db, change, services }: UndoDeps) => {
  const find = async (id: string): Promise<{ actor: Actor; reason: string | null } | null> => {
    const row = await db.read.operation.findUnique({
      where: { id },
      select: { actorJson: true, reason: true },
    });
    return row && { actor: JSON.parse(row.actorJson), reason: row.reason };
  };
  const eventsAfter = async (topic: Topic, subjectId: string, after: Date): Promise<StoredEvent[]> =>
    (await readPastEvents(db.sql, { topic, subjectId, first: maxEvents })).filter(({ at }) => at > after);

  const describe: Describe = async (topic, id, path, after) => {
    const last = (await eventsAfter(topic, id, after)).find(({ changes }) =>
      changes.some((one) => one.path === path || one.path.startsWith(`${path}.`)),
    );
    if (!last) return 'it is not known who changed it';
    const by = last.operationId === null ? null : await find(last.operationId);
    const time = `${last.at.toISOString().replace('T', ' ').slice(0, 16)} UTC`;
    return by
      ? `${by.actor.name} changed it at ${time}${by.reason ? `: ${by.reason}` : ''}`
      : `someone changed it without Skep at ${time}`;
  };

  const restoreOne = async (thing: Recorded): Promise<Restoring> => {
    const own = new Set(thing.operations.map(({ id }) => id));
    switch (thing.kind) {
      case 'NODE':
        return restoreNode(thing, (await change.readForChange(thing.clusterId)).nodes, describe);
      case 'SERVICE':
        return restoreService(thing, services, describe, async (id, after) =>
          (await eventsAfter('SERVICE', id, after)).some(
            ({ operationId, changes }) =>
              !(operationId !== null && own.has(operationId)) &&
              changes.some((one) => isSetByPeople('SERVICE', one)),
          ),
        );
      case 'NETWORK':
        return restoreNetwork(
          thing,
          await readPastEvents(db.sql, { topic: 'NETWORK', subjectId: thing.id, first: 1 }),
        );
      default:
        return {
          restores: [],
          left: [`${thing.operations[0]?.action} of ${thing.name} cannot be undone`],
          since: [],
        };
    }
  };

  return async (operation: Operation, findOperation: (id: string) => Promise<Operation | null>) => {
    if (operation.action === 'deployStack') return restoreStack(db, operation);
    const things = await recordedOf(operation, findOperation);
    const found: Restoring[] = [];
    // The last change is taken back first.
    for (const thing of things.toReversed()) found.push(await restoreOne(thing));
    const { restores, ...rest } = joined(found);
    return { ...rest, restores: grouped(restores) };
  };
};
