// What the actions of services have in common: their parts of the server, their cluster, and finding what they name.

import type { Requester } from '../../audit/actor.ts';
import type { Hosts } from '../../hosts/registry.ts';
import type { Authorize, ResolvedAction } from '../../operations/action.ts';
import type { Target } from '../../operations/operation.ts';
import { Failure } from '../../platform/failure.ts';
import type { Cluster } from '../clusters/cluster.ts';
import { findWritableCluster } from '../clusters/find.ts';
import type { ObjectDeps } from '../clusters/managers/query-manager.ts';
import type { Registries } from '../registries/saved.ts';
import type { ReadServices, ServiceRead } from './read.ts';
import type { TaskExplainer } from './why-task.ts';

export type ServicesDeps = ObjectDeps & {
  hosts: Hosts;
  registries: Registries;
  services: ReadServices;
  explainTask: TaskExplainer;
  authorize: Authorize;
};

/** By id or exact name. @throws Failure NOT_FOUND, and what a read throws */
export const namedService = async (
  { services }: ServicesDeps,
  { id, name }: Cluster,
  ref: string,
): Promise<ServiceRead> => {
  const found = await services.one(id, ref);
  if (!found) throw new Failure('NOT_FOUND', `${name} has no service ${ref}`, 'see: skep service ls');
  return found;
};

/** Where an action on one service points. @throws Failure of `changeableCluster` and `namedService` */
export const resolveService = async <Extra extends object>(
  deps: ServicesDeps,
  { cluster: id, service: ref }: { cluster: string; service: string },
  requester: Requester,
  extra: Extra,
): Promise<ResolvedAction<{ clusterId: string; serviceId: string } & Extra>> => {
  const cluster = findWritableCluster(deps, id, requester);
  const { service } = await namedService(deps, cluster, ref);
  return {
    clusterId: cluster.id,
    plan: { clusterId: cluster.id, serviceId: service.id, ...extra },
    targets: [{ kind: 'SERVICE', id: service.id, name: service.name }],
    locks: [lockOf(service.id)],
  };
};

/** @throws Failure SERVICE_NOT_FOUND when the cluster has lost it since, with its name among the operation's targets. */
export const presentService = async (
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

/** The lock of one service. */
export const lockOf = (serviceId: string): string => `service:${serviceId}`;
