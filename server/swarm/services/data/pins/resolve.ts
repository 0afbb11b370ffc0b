// Resolves the service and the hosts that a pin or unpin names.
import type { Requester } from '../../../../audit/actor.ts';
import { getHostClusterId, type Host } from '../../../../hosts/host.ts';
import type { ResolvedAction } from '../../../../operations/action.ts';
import { Failure } from '../../../../platform/failure.ts';
import type { Cluster } from '../../../clusters/cluster.ts';
import { getStackName } from '../../../clusters/object-rules/stack-scope.ts';
import type { NodeUpdater } from '../../../nodes/change.ts';
import type { FindNodes } from '../../../nodes/reference.ts';
import { toServiceSubject } from '../../../versions/service-state.ts';
import type { VersionStore } from '../../../versions/store.ts';
import { getServiceLock, type ServicesDeps } from '../../deps.ts';
import { isRecordOf } from '../inventory/record.ts';
import type { LocalDataDeps } from '../warnings/local-data-warnings.ts';
import { hasPinLabel } from './labels.ts';
import { noHostFailure } from './rules.ts';

export type PinDeps = ServicesDeps & LocalDataDeps & { change: NodeUpdater; find: FindNodes };

/** `previous` has the names of the hosts of the pin before the operation. Validation fills in the last two. */
export type PinPlan = { clusterId: string; name: string; previous: string[]; isUnchanged: boolean };

/** A deployment makes no version of a single service. Its stack is then the longest known prefix of its name. */
export const findStackOfRemovedService = async (
  versions: Pick<VersionStore, 'list'>,
  clusterId: string,
  name: string,
): Promise<string | null> => {
  const [last] = await versions.list(toServiceSubject(clusterId, name));
  if (last) return last.stack;
  for (const { index } of [...name.matchAll(/_/g)].reverse()) {
    const stack = name.slice(0, index);
    if ((await versions.list({ clusterId, kind: 'STACK', name: stack })).length > 0) return stack;
  }
  return null;
};

/**
 * Also accepts a removed service that has left data or a pin, because a service with its name follows the pin.
 * @throws Failure NOT_FOUND
 */
export const resolvePinTarget = async (
  { services, versions, pins, dataTracker }: PinDeps,
  cluster: Cluster,
  ref: string,
): Promise<ResolvedAction<PinPlan>> => {
  const clusterId = cluster.id;
  const service =
    (await services.one(clusterId, ref))?.service ??
    (await services.all(clusterId)).find(({ name }) => name.toLowerCase() === ref.toLowerCase());
  const hasLeftTraces = (): boolean =>
    pins.find(clusterId, ref) !== null ||
    dataTracker.listInCluster(clusterId).some((record) => isRecordOf(ref, record)) ||
    [...cluster.nodes.values()].some((node) => hasPinLabel(node, ref));
  if (!service && !hasLeftTraces())
    throw new Failure('NOT_FOUND', `${cluster.name} has no service ${ref}`, 'see: skep service ls');
  const { id = null, name = ref } = service ?? {};
  return {
    clusterId,
    stacks: [service ? getStackName(service) : await findStackOfRemovedService(versions, clusterId, name)],
    plan: { clusterId, name, previous: [], isUnchanged: false },
    targets: [{ kind: 'SERVICE', id, name }],
    locks: [id === null ? `service-name:${clusterId}:${name}` : getServiceLock(id)],
  };
};

/**
 * Finds a member of the cluster by the id or name of its host or node.
 * @throws Failure NOT_FOUND, AMBIGUOUS_REFERENCE, INVALID_ARGUMENT
 */
export const findPinHost = (
  { hosts, find }: PinDeps,
  clusterId: string,
  ref: string,
  requester: Requester,
): Host => {
  const named = hosts.find(ref) ?? hosts.findByName(ref);
  if (named && !named.revokedAt && getHostClusterId(named) === clusterId) return named;
  const { node } = find.one(ref, clusterId, requester);
  const host = hosts.findByMember(node.id);
  if (!host) throw noHostFailure(node.hostname);
  return host;
};
