// Decides whether a caller and the agents may write a temporary change.

import { capabilities } from '../../../../protocol/capabilities.ts';
import type { TemporaryChange } from '../../../../shared/temporary-changes.ts';
import type { Actor } from '../../../audit/actor.ts';
import { Failure } from '../../../platform/failure.ts';
import { requireCluster } from '../../clusters/find.ts';
import { findSuitableManagers } from '../../clusters/managers/suitable-managers.ts';
import { authorizeChange } from '../../clusters/object-rules/access-refusal.ts';
import { getServicePlace } from '../../clusters/object-rules/stack-scope.ts';
import type { ServicesDeps } from '../deps.ts';
import { getServiceKind } from '../kinds/service-kind.ts';
import type { ServiceRead } from '../read.ts';
import { housekeepingNeeds, toAccessRequest } from '../write-housekeeping.ts';

/** @throws Failure NOT_ALLOWED if no manager's agent can write temporary changes, or CLUSTER_UNREACHABLE. */
export const assertAgentsCanWrite = ({ managers, clusters }: ServicesDeps, clusterId: string): void =>
  void findSuitableManagers(managers, requireCluster(clusters, clusterId), housekeepingNeeds);

/** Released agents ask for host access to change the limit of replicas per node. */
export const toTemporaryRequest = (
  read: ServiceRead,
  kind?: TemporaryChange['kind'],
): ReturnType<typeof toAccessRequest> => ({
  ...toAccessRequest(read),
  ...(kind === 'CONFINEMENT' && { exemption: capabilities.servicePins }),
});

/**
 * Checks that the actor and an agent may change where the service runs.
 * @throws Failure FORBIDDEN, NOT_ALLOWED, INVALID_ARGUMENT unless the service is a server
 */
export const authorizeTemporary = async (
  deps: ServicesDeps,
  actor: Actor,
  clusterId: string,
  read: ServiceRead,
  changeKind?: TemporaryChange['kind'],
): Promise<void> => {
  const { kind } = getServiceKind(read);
  if (kind !== 'server')
    throw new Failure(
      'INVALID_ARGUMENT',
      `${read.service.name} ${kind === 'once' ? 'is a one-time service' : 'is periodic'}, and moving it would start another run`,
    );
  authorizeChange(
    deps,
    actor,
    getServicePlace(clusterId, read.service),
    toTemporaryRequest(read, changeKind),
  );
};
