// Derives from the stored status of a source what it shows, and whether it has inputs to deploy.
import type { GitSource, ServiceDifference, SyncIssue, SyncStatus } from './source.ts';

export type SyncState = 'SYNCED' | 'PENDING' | 'SYNCING' | 'OUT_OF_SYNC' | 'WAITING' | 'FAILED' | 'UNKNOWN';

/** Returns why the last sync does not run, also if that showed only after its deployment. */
export const getAttemptIssue = ({ attempt, lateFailure, isOverridden }: SyncStatus): SyncIssue | null =>
  attempt?.issue ??
  (lateFailure && lateFailure.operationId === attempt?.operationId && !isOverridden ? lateFailure : null);

export const getIssue = (status: SyncStatus): SyncIssue | null =>
  status.inputIssue ?? getAttemptIssue(status);

/** Each hash is tried once. Only the last attempt counts, so that a revert deploys. */
export const hasNewInputs = ({ inputHash, inputIssue, attempt }: SyncStatus): boolean =>
  inputIssue === null && inputHash !== null && inputHash !== attempt?.inputHash;

/** Whether its inputs were deployed successfully, and nobody has asked for that again. */
export const isDeployed = ({ status: { attempt, inputHash, request } }: GitSource): boolean =>
  attempt?.inputHash === inputHash && !attempt.isOpen && attempt.issue === null && !request?.isPending;

/** Whether it deploys without waiting for time, approvals or objects. */
export const isSyncDue = ({ pause, isManual, status }: GitSource): boolean =>
  pause === null && (status.request?.isPending === true || (!isManual && hasNewInputs(status)));

/** Whether the stack should still be as its last sync left it. */
export const isComparable = ({ attempt, isOverridden }: SyncStatus): boolean =>
  attempt?.services !== undefined &&
  !attempt.isOpen &&
  attempt.issue === null &&
  attempt.inputHash !== '' &&
  !isOverridden;

export const listDifferences = (status: SyncStatus): readonly ServiceDifference[] =>
  isComparable(status) ? (status.differences ?? []) : [];

/** The state as far as the syncs tell it, without a look at the cluster. */
export const getDeploymentState = (source: GitSource): SyncState => {
  const { attempt, inputHash, isOverridden } = source.status;
  if (attempt?.isOpen) return 'SYNCING';
  if (isSyncDue(source)) return 'PENDING';
  if (hasNewInputs(source.status)) return 'OUT_OF_SYNC';
  const issue = getIssue(source.status);
  if (issue) return issue.kind === 'FAILED' ? 'FAILED' : 'WAITING';
  if (inputHash === null) return 'PENDING';
  return isOverridden ? 'OUT_OF_SYNC' : 'SYNCED';
};

/** SYNCED only if git and the cluster could both be read, and agree. */
export const getSyncState = (source: GitSource): SyncState => {
  const state = getDeploymentState(source);
  if (state !== 'SYNCED') return state;
  const { reads, mountedFiles } = source.status;
  if (!reads?.hasReadCluster) return 'UNKNOWN';
  const hasDifferences = listDifferences(source.status).length > 0;
  if (reads.fetchError !== null) return hasDifferences ? 'OUT_OF_SYNC' : 'UNKNOWN';
  if (!reads.hasReadBranch) return 'PENDING';
  if (hasDifferences) return 'OUT_OF_SYNC';
  return mountedFiles?.changed.length || !isComparable(source.status) ? 'UNKNOWN' : 'SYNCED';
};
