// rollbackService: like `docker service rollback`, reverts to the previous spec. Housekeeping writes do not
// count, and `to` selects a stored version. https://docs.docker.com/reference/cli/docker/service/rollback/

import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import type { ServiceSpec } from '../../../../shared/service-spec.ts';
import { defineAction } from '../../../operations/action.ts';
import { optional } from '../../../operations/input.ts';
import { defineMutation } from '../../../operations/mutation.ts';
import type { Warning } from '../../../operations/operation.ts';
import { noEffect } from '../../../operations/task-effect.ts';
import { computeDeadline } from '../../../operations/wait.ts';
import { writesTargetServices } from '../../../operations/writes.ts';
import { Failure, interrupted } from '../../../platform/failure.ts';
import { referenceSchema } from '../../../platform/reference-schema.ts';
import { findWritableCluster, getWritableCluster } from '../../clusters/find.ts';
import { getStackName } from '../../clusters/object-rules/stack-scope.ts';
import { emptyNetworksOnFailure, readNetworks } from '../../networks/network.ts';
import { imageInputFields } from '../../registries/credentials.ts';
import { toServiceSubject } from '../../versions/service-state.ts';
import { assertFitsPin } from '../data/pins/rules.ts';
import type { LocalDataDeps } from '../data/warnings/local-data-warnings.ts';
import { findServiceByRef, getServiceLock, requireService, type ServicesDeps } from '../deps.ts';
import { deadlineSchema, detachSchema } from '../input.ts';
import { getSpecKind } from '../kinds/service-kind.ts';
import { warnOfRollbackChanges } from '../plan/differences.ts';
import { warnIfAllAtOnce } from '../plan/replacement.ts';
import { predictServiceEffect } from '../plan/service-effect.ts';
import { warnOfMixedEngines } from '../plan/warnings.ts';
import {
  getHostAccessGrants,
  type HostAccessGrants,
  pickHostAccessGrants,
  type StoredSpec,
} from '../privileged.ts';
import type { ServiceRead } from '../read.ts';
import { changeServiceWithVersion } from '../record-version.ts';
import { converge } from '../rollout/converge.ts';
import { isJob } from '../rollout/rollout-status.ts';
import { isStuck } from '../rollout/stuck.ts';
import { parseSettableFields } from '../swarm-service.ts';
import { authorizeRollback } from './authorize-rollback.ts';
import { restoreSpec, validateRestore } from './restore-spec.ts';
import {
  cannotRollBack,
  chooseRollbackMethod,
  findPreviousSource,
  findRequestedSource,
  type RollbackMethod,
  type RollbackSource,
  readRollbackTarget,
} from './rollback-target.ts';

const pickTaskFields = ({ TaskTemplate, Mode }: ServiceSpec): unknown => [TaskTemplate, Mode];

/** Warns when the rollback starts a service that ends by itself. */
const warnOfRun = (name: string, current: ServiceRead | null, target: ServiceSpec): Warning[] => {
  const { kind } = getSpecKind(target, current?.tasks);
  const keepsTasks =
    current &&
    !isJob(current.service) &&
    isDeepStrictEqual(pickTaskFields(current.stored.spec), pickTaskFields(target));
  if (kind === 'server' || keepsTasks || target.Mode?.Replicated?.Replicas === 0) return [];
  const message = `${name} ${kind === 'once' ? 'is a one-time service' : 'is periodic'}, and restoring it runs it now`;
  return [{ code: 'RUNS_AGAIN', message, target: current?.service.id ?? null }];
};

const inputSchema = z.object({
  cluster: referenceSchema,
  service: referenceSchema,
  to: optional(z.number().int().min(1)),
  credentials: imageInputFields.credentials,
  deadlineSeconds: deadlineSchema,
  detach: detachSchema,
});

/** The optional fields are absent in plans of earlier versions. Validation fills in the last three. */
type RollbackPlan = HostAccessGrants & {
  clusterId: string;
  /** Null if the service was removed. */
  serviceId: string | null;
  deadlineSeconds: number;
  detach?: boolean;
  to?: number | null;
  credentialsGiven?: boolean;
  source?: RollbackSource | null;
  method?: RollbackMethod;
  allowances?: string[];
};

const warnOfChanges = async (
  deps: ServicesDeps,
  { clusterId, to = null, method }: RollbackPlan,
  { service }: ServiceRead,
  { spec }: StoredSpec,
): Promise<Warning[]> => {
  const { networks } = await readNetworks(deps, clusterId, true).catch(emptyNetworksOnFailure);
  const previous = parseSettableFields(spec);
  return [
    ...warnOfRollbackChanges({ ...service, previous }, networks, to === null ? undefined : `version ${to}`),
    ...(method === 'NATIVE'
      ? warnIfAllAtOnce(service, 'rollbackConfig')
      : warnIfAllAtOnce({ ...service, ...previous }, 'updateConfig')),
  ];
};

export const rollbackServiceMutation = defineMutation('rollbackService', 'service:write', inputSchema);

