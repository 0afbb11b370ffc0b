// rotateSecret and rotateConfig: create a new version under another name, then update the services to use it
// one at a time. https://docs.docker.com/engine/swarm/secrets/#example-rotate-a-secret

import * as z from 'zod';
import type { UsingService } from '../../../protocol/results/secrets.ts';
import { findSuccessorInUse } from '../../../shared/rotation.ts';
import { namespaceLabel } from '../../../stack-file/conversion.ts';
import { defineAction, type ValidationWithEffect } from '../../operations/action.ts';
import { optional } from '../../operations/input.ts';
import { defineMutation, type Mutation } from '../../operations/mutation.ts';
import { refuseAt } from '../../operations/needs-permission.ts';
import type { Operation, Warning } from '../../operations/operation.ts';
import { writesTargetServices } from '../../operations/writes.ts';
import { Failure, nameTaken } from '../../platform/failure.ts';
import { findCommonStack } from '../../platform/indexed-stack.ts';
import { referenceSchema } from '../../platform/reference-schema.ts';
import { getApprovedAccess } from '../approvals/approved-findings.ts';
import { findWritableCluster, getWritableCluster } from '../clusters/find.ts';
import { canQueryManager } from '../clusters/managers/query-manager.ts';
import { authorizeChange } from '../clusters/object-rules/access-refusal.ts';
import type { AccessRequest } from '../clusters/object-rules/host-access.ts';
import { getStackName } from '../clusters/object-rules/stack-scope.ts';
import { createNameFilter, listServiceNames } from '../clusters/object-rules/visible-names.ts';
import { createCommands } from '../secrets/create-object.ts';
import {
  findSecretOrConfig,
  findServicesUsing,
  readSecretsOrConfigs,
  rotationLabel,
  type SecretOrConfigKind,
  secretOrConfigKinds,
  secretOrConfigNameSchema,
} from '../secrets/secret-or-config.ts';
import { withValueFields } from '../secrets/value.ts';
import { applyServiceApprovals, classifyStoredSpec } from './approved-access.ts';
import type { LocalDataDeps } from './data/warnings/local-data-warnings.ts';
import { getServiceLock, requireService, type ServicesDeps } from './deps.ts';
import { executeRotation, type RotationPlan } from './execute-rotation.ts';
import { deadlineSchema } from './input.ts';
import { chooseNextVersionName, hasNonFileReference } from './new-version.ts';
import { predictForServices } from './plan/service-effect.ts';
import { warnOfMixedEngines } from './plan/warnings.ts';
import { getHostAccessGrants } from './privileged.ts';
import { isStuck } from './rollout/stuck.ts';

const commonInputSchema = z.object({
  cluster: referenceSchema,
  name: optional(secretOrConfigNameSchema),
  services: optional(z.array(referenceSchema).max(500)),
  removeOld: optional(z.boolean(), false),
  deadlineSeconds: deadlineSchema,
});
type Input = z.infer<typeof commonInputSchema> & { value: string; secret?: string; config?: string };

/**
 * Resolves the named services, without duplicates.
 * @throws Failure NOT_FOUND, or INVALID_ARGUMENT for a service that does not use the old version
 */
const selectServices = (
  refs: readonly string[],
  all: readonly UsingService[],
  users: readonly UsingService[],
  old: string,
  getSuccessor: (service: UsingService) => string | undefined,
): UsingService[] => {
  const selected = refs.map((serviceName) => {
    const service = all.find(({ id }) => id === serviceName) ?? all.find(({ name }) => name === serviceName);
    if (!service)
      throw new Failure('NOT_FOUND', `the cluster has no service ${serviceName}`, 'see: skep service ls');
    if (users.includes(service)) return service;
    const successor = getSuccessor(service);
    throw new Failure(
      'INVALID_ARGUMENT',
      `${service.name} does not use ${old}`,
      successor ? `it was switched to ${successor}; make your change to that one` : 'leave it out',
    );
  });
  return [...new Set(selected)];
};

