// Chooses the state to which rollbackStack returns.

import { sh } from '../../../../../shared/shell-quote.ts';
import type { Warning } from '../../../../operations/operation.ts';
import { Failure, ignoreFailure } from '../../../../platform/failure.ts';
import { isGoodVersion, type Version, type VersionContent } from '../../../../swarm/versions/version.ts';
import { findLastGood, findLatestChange, type StackHistory } from '../history.ts';
import { findLatestRelease, isOutsideRelease } from '../releases/latest-release.ts';

const createHistoryHint = (stack: string): string =>
  sh`choose a version: skep stack history ${stack}, then skep stack rollback ${stack} --to N`;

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

/** Without a good version before `latest`, it returns the state before it, unless that is known to have failed. */
const findTargetBefore = async (history: StackHistory, latest: Version): Promise<Version | null> => {
  const { name } = history.subject;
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

/** The running state. `isFailing` means that a change outside the stack file has broken a good version. */
export type LiveState = { content: VersionContent; isFailing: boolean };

/**
 * Chooses the target of a rollback without `to`, by the table in ../README.md.
 * @param live null if no change outside the stack file has followed the newest version.
 * @returns null if no earlier version is stored.
 * @throws Failure NO_PREVIOUS_SPEC
 */
export const findDefaultTarget = async (
  history: StackHistory,
  live: LiveState | null,
): Promise<Version | null> => {
  const release = await findLatestRelease(history);
  if (!release) return null;
  if (live && (live.isFailing || (await isOutsideRelease(history, release, live.content))))
    return findLastGood(history) ?? history.versions[0] ?? null;
  const target = await findTargetBefore(history, release).catch(ignoreFailure);
  if (target) return target;
  // There is no earlier release, but a deployment since may have changed replica counts.
  const change = await findLatestChange(history);
  return findTargetBefore(history, change && change.number > release.number ? change : release);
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
      sh`to remove it again: skep stack rm ${name}`,
    );
  return version;
};

export const warnOfBadVersion = ({ number, outcome }: Version): Warning => ({
  code: 'VERSION_NOT_GOOD',
  message: `version ${number} is not known to have run: its outcome is ${outcome.toLowerCase()}`,
  target: null,
});