export const rollbackServiceAction = (deps: ServicesDeps & LocalDataDeps) =>
  defineAction({
    ...rollbackServiceMutation,
    traits: {
      stackAccess: 'object',
      outOfService: null,
      waitsForTasks: 'afterAllTargets',
      restoresSpec: true,
    },
    secrets: ['credentials'],
    namedTargets: ({ service }) => [{ kind: 'SERVICE', name: service }],
    resolve: async ({ cluster: clusterRef, service: ref, to, credentials, ...options }, requester) => {
      const cluster = findWritableCluster(deps, clusterRef, requester);
      const clusterId = cluster.id;
      const found = await (to === null
        ? findServiceByRef(deps, cluster, ref)
        : deps.services.one(clusterId, ref));
      const { id = null, name = ref } = found?.service ?? {};
      // A removed service belongs to the stack of its last version.
      const stack = found
        ? getStackName(found.service)
        : ((await deps.versions.list(toServiceSubject(clusterId, name)))[0]?.stack ?? null);
      const plan: RollbackPlan = {
        clusterId,
        serviceId: id,
        to,
        credentialsGiven: credentials !== null,
        ...getHostAccessGrants(deps, requester, { cluster: clusterId, stack }),
        ...options,
      };
      const lock = id === null ? `service-name:${clusterId}:${name}` : getServiceLock(id);
      return { clusterId, stacks: [stack], plan, targets: [{ kind: 'SERVICE', id, name }], locks: [lock] };
    },
    interrupts: (other) => other.traits?.yieldsToRollback ?? isStuck(deps)(other),
    isReachable: ({ clusterId }) => deps.services.reachable(clusterId),
    writes: writesTargetServices,
    validate: async (plan, { targets, actor }) => {
      const { clusterId, serviceId, to = null } = plan;
      const cluster = getWritableCluster(deps, clusterId);
      const current = serviceId === null ? null : await requireService(deps, clusterId, serviceId, targets);
      const subject = { clusterId, name: targets[0]?.name ?? '' };
      plan.source =
        to === null
          ? current && (await findPreviousSource(deps, clusterId, current))
          : await findRequestedSource(deps, subject, to, actor);
      const target = await readRollbackTarget(deps, subject, plan.source, current);
      plan.method = chooseRollbackMethod(current, target.spec, plan.credentialsGiven ?? false);
      if (plan.method === 'NONE') {
        // A rollback to a chosen version can be repeated, so that a script can be retried.
        if (to === null)
          throw cannotRollBack(subject.name, 'has this spec already, so a rollback would change nothing');
        const message = `${subject.name} already has the spec of version ${to}, so nothing changes`;
        return { warnings: [{ code: 'NOTHING_CHANGED', message, target: serviceId }], effect: noEffect };
      }
      assertFitsPin(deps.pins, clusterId, target.spec, current?.stored.spec ?? null);
      if (current && plan.method === 'NATIVE') {
        const { name, missingToRollBack: missing } = current.service;
        if (missing.length > 0)
          throw cannotRollBack(
            name,
            `cannot roll back, because its previous spec needs objects that no longer exist: ${missing.join(', ')}`,
          );
        Object.assign(plan, authorizeRollback(deps, actor, clusterId, current));
      } else {
        Object.assign(plan, await validateRestore(deps, { ...subject, target, current }, actor));
      }
      const changeWarnings = current ? await warnOfChanges(deps, plan, current, target) : [];
      // Docker's own rollback replaces tasks in the order of the rollback policy.
      const { UpdateConfig, RollbackConfig } = target.spec;
      const swapped = { ...target.spec, UpdateConfig: RollbackConfig, RollbackConfig: UpdateConfig };
      const spec = plan.method === 'NATIVE' ? swapped : target.spec;
      return {
        effect: await predictServiceEffect(deps, cluster, [{ read: current, spec }]),
        warnings: [
          ...warnOfRun(subject.name, current, target.spec),
          ...changeWarnings,
          ...warnOfMixedEngines(cluster),
        ],
      };
    },
    execute: (run, plan) =>
      run.forEachTarget(async (target) => {
        const {
          clusterId,
          serviceId,
          deadlineSeconds,
          detach = false,
          source = null,
          method = 'NATIVE',
        } = plan;
        const options = { clusterId, deadlineSeconds, detach, restoredFrom: plan.to ?? null };
        if (serviceId !== null && method === 'NONE') {
          const deadline = computeDeadline(run.clock, run.operation.startedAt, deadlineSeconds);
          const expected = {
            clusterId,
            serviceId,
            deadline,
            previousTaskIds: new Set<string>(),
            unchanged: true,
            detach,
          };
          await run.step('converge', serviceId, (updateStep) =>
            converge(deps.services, run, target, expected, updateStep, (done, total) =>
              run.progress({ done, total, unit: 'tasks' }),
            ),
          );
          return;
        }
        if (serviceId !== null && method === 'NATIVE')
          return changeServiceWithVersion(deps, run, target, {
            ...options,
            cause: 'ROLLBACK',
            step: `rollback:${serviceId}`,
            body: { kind: 'RollBackService', service: serviceId, ...pickHostAccessGrants(plan) },
            rollingBack: true,
          });
        const credentials = run.secrets.credentials ?? null;
        if (plan.credentialsGiven && credentials === null) throw createLostCredentialsFailure(run.resumed);
        const current =
          serviceId === null ? null : await requireService(deps, clusterId, serviceId, [target]);
        const subject = { clusterId, name: target.name };
        const restore = {
          ...subject,
          current,
          target: await readRollbackTarget(deps, subject, source, current),
        };
        return restoreSpec(deps, run, target, restore, {
          ...options,
          ...pickHostAccessGrants(plan),
          allowances: plan.allowances ?? [],
          credentials,
        });
      }),
  });

const createLostCredentialsFailure = (hasStarted: boolean): Failure => {
  const message = 'the server restarted and does not store the credentials of callers';
  return hasStarted
    ? new Failure(
        'OUTCOME_UNKNOWN',
        `${message}, so it is unknown whether the rollback was made`,
        'check the service, then decide',
      )
    : interrupted(message);
};
