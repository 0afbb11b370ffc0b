// Recognizes and describes a failed deployment that nobody has acted on yet.
import { formatNamesOrCount } from './wording.ts';

type VersionFacts = { number: number; cause: string; outcome: string; operationId: string };
type RollbackFacts = Pick<VersionFacts, 'cause' | 'outcome'> & { restoredFrom: number | null };

/** A failed deployment stores its rollback as a version of the same operation. A first one is removed instead. */
export const isAutomaticRollback = (version: VersionFacts, previous: VersionFacts | undefined): boolean =>
  (version.cause === 'ROLLBACK' || version.cause === 'REMOVE') &&
  previous?.cause === 'DEPLOY' &&
  previous.operationId === version.operationId;

/**
 * Returns the newest deployment if it failed, and at most its automatic rollback has followed.
 * @param versions newest first.
 */
export const findFailedDeployment = <Version extends VersionFacts>([
  newest,
  previous,
]: readonly Version[]): Version | null => {
  const deployment = newest && isAutomaticRollback(newest, previous) ? previous : newest;
  return deployment?.cause === 'DEPLOY' && deployment.outcome === 'FAILED' ? deployment : null;
};

/**
 * Returns a clause such as `Skep restored version 3`, or null if there was no automatic rollback.
 * @param latest the newest version of a stack that has a failed deployment.
 */
export const describeAutomaticRollback = ({ cause, outcome, restoredFrom }: RollbackFacts): string | null => {
  if (cause === 'DEPLOY') return null;
  if (outcome === 'IN_PROGRESS') return 'Skep is rolling it back';
  if (outcome !== 'SUCCEEDED') return 'its rollback did not succeed';
  if (cause === 'REMOVE') return 'Skep removed the stack again';
  return `Skep restored ${restoredFrom === null ? 'the previous state' : `version ${restoredFrom}`}`;
};

type RolledBackUpdate = { serviceName: string };

const formatServices = (updates: readonly RolledBackUpdate[]): string =>
  formatNamesOrCount(
    updates.map(({ serviceName }) => serviceName),
    'service',
  );

/** Returns a text such as `The update of shop_web failed; Swarm rolled it back`. */
export const describeRolledBackUpdates = (updates: readonly RolledBackUpdate[]): string =>
  `The update of ${formatServices(updates)} failed; Swarm rolled it back`;

/** For a version whose operation has succeeded, and so does not show the failure. */
export const describeLateFailure = (failed: { number: number }): string =>
  `Version ${failed.number} crashed after its deployment had ended, and was not rolled back`;

/** Returns a text such as `Version 4 failed; Skep restored version 3`. */
export const describeFailedDeployment = (
  failed: { number: number },
  latest: RollbackFacts,
  rolledBack: readonly RolledBackUpdate[] = [],
): string =>
  [
    `Version ${failed.number} failed`,
    describeAutomaticRollback(latest) ??
      (rolledBack.length > 0 && `Swarm rolled ${formatServices(rolledBack)} back to what ran before`),
  ]
    .filter(Boolean)
    .join('; ');
