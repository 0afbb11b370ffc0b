// Finds the changes that were made outside the stack file, also after Skep has saved or restored them as a version.

import type { Version, VersionContent } from '../../../swarm/versions/version.ts';
import { indexByName } from './by-name.ts';
import { type Drift, findDrift, findLastWritten, type StackHistory, truncateHistory } from './history.ts';
import { isSameServiceSpec } from './plan/compare.ts';
import type { StackState } from './stack-state.ts';

/** Which rollbacks leave the changes that they restored outside the file. */
type Rollbacks = 'ALL' | 'AUTOMATIC';

const isAutomaticRollback = ({ versions }: StackHistory, rollback: Version): boolean =>
  versions.some(({ cause, operationId }) => cause === 'DEPLOY' && operationId === rollback.operationId);

/** Judges each service that a rollback has restored by the drift from the file that preceded its target. */
const inheritDrift = (own: Drift, target: VersionContent, inherited: Drift): Drift => {
  if (!own.newest || !inherited.newest) return own;
  const [written, restored] = [indexByName(own.newest.services), indexByName(target.services)];
  const isRestored = (name: string): boolean =>
    isSameServiceSpec(written.get(name)?.spec, restored.get(name)?.spec);
  const merge = <Item>(
    ofOwn: Iterable<Item>,
    ofInherited: Iterable<Item>,
    getName: (item: Item) => string,
  ) => [
    ...[...ofOwn].filter((item) => !isRestored(getName(item))),
    ...[...ofInherited].filter((item) => isRestored(getName(item))),
  ];
  const differing = merge(own.differing, inherited.differing, (name) => name);
  const services = merge(own.newest.services, inherited.newest.services, ({ name }) => name);
  return {
    services: new Map(merge(own.services, inherited.services, ([name]) => name)),
    differing,
    isNewest: differing.length === 0,
    newest: { ...own.newest, services },
  };
};

/**
 * Finds the drift from the last deployment. An outside change stays drift when Skep has saved it, and when a rollback
 * has restored it.
 * @param drift the result of `findDrift` for this history, if the caller has it.
 */
export const findDriftFromFile = async (
  history: StackHistory,
  current: StackState,
  rollbacks: Rollbacks,
  drift?: Drift,
): Promise<Drift> => {
  const written = findLastWritten(history);
  const own =
    drift && history.versions[0]?.cause !== 'OBSERVED'
      ? drift
      : await findDrift(truncateHistory(history, written), current);
  if (written?.cause !== 'ROLLBACK' || (rollbacks === 'AUTOMATIC' && !isAutomaticRollback(history, written)))
    return own;
  const target = history.versions.find(
    ({ number }) => number === written.restoredFrom && number < written.number,
  );
  const content = target && target.cause !== 'DEPLOY' ? await history.read(target) : null;
  if (!target || !content) return own;
  return inheritDrift(
    own,
    content,
    await findDriftFromFile(truncateHistory(history, target), current, rollbacks),
  );
};
