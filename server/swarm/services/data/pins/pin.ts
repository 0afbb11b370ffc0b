// The pinService action: keeps a service on the hosts that have its data.

import * as z from 'zod';
import { hasPin } from '../../../../../shared/service-pins.ts';
import { defineAction, type Run } from '../../../../operations/action.ts';
import { optional } from '../../../../operations/input.ts';
import { defineMutation } from '../../../../operations/mutation.ts';
import { markUnchanged, predictUnchanged } from '../../../../operations/unchanged.ts';
import { waitFor } from '../../../../operations/wait.ts';
import { ignoreFailure } from '../../../../platform/failure.ts';
import { referenceSchema } from '../../../../platform/reference-schema.ts';
import { findWritableCluster, getWritableCluster, requireCluster } from '../../../clusters/find.ts';
import { getStackName } from '../../../clusters/object-rules/stack-scope.ts';
import { isSchedulable } from '../../../nodes/impact/cluster-model.ts';
import { requireService } from '../../deps.ts';
import { deadlineSchema } from '../../input.ts';
import type { ServiceRead } from '../../read.ts';
import {
  applyPinToSpec,
  awaitTasks,
  checkPinWrites,
  findPinWaitReason,
  readTarget,
  recordPinChange,
} from './apply-pin.ts';
import { listOccupiedNodeIds } from './data-places.ts';
import { listHostNames, listNodeIdsOfHosts, listPinNodes, writePinLabels } from './labels.ts';
import { findPinHost, type PinDeps, resolvePinTarget } from './resolve.ts';
import { findOpenUpdate } from './rollback-loss.ts';
import { findPinObstacle, findRunRisk } from './rules.ts';
import { chooseHostIds, listLostNodeIds, validatePin } from './validate-pin.ts';

export const pinServiceMutation = defineMutation(
  'pinService',
  'service:write',
  z.object({
    cluster: referenceSchema,
    service: referenceSchema,
    hosts: optional(z.array(referenceSchema).max(1_000)),
    deadlineSeconds: deadlineSchema,
  }),
  ['node:label'],
);

/** Swarm needs a moment to notice that a node has lost the label. Until then, the old task would count as success. */
const evictionTimeoutMs = 60_000;

