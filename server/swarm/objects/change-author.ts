// Determines who caused a difference: an operation, the managers themselves, or a user outside Skep.

import type { Change } from '../../platform/events/event.ts';
import { type Attribution, anyValue } from '../clusters/changes/attribution.ts';
import { toObjectPath } from '../clusters/changes/object-expectations.ts';
import { getTopLevelField, isUserChange, type ObjectDifference } from './compare.ts';
import type { ObjectKind, ObjectSnapshot } from './object.ts';

export type ChangeAuthor = {
  operationId: string | null;
  /**
   * The changes to user-settable fields that no operation caused. Empty if the object was added or removed
   * externally, and null if nothing is external.
   */
  external: readonly Change[] | null;
  /** The changes with which the managers have taken back a failed update. */
  rollback?: readonly Change[];
};

type UpdateStatus = { state: string; message: string | null } | null;
const getUpdateStatus = ({ updateStatus }: ObjectSnapshot): UpdateStatus =>
  (updateStatus ?? null) as UpdateStatus;

/**
 * The managers restore the previous spec when an update fails and its policy requires that. A rollback that a
 * user requested has a different message (swarmkit manager/orchestrator/update/updater.go,
 * manager/controlapi/service.go).
 */
const isAutomaticRollback = (before: ObjectSnapshot, after: ObjectSnapshot): boolean => {
  const current = getUpdateStatus(after);
  if (!current?.state.startsWith('rollback')) return false;
  const messages = [getUpdateStatus(before), current].map((status) => status?.message ?? '');
  return !messages.some((message) => message.includes('manually requested'));
};

/** The managers of a new cluster create the ingress network shortly after the cluster is first observed. */
const isFirstIngress = (
  kind: ObjectKind,
  { ingress, name }: ObjectSnapshot,
  clusterIsNew: boolean,
): boolean => kind === 'NETWORK' && ingress === true && name === 'ingress' && clusterIsNew;

export const findChangeAuthor = (
  kind: ObjectKind,
  { type, before, after, changes }: ObjectDifference,
  attribution: Attribution,
  clusterIsNew: boolean,
): ChangeAuthor => {
  const find = (subjectId: string, field: string): string | null =>
    attribution.findOperation({ subjectId, path: toObjectPath(kind, field), old: null, new: anyValue });
  if (type !== 'UPDATED') {
    const operationId = type === 'ADDED' ? find(after.name, 'added') : find(after.id, 'removed');
    const isExpected = operationId !== null || isFirstIngress(kind, after, clusterIsNew);
    return { operationId, external: isExpected ? null : [] };
  }
  const userChanges = changes.filter((change) => isUserChange(kind, change));
  // Only a restore of the swarm lowers a version. It must not pass as the last operation before the outage.
  if (after.version < before.version)
    return { operationId: null, external: userChanges.length > 0 ? userChanges : null };
  const rolledBack = kind === 'SERVICE' && isAutomaticRollback(before, after);
  const operations = new Map<string, string | null>();
  const findFieldOperation = (field: string): string | null => {
    const cached = operations.get(field);
    if (cached !== undefined) return cached;
    const found = find(after.id, field) ?? find(after.id, anyValue);
    operations.set(field, found);
    return found;
  };
  const external = userChanges.filter(
    (change) => findFieldOperation(getTopLevelField(change)) === null && !rolledBack,
  );
  const operationId = [...operations.values()].findLast((found) => found !== null) ?? null;
  // Only an automatic rollback discards the previous spec.
  if (rolledBack && operationId === null && userChanges.length > 0 && !after.canRollBack)
    return { operationId, external: null, rollback: userChanges };
  return { operationId, external: external.length > 0 ? external : null };
};
