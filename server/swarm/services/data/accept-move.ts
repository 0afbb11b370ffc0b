// The acceptDataMove action: records that a service is meant to run without the data that it has left behind or lost,
// or on a copy of it that was made by hand.

import * as z from 'zod';
import { defineAction, type ResolvedAction, type Run } from '../../../operations/action.ts';
import { defineMutation } from '../../../operations/mutation.ts';
import { markUnchanged, predictUnchanged } from '../../../operations/unchanged.ts';
import { Failure, invalidInput, remedy } from '../../../platform/failure.ts';
import { nextStep } from '../../../platform/next-step.ts';
import { referenceSchema } from '../../../platform/reference-schema.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { Cluster } from '../../clusters/cluster.ts';
import { findWritableCluster, requireCluster } from '../../clusters/find.ts';
import { getStackName } from '../../clusters/object-rules/stack-scope.ts';
import { formatLocalData } from '../../nodes/impact/local-data.ts';
import type { FindNodes } from '../../nodes/reference.ts';
import { resolveService } from '../deps.ts';
import { type AcceptDeps, isCopyAccepted, planCopy, validateCopy } from './accept-copy.ts';
import type { DataCopy } from './check-copy.ts';
import { isRecordOf } from './inventory/record.ts';
import { isExpectedVolume } from './inventory/vanished-volumes.ts';
import { findStackOfRemovedService } from './pins/resolve.ts';

/** `serviceId` may be that of a removed service, whose vanished volumes are given up before it is created again. */
type Plan = { clusterId: string; serviceId: string; copy?: DataCopy; isUnchanged?: boolean };

export const acceptDataMoveMutation = defineMutation(
  'acceptDataMove',
  'service:write',
  z.object({
    cluster: referenceSchema,
    service: referenceSchema,
    to: referenceSchema.nullish(),
    from: referenceSchema.nullish(),
  }),
);

