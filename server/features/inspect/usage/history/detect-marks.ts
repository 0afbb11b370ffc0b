// Finds deployments and out-of-memory kills in the cached services and tasks. Unlike stored versions, these also
// show what docker deployed, and which services a deployment changed.
import { isDeepStrictEqual } from 'node:util';
import { isTemporaryConstraint } from '../../../../../shared/temporary-changes.ts';
import type { Hosts } from '../../../../hosts/registry.ts';
import { withoutPinFields } from '../../../../swarm/services/data/pins/keep-pin.ts';
import type { CachedService } from '../../../../swarm/services/state.ts';
import type { SettableFields } from '../../../../swarm/services/swarm-service.ts';
import { hasNotEnded, type Task } from '../../../../swarm/tasks/tasks.ts';
import type { ObservedMark } from './mark-store.ts';

const withoutDigest = (image: string | null): string | null => image?.split('@')[0] ?? null;

/** A restart, a pin and Skep's temporary changes also replace tasks, but with the same program. */
const changesWorkload = (previous: SettableFields, current: SettableFields): boolean => {
  const normalize = (fields: SettableFields): Record<string, unknown> => ({
    ...fields,
    labels: null,
    replicas: null,
    constraints: fields.constraints.filter((constraint) => !isTemporaryConstraint(constraint)),
  });
  const after = normalize(withoutPinFields(current));
  return Object.entries(normalize(withoutPinFields(previous))).some(
    ([name, value]) => !isDeepStrictEqual(value, after[name]),
  );
};

/** @param before the service at the previous call, if it was known. */
export const detectDeployments = (
  service: CachedService,
  before: CachedService | undefined,
): ObservedMark[] => {
  const { id, createdAt, previous, updateStatus, image } = service;
  const toMark = (at: Date, isImageKnown: boolean): ObservedMark => ({
    key: `${id} ${at.getTime()}`,
    kind: 'DEPLOYMENT',
    at,
    service,
    image: isImageKnown ? withoutDigest(image) : null,
  });
  const marks = before ? [] : [toMark(createdAt, !previous && !updateStatus)];
  const startedAt = updateStatus?.startedAt;
  if (!startedAt || startedAt.getTime() === before?.updateStatus?.startedAt?.getTime()) return marks;
  // Docker's automatic rollback discards the spec that failed.
  if (!previous || changesWorkload(previous, service)) marks.push(toMark(startedAt, previous !== null));
  return marks;
};

/** @param before the tasks at the previous call. */
export const detectKills = (
  { service, tasks }: { service: CachedService; tasks: readonly Task[] },
  before: readonly Task[],
  hosts: Pick<Hosts, 'findByNode'>,
  now: Date,
): ObservedMark[] => {
  if (tasks === before) return [];
  const knownIds = new Set(before.filter(({ outOfMemory }) => outOfMemory).map(({ id }) => id));
  return tasks
    .filter(({ id, outOfMemory }) => outOfMemory && !knownIds.has(id))
    .map((task) => ({
      key: task.id,
      kind: 'OUT_OF_MEMORY',
      // A task survives the kill of a child process.
      at: hasNotEnded(task) ? now : new Date(task.stateAt),
      service,
      hostId: task.nodeId ? hosts.findByNode(task.nodeId)?.id : undefined,
      image: withoutDigest(task.image),
    }));
};
