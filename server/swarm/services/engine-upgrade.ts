// After an engine upgrade, any write of a service can replace its tasks. Engine 25 and later store a start interval
// for each health check, even one of 0 that the API hides (moby daemon/cluster/convert/container.go). Swarm then finds
// that the spec differs from that of the tasks which an older engine has created.
import type { ServiceSpec } from '../../../shared/service-spec.ts';
import type { TemporaryChange } from '../../../shared/temporary-changes.ts';
import { isRunning } from '../tasks/tasks.ts';
import type { ServiceRead } from './read.ts';

/** Whether the next write may replace the tasks, and Swarm could finish that while the change is in the spec. */
export const mayRestartUnder = (
  { service, stored, tasks }: ServiceRead,
  kind: TemporaryChange['kind'],
): boolean => {
  const { TaskTemplate, UpdateConfig } = stored.spec as ServiceSpec;
  // A start-first update needs room for one more task on a node, which a confinement does not leave.
  const hasRoom = kind === 'AFFINITY' || (kind === 'CONFINEMENT' && UpdateConfig?.Order !== 'start-first');
  return (
    hasRoom &&
    TaskTemplate?.ContainerSpec?.Healthcheck !== undefined &&
    tasks.filter(isRunning).length >= (service.replicas ?? Infinity)
  );
};
