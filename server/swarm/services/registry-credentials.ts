// saveRegistryCredentials and removeRegistryCredentials: as docker login and logout, for the services of a cluster.
import * as z from 'zod';
import { getDockerConfigKey, getImageRegistry, normalizeRegistryName } from '../../../stack-file/registry.ts';
import { defineAction, type Run } from '../../operations/action.ts';
import { optional } from '../../operations/input.ts';
import type { Target } from '../../operations/operation.ts';
import { skipPendingTargets } from '../../operations/skip-rest.ts';
import { Failure, ignoreFailure, needsPermission } from '../../platform/failure.ts';
import { findCluster } from '../clusters/find.ts';
import { changeThroughManager } from '../clusters/managers/change-through-manager.ts';
import { type ManagerDeps, queryManager } from '../clusters/managers/query-manager.ts';
import { usesSaved } from '../registries/credentials.ts';
import { whyNoAnswer } from '../registries/read-image.ts';
import { lockOf, presentService, type ServicesDeps } from './parts.ts';
import { pulledWith } from './pin-image.ts';
import type { Service } from './swarm-service.ts';

type RegistryDeps = ServicesDeps & ManagerDeps;

const registry = z
  .string()
  .max(1_000)
  .transform(normalizeRegistryName)
  .refine(
    (name) => /^(?:[a-z0-9](?:[a-z0-9._-]*[a-z0-9])?|\[[0-9a-f:.]+\])(?::\d{1,5})?$/.test(name),
    'must be a registry such as docker.io or registry.example.org:5000',
  );
const username = z
  .string()
  .min(1, 'must not be empty')
  .max(255)
  .regex(/^[^:\p{Cc}]+$/u, 'must have no colon or control characters');

const about = { cluster: z.string(), registry };
type Plan = { clusterId: string; registry: string };

const target = (name: string) => ({ kind: 'REGISTRY', name });
const placed = <Its extends Plan>(plan: Its) => ({
  clusterId: plan.clusterId,
  plan,
  targets: [{ ...target(plan.registry), id: plan.registry }],
  locks: [`registry:${plan.clusterId}:${plan.registry}`],
});

const saveInput = z.object({
  ...about,
  username,
  password: z.string().min(1, 'must not be empty').max(65_536),
  updateServices: optional(z.boolean(), false),
});
type SavePlan = Plan & { username: string };
/** How long an update of the same service is waited for. */
const busyMs = 60_000;

/** A wrong password is noticed now, and not when a node has to pull. @throws Failure INVALID_ARGUMENT */
const check = async (
  deps: RegistryDeps,
  run: Run,
  { clusterId, registry, username }: SavePlan,
  password: string,
): Promise<void> => {
  const body = {
    kind: 'CheckRegistryLogin',
    registry: getDockerConfigKey(registry),
    username,
    password,
  } as const;
  let accepted = true;
  try {
    ({ accepted } = await queryManager(deps, clusterId, body));
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    const message = `saved without a check: ${whyNoAnswer(registry, error, true)}`;
    run.warn({ code: 'REGISTRY_NOT_CHECKED', message, target: registry });
  }
  if (!accepted)
    throw new Failure(
      'INVALID_ARGUMENT',
      `${registry} refused the user name or password; nothing was saved`,
      'check both, then try again',
    );
};

/** Those that pull from the registry and use what is saved for it. */
const servicesOf = async (deps: RegistryDeps, { clusterId, registry }: Plan): Promise<Service[]> =>
  (await deps.services.all(clusterId)).filter((service) => {
    const pulled = pulledWith({}, service);
    return getImageRegistry(pulled.image) === registry && usesSaved(pulled);
  });

const warnOfOld = async (deps: RegistryDeps, run: Run, plan: Plan, more: string): Promise<void> => {
  const services = (await servicesOf(deps, plan).catch(ignoreFailure)) ?? [];
  if (services.length === 0) return;
  const names = services.map(({ name }) => name).join(', ');
  const message = `these services keep the credentials that they have ${more}: ${names}`;
  run.warn({ code: 'SERVICES_KEEP_CREDENTIALS', message, target: plan.registry });
};