export const pinServiceAction = (deps: PinDeps) => {
  const isOnlyOn = (nodeIds: readonly string[], read: ServiceRead | null): boolean =>
    listOccupiedNodeIds(read).every((id) => nodeIds.includes(id));

  /** Tasks that are in place need no wait, and those whose host is down or drained would wait in vain. */
  const mustAwaitTasks = (clusterId: string, read: ServiceRead, nodeIds: readonly string[]): boolean => {
    const { nodes } = requireCluster(deps.clusters, clusterId);
    const isWaiting = read.tasks.some(
      ({ nodeId, desiredState }) => nodeId === null && desiredState === 'RUNNING',
    );
    const canStart = nodeIds.every((id) => [nodes.get(id)].some((node) => node && isSchedulable(node)));
    return (isWaiting || !isOnlyOn(nodeIds, read)) && canStart && !findRunRisk(read);
  };

  const awaitEviction = async (
    run: Run,
    clusterId: string,
    { service }: ServiceRead,
    nodeIds: readonly string[],
  ): Promise<void> => {
    const hasLeft = async (): Promise<true | null> => {
      const read = await deps.services.one(clusterId, service.id).catch(ignoreFailure);
      return run.cancel.aborted || (read !== null && isOnlyOn(nodeIds, read)) || null;
    };
    if (await waitFor(run, hasLeft, { timeoutMs: evictionTimeoutMs, intervalMs: 250 })) return;
    // Swarm enforces constraints only on active nodes.
    const message = `${service.name} is pinned, but still has a task on another node. Docker stops it when that node is active`;
    run.warn({ code: 'TASKS_NOT_MOVED', message, target: service.id });
  };

  /** The stack file still lacks the pin, which a fully protected cluster keeps reporting. */
  const recordDroppedPin = async (clusterId: string, { service }: ServiceRead): Promise<void> => {
    if (requireCluster(deps.clusters, clusterId).protection !== 'FULL' || getStackName(service) === null)
      return;
    const { version } = (await requireService(deps, clusterId, service.id, [service])).service;
    const pin = deps.pins.find(clusterId, service.name);
    if (pin) await deps.pins.save({ ...pin, outsideSpec: { serviceVersion: version, hasDroppedPin: true } });
  };

  return defineAction({
    ...pinServiceMutation,
    traits: {
      stackAccess: 'object',
      outOfService: null,
      waitsForTasks: 'never',
      excludesLegacyKeys: true,
      writesPins: true,
    },
    writesServerData: true,
    namedTargets: ({ service }) => [{ kind: 'SERVICE', name: service }],
    resolve: async (input, requester) => {
      const cluster = findWritableCluster(deps, input.cluster, requester);
      const resolved = await resolvePinTarget(deps, cluster, input.service);
      const hostIds = [
        ...new Set(input.hosts?.map((ref) => findPinHost(deps, cluster.id, ref, requester).id)),
      ];
      const { deadlineSeconds } = input;
      return {
        ...resolved,
        plan: { ...resolved.plan, hostIds, deadlineSeconds, lostNodeIds: [] as string[] },
      };
    },
    isReachable: ({ clusterId }) => deps.services.reachable(clusterId),
    writes: ({ clusterId, name, hostIds }, { targets }) => ({
      nodes: { targets: listPinNodes(deps, clusterId, name, hostIds) },
      services: { targets },
    }),
    findWaitReason: async (plan, { targets }) => {
      const read = await readTarget(deps, plan, targets[0]);
      if (!read || !findOpenUpdate(read) || findPinObstacle(read, [])) return null;
      if (plan.hostIds.length > 0) return findPinWaitReason(deps, read, plan.hostIds);
      // The plan gets its hosts only in the validation, because the update may still move the task.
      const cluster = getWritableCluster(deps, plan.clusterId);
      await deps.dataTracker.refreshTasks(cluster, read.tasks);
      return findPinWaitReason(deps, read, chooseHostIds(deps, { cluster, name: plan.name, read }));
    },
    validate: async (plan, operation) => {
      const { clusterId, name } = plan;
      await deps.change.readForChange(clusterId);
      const read = await readTarget(deps, plan, operation.targets[0]);
      const obstacle = read && findPinObstacle(read, []);
      if (obstacle) throw obstacle;
      const subject = { cluster: getWritableCluster(deps, clusterId), name, read };
      if (read) await deps.dataTracker.refreshTasks(subject.cluster, read.tasks);
      if (plan.hostIds.length === 0) plan.hostIds = chooseHostIds(deps, subject);
      plan.previous = listHostNames(deps, deps.pins.find(clusterId, name)?.hostIds ?? []);
      const result = await validatePin(deps, subject, plan.hostIds);
      plan.lostNodeIds = listLostNodeIds(deps, subject);
      const { isUnchanged, warnings } = checkPinWrites(
        deps,
        operation.actor,
        subject,
        plan.hostIds,
        operation.dryRun,
      );
      // A pin that a user has asked for no longer ends by itself.
      plan.isUnchanged = isUnchanged && !deps.pins.find(clusterId, name)?.isAutomatic;
      if (plan.isUnchanged && read) predictUnchanged(operation, [read.service]);
      return { ...result, warnings: [...(result.warnings ?? []), ...warnings] };
    },
    execute: (run, plan) =>
      run.forEachTarget(async (target) => {
        const { clusterId, name, hostIds } = plan;
        if (plan.isUnchanged) return markUnchanged(run, target);
        const before = await readTarget(deps, plan, target);
        await deps.pins.save({
          clusterId,
          serviceName: name,
          hostIds,
          isAutomatic: false,
          tie: undefined,
          labelRestoredAt: undefined,
        });
        recordPinChange(run, target, plan, listHostNames(deps, hostIds));
        // The caller has overridden the check for this data, and no task can ever return to it.
        for (const nodeId of plan.lostNodeIds) await deps.dataTracker.giveUpData(nodeId, [name]);
        // With the constraint first, Swarm would stop the task on a node that lacks the label.
        await writePinLabels(deps, run, clusterId, name);
        if (!before) return;
        await applyPinToSpec(deps, run, target, clusterId, before, hostIds.length);
        if (plan.previous.length > 0 && !hasPin(before.stored.spec))
          await recordDroppedPin(clusterId, before);
        const nodeIds = listNodeIdsOfHosts(deps.hosts, hostIds);
        if (!isOnlyOn(nodeIds, before)) await awaitEviction(run, clusterId, before, nodeIds);
        if (mustAwaitTasks(clusterId, before, nodeIds)) await awaitTasks(deps, run, target, plan, before);
      }),
  });
};