/** Returns the name of the later version of `name` that one of these services uses. */
const findSuccessor = (
  name: string,
  stored: readonly { id: string; name: string; labels: Readonly<Record<string, string>> }[],
  services: readonly UsingService[],
): string | undefined =>
  findSuccessorInUse(
    name,
    stored.map((item) => ({ ...item, rotationOf: item.labels[rotationLabel] })),
    ({ id }) => findServicesUsing(services, id).length > 0,
  )?.name;

export const rotateSecretMutation = defineMutation(
  'rotateSecret',
  'secret:write',
  withValueFields(commonInputSchema.extend({ secret: referenceSchema }), secretOrConfigKinds.SECRET.maxBytes),
  ['service:write'],
);
export const rotateConfigMutation = defineMutation(
  'rotateConfig',
  'config:write',
  withValueFields(commonInputSchema.extend({ config: referenceSchema }), secretOrConfigKinds.CONFIG.maxBytes),
  ['service:write'],
);

export const rotateSecretOrConfigAction = (deps: ServicesDeps & LocalDataDeps, kind: SecretOrConfigKind) => {
  const { singular, listRemedy } = secretOrConfigKinds[kind];
  const mutation: Mutation<z.ZodType<Input>> =
    kind === 'SECRET' ? rotateSecretMutation : rotateConfigMutation;
  const getRef = (input: Input): string => input[singular] ?? '';

  /** A second rotation under the first name would otherwise succeed quietly, without reaching any service. */
  const warnOfSuccessor = ({ old }: RotationPlan, successor: string | undefined): Warning[] =>
    successor === undefined
      ? []
      : [
          {
            code: 'ALREADY_ROTATED',
            message: `no service gets the new value, because ${old.name} was rotated to ${successor}; rotate that one instead`,
            target: old.id,
          },
        ];

  const validate = async (plan: RotationPlan, operation: Operation): Promise<ValidationWithEffect> => {
    const formatServices = (services: readonly { name: string }[]): string =>
      listServiceNames(deps, operation, services);
    const { clusterId, old, removeOld } = plan;
    const cluster = getWritableCluster(deps, clusterId);
    const { kept, services: using } = await readSecretsOrConfigs(deps, kind, clusterId);
    if (!kept.some(({ id }) => id === old.id))
      throw new Failure('NOT_FOUND', `${singular} ${old.name} no longer exists`, listRemedy);
    if (kept.some((item) => item.name === plan.name)) throw nameTaken(plan.name, singular);
    const moved = new Set(plan.services.map(({ id }) => id));
    const notUpdated = findServicesUsing(using, old.id).filter(({ id }) => !moved.has(id));
    if (removeOld && notUpdated.length > 0)
      throw new Failure(
        'IN_USE',
        `${formatServices(notUpdated)} would still use ${old.name}, which you want to remove`,
        'include these services, or keep the old version',
      );
    const services = (await deps.services.all(clusterId)).filter(({ id }) => moved.has(id));
    const nonFileUsers = services.filter((service) => hasNonFileReference(service, kind));
    if (nonFileUsers.length > 0)
      throw new Failure(
        'INVALID_ARGUMENT',
        `${formatServices(nonFileUsers)} uses a ${singular} in another way than as a file`,
        'leave it out, and update it with Docker’s CLI',
      );
    // Older agents also count time zone binds as host access.
    const privilegedServices = services.filter(
      ({ privileged, mounts }) => privileged.length > 0 || mounts.some(({ type }) => type === 'bind'),
    );
    const updates = await Promise.all(
      privilegedServices.map(async (service): Promise<AccessRequest> => {
        const read = await requireService(deps, clusterId, service.id, [service]);
        const findings = classifyStoredSpec(read.stored, true);
        const access = applyServiceApprovals(deps, operation.actor, { clusterId, read }, findings);
        return { subject: formatServices([service]), needs: ['UpdateService'], ...access };
      }),
    );
    const needs = [createCommands[kind], ...(plan.services.length > 0 ? ['UpdateService'] : [])];
    plan.allowances = authorizeChange(
      deps,
      operation.actor,
      { cluster: clusterId, stack: operation.stack },
      { subject: old.name, needs },
      ...updates,
    );
    Object.assign(plan, getApprovedAccess(updates.flatMap(({ findings = [] }) => findings)));
    plan.privileged = privilegedServices.map(({ id }) => id);
    const message = `${formatServices(notUpdated)} is not updated and still uses ${old.name}`;
    const stacks = [...new Set(services.flatMap((service) => getStackName(service) ?? []))];
    const isUnused = moved.size + notUpdated.length === 0;
    return {
      effect: await predictForServices(deps, cluster, [...moved], 'RESTART'),
      warnings: [
        ...(isUnused ? warnOfSuccessor(plan, findSuccessor(old.name, kept, using)) : []),
        ...warnOfMixedEngines(cluster),
        ...stacks.map((stack) => ({
          code: 'STACK_FILE_OUTDATED' as const,
          message: `deploying ${stack} from files with the old ${singular} reverts this rotation; update your files too`,
          target: null,
        })),
        ...(notUpdated.length > 0 ? [{ code: 'STILL_USED' as const, message, target: old.id }] : []),
      ],
    };
  };

  return defineAction({
    ...mutation,
    traits: {
      stackAccess: 'object',
      outOfService: null,
      waitsForTasks: 'afterEachTarget',
      yieldsToRollback: true,
    },
    secrets: ['value'],
    namedTargets: (input) => [{ kind, name: getRef(input) }],
    resolve: async (input, requester) => {
      const { id: clusterId } = findWritableCluster(deps, input.cluster, requester);
      const { kept, services } = await readSecretsOrConfigs(deps, kind, clusterId);
      const old = findSecretOrConfig(kind, kept, getRef(input));
      const users = findServicesUsing(services, old.id);
      const stacks = deps.principals.getStackScope(requester.actor, 'cluster:read', clusterId);
      const visibleName = createNameFilter(stacks, deps.state.services(clusterId));
      const isVisible = (service: UsingService): boolean => visibleName(service.name) === service.name;
      const moved = input.services
        ? selectServices(input.services, services.filter(isVisible), users, old.name, (service) =>
            findSuccessor(old.name, kept, [service]),
          )
        : users;
      const newName = input.name ?? chooseNextVersionName(old.name, kept);
      const findStack = ({ id }: UsingService): string | null => {
        const service = deps.state.service(clusterId, id);
        return service ? getStackName(service) : null;
      };
      const affected = [old.labels[namespaceLabel] ?? null, ...moved.map(findStack)];
      const forbidden = affected
        .map((stack) => ({ cluster: clusterId, stack }))
        .find((place) => !deps.authorize(requester.actor, 'service:write', place));
      if (forbidden)
        throw refuseAt(
          deps,
          requester.actor,
          forbidden,
          { mutation: mutation.name, isAdditional: true },
          'service:write',
        );
      return {
        clusterId,
        stacks: affected,
        plan: {
          clusterId,
          old: { id: old.id, name: old.name },
          name: newName,
          labels: Object.entries({ ...old.labels, [rotationLabel]: old.name }).map(([key, value]) => ({
            key,
            value,
          })),
          templateDriver: old.templateDriver ?? null,
          services: moved.map(({ id, name: service }) => ({ id, name: service })),
          removeOld: input.removeOld,
          ...getHostAccessGrants(deps, requester, { cluster: clusterId, stack: findCommonStack(affected) }),
          privileged: [],
          deadlineSeconds: input.deadlineSeconds,
        },
        targets: [
          { kind, id: null, name: newName },
          ...moved.map(({ id, name: service }) => ({ kind: 'SERVICE', id, name: service })),
          ...(input.removeOld ? [{ kind, id: old.id, name: old.name }] : []),
        ],
        locks: [
          ...new Set([old.name, newName].map((item) => `${singular}:${clusterId}:${item}`)),
          ...moved.map(({ id }) => getServiceLock(id)),
        ],
      };
    },
    interrupts: isStuck(deps),
    isReachable: async ({ clusterId }) =>
      (await canQueryManager(deps, clusterId)) && (await deps.services.reachable(clusterId)),
    writes: writesTargetServices,
    validate,
    execute: (run, plan) => executeRotation(deps, kind, run, plan),
  });
};
