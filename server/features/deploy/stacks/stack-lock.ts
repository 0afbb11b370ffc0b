// The locks of an operation on a stack.
import { getServiceLock } from '../../../swarm/services/deps.ts';

/** Serializes the deployments, rollbacks and the removal of a stack. */
export const stackLockKey = (clusterId: string, stack: string): string => `stack:${clusterId}:${stack}`;

export const getServiceLockKeys = (targets: readonly { kind: string; id: string | null }[]): string[] =>
  targets.flatMap(({ kind, id }) => (kind === 'SERVICE' && id ? [getServiceLock(id)] : []));

/** How long to wait for the lock of a service that was created after the operation was accepted. */
export const serviceLockTimeoutMs = 60_000;
