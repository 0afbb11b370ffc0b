// An agent leaves out each service whose mark the server sends. These functions decide which mark still holds.
import type { Service } from './swarm-service.ts';

type MarkedFields = Pick<
  Service,
  'version' | 'runningTasks' | 'desiredTasks' | 'completedTasks' | 'updateStatus'
>;

/** `fingerprint` describes the service as the agent sent it with this mark. */
export type ServiceMark = { mark: string; fingerprint: string };

/** Last known rows store it, so a new format makes a server write them all again. */
export const getServiceFingerprint = (service: MarkedFields): string => {
  const { version, runningTasks, desiredTasks, completedTasks, updateStatus } = service;
  return [version, runningTasks, desiredTasks, completedTasks, updateStatus?.state].join(' ');
};

export const createServiceMark = (mark: string, service: MarkedFields): ServiceMark => ({
  mark,
  fingerprint: getServiceFingerprint(service),
});

/**
 * Other reads also update the cache, and counts of tasks can return to earlier values without a new version. So a mark
 * holds only while the cache has the service that came with it.
 * @returns an empty mark if the agent must send the service again.
 */
export const getValidMark = (stored: ServiceMark | undefined, cached: MarkedFields | null): string =>
  stored && cached && stored.fingerprint === getServiceFingerprint(cached) ? stored.mark : '';
