// Chooses the state to which rollbackStack returns.
import { Failure } from '../../../platform/failure.ts';
import { isGoodVersion, type Version } from '../../../swarm/versions/version.ts';
import { findLastGood, findLatestChange, type StackHistory } from '../history.ts';

const createHistoryHint = (stack: string): string =>
  `choose a version: skep stack history ${stack}, then skep stack rollback ${stack} --to N`;

export const createRefusal = (stack: string, message: string): Failure =>
  new Failure('NO_PREVIOUS_SPEC', message, createHistoryHint(stack));

/**
 * Whether Skep returns to this version only if the caller names it. A failed release stays rejected when docker changes
 * it, until it is seen running.
 */
export const isRejected = ({ versions }: StackHistory, version: Version): boolean => {
  const origin = versions.find(
    (other) =>
      other.number <= version.number && (other.cause !== 'OBSERVED' || other.outcome !== 'UNVERIFIED'),
  );
  return version.cause === 'REMOVE' || origin?.outcome === 'FAILED' || origin?.outcome === 'CANCELLED';
};

/**
 * Returns the last good version before the latest change. Without a good one, it returns the state before that
 * change, unless that is known to have failed.
 * @returns null if no version is stored from before the latest change.
 * @throws Failure NO_PREVIOUS_SPEC
 */
export const findDefaultTarget = async (history: StackHistory): Promise<Version | null> => {
  const { name } = history.subject;
  const latest = await findLatestChange(history);
  if (!latest) return null;
  if (latest.cause === 'ROLLBACK') {
    if (latest.outcome === 'SUCCEEDED')
      throw createRefusal(
        name,
        `the last change of ${name} was a rollback, and another one would bring back what it replaced`,
      );
    // A rollback that did not finish continues towards the same state, which its own version has.
    const restored = history.versions.find(({ number }) => number === latest.restoredFrom);
    if (!restored) return latest;
    const isDoubtful =
      latest.outcome === 'FAILED' && !isGoodVersion(restored) && findLastGood(history) !== null;
    if (!isDoubtful && !isRejected(history, restored)) return restored;
  }
  const before = history.versions.find(({ number }) => number < latest.number);
  if (!before) return null;
  if (latest.cause === 'REMOVE' && !isRejected(history, before)) return before;
  const target = findLastGood(history, latest.number) ?? before;
  if (isRejected(history, target))
    throw createRefusal(name, `${name} has no good version before version ${latest.number}`);
  return target;
};

/** @throws Failure NO_PREVIOUS_SPEC */
export const findNumberedTarget = ({ subject: { name }, versions }: StackHistory, to: number): Version => {
  const version = versions.find(({ number }) => number === to);
  if (!version)
    throw new Failure('NO_PREVIOUS_SPEC', `${name} has no stored version ${to}`, createHistoryHint(name));
  if (version.cause === 'REMOVE')
    throw new Failure(
      'NO_PREVIOUS_SPEC',
      `version ${to} is the removal of ${name}`,
      `to remove it again: skep stack rm ${name}`,
    );
  return version;
};
