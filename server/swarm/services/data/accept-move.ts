// The acceptDataMove action: records that a service is meant to run without the data that it has left behind, or on a
// copy of it that was made by hand.

import * as z from 'zod';
import { defineAction, type ResolvedAction, type Run } from '../../../operations/action.ts';
import { defineMutation } from '../../../operations/mutation.ts';
import { markUnchanged, predictUnchanged } from '../../../operations/unchanged.ts';
import { Failure, invalidInput, remedy } from '../../../platform/failure.ts';
import { nextStep } from '../../../platform/next-step.ts';
import { referenceSchema } from '../../../platform/reference-schema.ts';
import { skep } from '../../../platform/steps/skep.ts';
import { requireCluster } from '../../clusters/find.ts';
import { getStackName } from '../../clusters/object-rules/stack-scope.ts';
import { formatLocalData } from '../../nodes/impact/local-data.ts';
import type { FindNodes } from '../../nodes/reference.ts';
import { resolveService } from '../deps.ts';
import { type AcceptDeps, isCopyAccepted, planCopy, validateCopy } from './accept-copy.ts';
import type { DataCopy } from './check-copy.ts';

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

  const acceptMove = async (run: Run, { clusterId, serviceId }: Plan): Promise<void> => {
    const leftBehind = listLeftBehind(clusterId, serviceId);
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
    traits: { stackAccess: 'object', excludesLegacyKeys: true },
    writes: null,
    writesServerData: true,
    namedTargets: ({ service }) => [{ kind: 'SERVICE', name: service }],
    resolve: async (input, requester): Promise<ResolvedAction<Plan>> => {
      if (input.from && !input.to)
        throw invalidInput('input.to', 'the node with the copy is missing', 'name it too');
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
      if (listLeftBehind(clusterId, serviceId).length > 0) return {};
      const name = operation.targets[0]?.name ?? serviceId;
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
        await (plan.copy ? acceptCopy(run, plan, plan.copy) : acceptMove(run, plan));
      }),
  });
};
