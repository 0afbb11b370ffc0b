// What an operation changed of its nodes, as the watcher saw it: an operation that a restart interrupted does not know it.
import type { FindObservedChanges } from '../../operations/add-seen.ts';
import type { PreparedRead } from '../../platform/database/prepared-sql.ts';
import type { Change } from '../../platform/events/event.ts';
import { readPastEvents } from '../../platform/events/past-events.ts';

const maxEvents = 200;

/** Whether people set this part of a node. */
const isSetByPeople = ({ path }: Change): boolean => /^(?:role|availability|labels\..*)$/s.test(path);

/** In their order; each path begins with the id of its node. */
export const createNodeChangesSeen =
  (sql: PreparedRead): FindObservedChanges =>
  async ({ id, targets }) => {
    const seen: Change[] = [];
    for (const { kind, id: subjectId } of targets) {
      if (kind !== 'NODE' || subjectId === null) continue;
      const events = await readPastEvents(sql, { topic: 'NODE', subjectId, first: maxEvents });
      const own = events.filter(({ operationId }) => operationId === id).toReversed();
      for (const change of own.flatMap(({ changes }) => changes.filter(isSetByPeople)))
        seen.push({ ...change, path: `${subjectId}.${change.path}` });
    }
    return seen;
  };
