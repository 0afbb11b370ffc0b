// Reconstructs an operation's node changes from the watcher's events, because an operation that a restart
// interrupted has no record of them.
import type { FindObservedChanges } from '../../operations/observed-changes.ts';
import type { PreparedRead } from '../../platform/database/prepared-sql.ts';
import type { Change } from '../../platform/events/event.ts';
import { readPastEvents } from '../../platform/events/past-events.ts';

const maxEvents = 200;

/** Whether users set this field of a node. */
const isUserChange = ({ path }: Change): boolean => /^(?:role|availability|labels\..*)$/s.test(path);

/** Returns the changes in order. Each path starts with the id of its node. */
export const createFindNodeChanges =
  (sql: PreparedRead): FindObservedChanges =>
  async ({ id, targets, cancellation }) => {
    const observed: Change[] = [];
    for (const { kind, id: subjectId } of targets) {
      if (kind !== 'NODE' || subjectId === null) continue;
      const events = await readPastEvents(sql, { topic: 'NODE', subjectId, first: maxEvents });
      const operationEvents = events
        .filter(({ operationId }) => operationId === id || operationId === cancellation?.operationId)
        .toReversed();
      for (const change of operationEvents.flatMap(({ changes }) => changes.filter(isUserChange)))
        observed.push({ ...change, path: `${subjectId}.${change.path}` });
    }
    return observed;
  };