/** Its tasks stay as they are: only who pulls its image later needs them. */
const renew = async (deps: RegistryDeps, run: Run, clusterId: string, target: Target): Promise<void> => {
  const serviceId = target.id ?? '';
  const release = await run.acquireLocks([lockOf(serviceId)], busyMs);
  try {
    const { service } = await presentService(deps, clusterId, serviceId, [target]);
    if (service.updateStatus?.state === 'updating')
      throw new Failure('BUSY', `${service.name} is being updated`, 'save the credentials again afterwards');
    const registryAuth = deps.registries.authFor(clusterId, service.image ?? '');
    const body = {
      kind: 'UpdateService' as const,
      service: serviceId,
      change: {},
      env: null,
      forceUpdate: false,
      mayPrivileged: false,
      registryAuth,
      renewAuth: true,
    };
    await changeThroughManager(deps, run, clusterId, { step: `renew:${serviceId}`, body });
  } finally {
    release();
  }
};

export const saveRegistryCredentialsAction = (deps: RegistryDeps) =>
  defineAction({
    name: 'saveRegistryCredentials',
    permission: 'registry:write',
    input: saveInput,
    secrets: ['password'],
    namedTargets: ({ registry: name }) => [target(name)],
    resolve: async ({ cluster: ref, registry: name, username, updateServices }, requester) => {
      const { id: clusterId } = findCluster(deps.clusters, ref, deps.scopeOf, requester);
      const saved = placed({ clusterId, registry: name, username, updateServices });
      if (!updateServices) return saved;
      if (!deps.authorize(requester.actor, 'service:write', clusterId))
        throw needsPermission('updateServices', 'service:write');
      const services = (await servicesOf(deps, saved.plan)).map((service) => ({
        kind: 'SERVICE',
        id: service.id,
        name: service.name,
      }));
      return { ...saved, targets: [...saved.targets, ...services] };
    },
    execute: async (run, plan) => {
      const { clusterId, registry: name, username } = plan;
      const [own, ...services] = run.operation.targets;
      const before = deps.registries.list(clusterId).find((one) => one.registry === name);
      if (own)
        await run.runTarget(own, async () => {
          const { password } = run.secrets;
          if (password === undefined)
            throw new Failure(
              'INTERRUPTED',
              'the server restarted before it saved the password',
              'run the command again',
            );
          await run.step('check', name, () => check(deps, run, plan, password));
          await deps.registries.save(
            { clusterId, registry: name, username, savedAt: deps.clock.now() },
            password,
          );
          run.changed(name, [{ path: 'username', old: before?.username ?? null, new: username }]);
        });
      if (own?.state !== 'SUCCEEDED') return skipPendingTargets(run);
      for (const service of services) await run.runTarget(service, (one) => renew(deps, run, clusterId, one));
      if (!plan.updateServices)
        await warnOfOld(deps, run, plan, 'until you update them. To do that now, use updateServices');
    },
  });

export const removeRegistryCredentialsAction = (deps: RegistryDeps) =>
  defineAction({
    name: 'removeRegistryCredentials',
    permission: 'registry:write',
    input: z.object(about),
    namedTargets: ({ registry: name }) => [target(name)],
    resolve: async ({ cluster: ref, registry: name }, requester) => {
      const { id, name: cluster } = findCluster(deps.clusters, ref, deps.scopeOf, requester);
      if (!deps.registries.list(id).some((one) => one.registry === name))
        throw new Failure(
          'NOT_FOUND',
          `no credentials for ${name} are saved for ${cluster}`,
          'see: skep registry ls',
        );
      return placed({ clusterId: id, registry: name });
    },
    execute: (run, plan) =>
      run.forEachTarget(async () => {
        await deps.registries.remove(plan.clusterId, plan.registry);
        await warnOfOld(
          deps,
          run,
          plan,
          'and can still pull. To prevent it, change the password at the registry',
        );
      }),
  });
