// The scaleService action: `docker service scale` for one or more services. It succeeds when the requested
// number of tasks run, and for 0 when all have stopped.
// https://docs.docker.com/engine/swarm/swarm-tutorial/scale-service/

import * as z from 'zod';
import { sh } from '../../../shared/shell-quote.ts';
import { defineAction } from '../../operations/action.ts';
import { optional } from '../../operations/input.ts';
import { defineMutation } from '../../operations/mutation.ts';
import type { Warning } from '../../operations/operation.ts';
import { combineByCause, type ServiceWarning } from '../../operations/shared-cause.ts';
import { Failure, invalidInput } from '../../platform/failure.ts';
import { referenceSchema } from '../../platform/reference-schema.ts';
import { findWritableCluster, getWritableCluster } from '../clusters/find.ts';
import { findSuitableManagers } from '../clusters/managers/suitable-managers.ts';
import { getStackName } from '../clusters/object-rules/stack-scope.ts';
import { awaitStoppedTasks } from './await-stopped.ts';
import { applyKeepingPin } from './data/pins/keep-pin.ts';
import { assertFitsPin } from './data/pins/rules.ts';
import type { LocalDataDeps } from './data/warnings/local-data-warnings.ts';
import { findServiceByRef, getServiceLock, requireService, type ServicesDeps } from './deps.ts';
import { deadlineSchema, detachSchema } from './input.ts';
import { toSpecChange } from './options.ts';
import { getPlacementWarnings } from './plan/placement-warnings.ts';
import { predictServiceEffect, type ServiceWrite } from './plan/service-effect.ts';
import { warnOfManyTasks, warnOfMixedEngines } from './plan/warnings.ts';
import { changeServiceWithVersion, confirmChangedServices } from './record-version.ts';
import type { RolloutGroup } from './rollout/converge.ts';
import { createProgressAggregator } from './rollout/progress-aggregator.ts';
import { isStuck } from './rollout/stuck.ts';
import { mayStopPlacedTask } from './stranded-tasks.ts';

const inputSchema = z.object({
  cluster: referenceSchema,
  services: z
    .array(z.object({ service: referenceSchema, replicas: z.number().int().min(0).max(1_000_000) }))
    .min(1, 'must name at least one service')
    .max(500),
  keepRunningTasks: optional(z.boolean(), false),
  deadlineSeconds: deadlineSchema,
  detach: detachSchema,
});

export const scaleServiceMutation = defineMutation('scaleService', 'service:write', inputSchema);

export const scaleServiceAction = (deps: ServicesDeps & LocalDataDeps) =>
  defineAction({
    ...scaleServiceMutation,
    traits: {
      stackAccess: 'object',
      outOfService: null,
      waitsForTasks: 'afterAllTargets',
      yieldsToRollback: true,
    },
    namedTargets: ({ services }) => services.map(({ service }) => ({ kind: 'SERVICE', name: service })),
    resolve: async ({ cluster: ref, services, keepRunningTasks, deadlineSeconds, detach }, requester) => {
      const cluster = findWritableCluster(deps, ref, requester);
      const found = await Promise.all(
        services.map(async ({ service, replicas }) => ({
          replicas,
          service: (await findServiceByRef(deps, cluster, service)).service,
        })),
      );
      const ids = new Set(found.map(({ service }) => service.id));
      if (ids.size < found.length)
        throw invalidInput('input.services', 'input.services names a service twice', 'name each once');
      return {
        clusterId: cluster.id,
        stacks: found.map(({ service }) => getStackName(service)),
        plan: {
          clusterId: cluster.id,
          replicas: Object.fromEntries(found.map(({ service, replicas }) => [service.id, replicas])),
          keepRunningTasks,
          deadlineSeconds,
          detach,
        },
        targets: found.map(({ service: { id, name } }) => ({ kind: 'SERVICE', id, name })),
        locks: [...ids].map(getServiceLock),
      };
    },
    interrupts: isStuck(deps),
    isReachable: ({ clusterId }) => deps.services.reachable(clusterId),
    writes: (_, { targets }) => ({ services: { targets, isEdit: true } }),
    validate: async (plan, { dryRun, actor, targets }) => {
      const { clusterId, replicas, keepRunningTasks, deadlineSeconds, detach } = plan;
      const cluster = getWritableCluster(deps, clusterId);
      const warnings: Warning[] = [];
      const writes: ServiceWrite[] = [];
      const placementWarnings: ServiceWarning[] = [];
      for (const [id, desiredReplicas] of Object.entries(replicas)) {
        const read = await requireService(deps, clusterId, id, targets);
        const { service } = read;
        if (service.mode !== 'REPLICATED')
          throw new Failure(
            'INVALID_ARGUMENT',
            `${service.name} is not a replicated service`,
            'leave it out',
          );
        if (keepRunningTasks && mayStopPlacedTask(read, desiredReplicas))
          throw new Failure(
            'IN_USE',
            `scaling ${service.name} to ${desiredReplicas} could stop a task that runs or is starting`,
            sh`see whether its tasks still wait: skep service ps ${service.name}`,
          );
        const spec = applyKeepingPin(deps, clusterId, read.stored.spec, (current) => ({
          ...current,
          Mode: { Replicated: { Replicas: desiredReplicas } },
        }));
        assertFitsPin(deps.pins, clusterId, spec, read.stored.spec);
        writes.push({ read, spec });
        warnings.push(...warnOfManyTasks(cluster, service.name, desiredReplicas));
        const change = { desired: null, replicas: desiredReplicas, before: read };
        for (const warning of getPlacementWarnings(deps, clusterId, { dryRun, actor }, change))
          placementWarnings.push({
            ...warning,
            ...(targets.length > 1 && { message: `${service.name}: ${warning.message}` }),
            service: { serviceId: service.id, name: service.name },
            cause: warning.message,
          });
      }
      findSuitableManagers(deps.managers, cluster, ['UpdateService']);
      return {
        effect: await predictServiceEffect(deps, cluster, writes, { deadlineSeconds, detach }),
        warnings: [...warnings, ...combineByCause(placementWarnings), ...warnOfMixedEngines(cluster)],
      };
    },
    execute: async (run, { clusterId, replicas, deadlineSeconds, detach }) => {
      const reportProgress = createProgressAggregator((done, total) =>
        run.progress({ done, total, unit: 'tasks' }),
      );
      for (const [id, desiredReplicas] of Object.entries(replicas)) reportProgress(id, 0, desiredReplicas);
      const group: RolloutGroup = new Map();
      await run.forEachTarget(
        async (target) => {
          const serviceId = target.id ?? '';
          await changeServiceWithVersion(
            deps,
            run,
            target,
            {
              clusterId,
              deadlineSeconds,
              detach,
              group,
              cause: 'SCALE',
              step: `scale:${serviceId}`,
              body: {
                kind: 'UpdateService',
                service: serviceId,
                change: toSpecChange({ replicas: replicas[serviceId] ?? 0 }),
                env: null,
                forceUpdate: false,
                mayPrivileged: false,
              },
            },
            (done, total) => reportProgress(serviceId, done, total),
          );
          if (replicas[serviceId] === 0 && !detach)
            await awaitStoppedTasks(deps, run, target, { clusterId, deadlineSeconds });
        },
        { parallel: true },
      );
      if (!detach) await confirmChangedServices(deps, run, { clusterId, deadlineSeconds, group });
    },
  });