export const acceptDataMoveAction = (deps: AcceptDeps & { find: FindNodes }) => {
  const listLeftBehind = (clusterId: string, serviceId: string) => [
    ...(deps.dataTracker.listHomes(clusterId).get(serviceId) ?? []).filter(({ move }) => move !== null),
    ...deps.dataTracker.listLostData(requireCluster(deps.clusters, clusterId), serviceId),
  ];

  const listVanished = (clusterId: string, name: string) =>
    deps.dataTracker.listVanished(clusterId).filter((record) => isRecordOf(name, record));

  const listMissing = (clusterId: string, name: string) => {
    const records = deps.dataTracker.listInCluster(clusterId);
    const ids = new Set(
      records.flatMap((record) => (isRecordOf(name, record) && record.predecessorId) || []),
    );
    return [...listVanished(clusterId, name), ...records.filter(({ id }) => ids.has(id))];
  };

  /** Reads the hosts with the service's data, because no scan may have noticed yet that a volume was deleted. */
  const scanHosts = (cluster: Cluster, name: string): Promise<void> => {
    const records = deps.dataTracker.listInCluster(cluster.id).filter((record) => isRecordOf(name, record));
    const nodes = records.filter(isExpectedVolume).flatMap(({ nodeId }) => cluster.nodes.get(nodeId) ?? []);
    return deps.dataTracker.refresh(cluster.id, [...new Set(nodes)], () => false);
  };

  /** Returns null if the service exists, or has no vanished volume. */
  const resolveRemovedService = async (
    cluster: Cluster,
    ref: string,
  ): Promise<ResolvedAction<Plan> | null> => {
    const clusterId = cluster.id;
    const { serviceId, serviceName: name } = listVanished(clusterId, ref).at(-1) ?? {};
    if (!serviceId || !name || (await deps.services.one(clusterId, name))) return null;
    return {
      clusterId,
      stacks: [await findStackOfRemovedService(deps.versions, clusterId, name)],
      plan: { clusterId, serviceId },
      targets: [{ kind: 'SERVICE', id: null, name }],
      locks: [`service-name:${clusterId}:${name}`],
    };
  };

  const acceptMove = async (run: Run, { clusterId, serviceId }: Plan, name: string): Promise<void> => {
    const leftBehind = [...listLeftBehind(clusterId, serviceId), ...listMissing(clusterId, name)];
    await deps.dataTracker.giveUpMissingData(clusterId, name);
    await deps.dataTracker.acceptMove(requireCluster(deps.clusters, clusterId), serviceId);
    run.changed(
      serviceId,
      leftBehind.map((home) => ({
        path: 'data',
        old: formatLocalData(home),
        new: home.move && formatLocalData({ ...home, ...home.move }),
      })),
    );
  };

  const acceptCopy = async (run: Run, { clusterId, serviceId }: Plan, copy: DataCopy): Promise<void> => {
    const manualSources = copy.data.map(({ source }) => source);
    await deps.dataTracker.recordMove({ ...copy, clusterId, operationId: run.operation.id, manualSources });
    run.changed(
      serviceId,
      copy.data
        .filter((item) => item.serviceId === serviceId)
        .map((item) => ({
          path: 'data',
          old: formatLocalData({ ...item, ...copy.from }),
          new: formatLocalData({ ...item, ...copy.to }),
        })),
    );
  };

  return defineAction({
    ...acceptDataMoveMutation,
    traits: { stackAccess: 'object', excludesLegacyKeys: true, acceptsRemovedService: true },
    writes: null,
    writesServerData: true,
    namedTargets: ({ service }) => [{ kind: 'SERVICE', name: service }],
    resolve: async (input, requester): Promise<ResolvedAction<Plan>> => {
      if (input.from && !input.to)
        throw invalidInput('input.to', 'the node with the copy is missing', 'name it too');
      const cluster = findWritableCluster(deps, input.cluster, requester);
      if (!input.to) await scanHosts(cluster, input.service);
      const removed = !input.to && (await resolveRemovedService(cluster, input.service));
      if (removed) return removed;
      const resolved = await resolveService(deps, input, requester, {});
      if (!input.to) return resolved;
      const { plan, targets } = resolved;
      const { id: nodeId, hostname, hostId } = deps.find.one(input.to, plan.clusterId, requester).node;
      const name = targets[0]?.name ?? input.service;
      const request = { ...plan, name, to: { nodeId, hostname, hostId }, from: input.from ?? null };
      if (isCopyAccepted(deps, request)) return { ...resolved, plan: { ...plan, isUnchanged: true } };
      const copy = planCopy(deps, request);
      const sharing = copy.data.filter(({ serviceId }) => serviceId !== plan.serviceId);
      const reads = await Promise.all(
        sharing.map(({ serviceId }) => deps.services.one(plan.clusterId, serviceId)),
      );
      const stacks = [
        ...(resolved.stacks ?? []),
        ...reads.flatMap((read) => (read ? [getStackName(read.service)] : [])),
      ];
      return { ...resolved, stacks: [...new Set(stacks)], plan: { ...plan, copy } };
    },
    validate: async ({ clusterId, serviceId, copy, isUnchanged }, operation) => {
      if (isUnchanged) {
        predictUnchanged(operation, [{ id: serviceId }]);
        return {};
      }
      if (copy) return validateCopy(deps, clusterId, copy);
      const name = operation.targets[0]?.name ?? serviceId;
      if (listLeftBehind(clusterId, serviceId).length + listMissing(clusterId, name).length > 0) return {};
      throw new Failure(
        'NOT_FOUND',
        `${name} has not moved away from its data`,
        remedy(
          'see: skep problems',
          nextStep(
            'If you have copied its data, name the node with the copy',
            skep.acceptMove(name, { to: 'NODE' }),
          ),
        ),
      );
    },
    execute: (run, plan) =>
      run.forEachTarget(async (target) => {
        if (plan.isUnchanged) return markUnchanged(run, target);
        await (plan.copy ? acceptCopy(run, plan, plan.copy) : acceptMove(run, plan, target.name));
      }),
  });
};
