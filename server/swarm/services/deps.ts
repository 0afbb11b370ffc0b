// What the service actions share: their dependencies, and how they find their cluster and service.

import type { Requester } from '../../audit/actor.ts';
import type { ResolvedAction } from '../../operations/action.ts';
import type { Target } from '../../operations/operation.ts';
import { Failure } from '../../platform/failure.ts';
import type { ApprovalStore } from '../approvals/store.ts';
import type { Cluster } from '../clusters/cluster.ts';
import { findWritableCluster } from '../clusters/find.ts';
import type { ObjectDeps } from '../clusters/managers/query-manager.ts';
import type { AccessDeps } from '../clusters/object-rules/access-refusal.ts';
import { getStackName } from '../clusters/object-rules/stack-scope.ts';
import type { Registries } from '../registries/saved.ts';
import type { VersionStore } from '../versions/store.ts';
import type { PinStore } from './data/pins/store.ts';
import type { ReadServices, ServiceRead } from './read.ts';
import type { TaskExplainer } from './task-explainer.ts';

export type ServicesDeps = ObjectDeps &
  AccessDeps & {
    registries: Registries;
    approvals: ApprovalStore;
    pins: PinStore;
    versions: VersionStore;
    services: ReadServices;
    explainTask: TaskExplainer;
  };

/**
 * Finds a service by id or exact name.
 * @throws Failure NOT_FOUND, or the failure of the read.
 */
export const findServiceByRef = async (
  { services }: ServicesDeps,
  { id, name }: Cluster,
  ref: string,
): Promise<ServiceRead> => {
  const found = await services.one(id, ref);
  if (!found) throw new Failure('NOT_FOUND', `${name} has no service ${ref}`, 'see: skep service ls');
  return found;
};

/**
 * Resolves the target of an action on one service.
 * @throws Failure from `findWritableCluster` and `findServiceByRef`
 */
export const resolveService = async <Extra extends object>(
  deps: ServicesDeps,
  { cluster: id, service: ref }: { cluster: string; service: string },
  requester: Requester,
  extra: Extra,
): Promise<ResolvedAction<{ clusterId: string; serviceId: string } & Extra>> => {
  const cluster = findWritableCluster(deps, id, requester);
  const { service } = await findServiceByRef(deps, cluster, ref);
  return {
    clusterId: cluster.id,
    stacks: [getStackName(service)],
    plan: { clusterId: cluster.id, serviceId: service.id, ...extra },
    targets: [{ kind: 'SERVICE', id: service.id, name: service.name }],
    locks: [getServiceLock(service.id)],
  };
};

/**
 * @throws Failure SERVICE_NOT_FOUND if the service was removed meanwhile. The message uses its name from the
 * operation's targets.
 */
export const requireService = async (
  { services }: ServicesDeps,
  clusterId: string,
  serviceId: string,
  targets: readonly Pick<Target, 'id' | 'name'>[],
): Promise<ServiceRead> => {
  const found = await services.one(clusterId, serviceId);
  if (found) return found;
  const { name } = targets.find(({ id }) => id === serviceId) ?? { name: serviceId };
  throw new Failure(
    'SERVICE_NOT_FOUND',
    `the cluster no longer has the service ${name}`,
    'see: skep service ls',
  );
};

export const getServiceLock = (serviceId: string): string => `service:${serviceId}`;
