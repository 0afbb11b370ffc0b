// saveRegistryCredentials and removeRegistryCredentials: like `docker login` and `docker logout`, for the
// services of a cluster.

import * as z from 'zod';
import { wholeCluster } from '../../../shared/grants.ts';
import { getDockerConfigKey, getImageRegistry, normalizeRegistryName } from '../../../stack-file/registry.ts';
import { defineAction, type Run } from '../../operations/action.ts';
import { optional } from '../../operations/input.ts';
import { defineMutation } from '../../operations/mutation.ts';
import { needsPermission } from '../../operations/needs-permission.ts';
import type { Warning } from '../../operations/operation.ts';
import { skipPendingTargets } from '../../operations/skip-targets.ts';
import { withoutDataRisk } from '../../operations/task-effect.ts';
import { writesTargetServices } from '../../operations/writes.ts';
import { Failure, ignoreFailure } from '../../platform/failure.ts';
import { type NextStep, nextStep } from '../../platform/next-step.ts';
import { referenceSchema } from '../../platform/reference-schema.ts';
import { skep } from '../../platform/steps/skep.ts';
import { findCluster } from '../clusters/find.ts';
import { type ManagerDeps, queryManager } from '../clusters/managers/query-manager.ts';
import { usesSavedCredentials } from '../registries/credentials.ts';
import { explainRegistryError } from '../registries/read-image.ts';
import type { ServicesDeps } from './deps.ts';
import { getPullContext } from './pin-image.ts';
import { type RenewalDeps, renewCredentials, warnOfRenewal } from './renew-credentials.ts';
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

const commonInputFields = { cluster: referenceSchema, registry };
type RegistryPlan = { clusterId: string; registry: string };

const target = (name: string) => ({ kind: 'REGISTRY', name });
const toResolvedPlan = <TPlan extends RegistryPlan>(plan: TPlan) => ({
  clusterId: plan.clusterId,
  plan,
  targets: [{ ...target(plan.registry), id: plan.registry }],
  locks: [`registry:${plan.clusterId}:${plan.registry}`],
});

const saveInputSchema = z.object({
  ...commonInputFields,
  username,
  password: z.string().min(1, 'must not be empty').max(65_536),
  updateServices: optional(z.boolean(), false),
});
type SavePlan = RegistryPlan & { username: string };

/**
 * Detects a wrong password now instead of when a node pulls an image.
 * @throws Failure INVALID_ARGUMENT
 */
const verifyLogin = async (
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
    const reason = explainRegistryError(registry, error, true);
    const message = `saved without a check: ${reason.title ?? reason.message}`;
    run.warn({ code: 'REGISTRY_NOT_CHECKED', message, target: registry });
  }
  if (!accepted)
    throw new Failure(
      'INVALID_ARGUMENT',
      `${registry} refused the user name or password; nothing was saved`,
      'check both, then try again',
    );
};

/** Returns the services that pull from the registry with its saved credentials. */
const findServicesUsingRegistry = async (
  deps: RegistryDeps,
  { clusterId, registry }: RegistryPlan,
): Promise<Service[]> =>
  (await deps.services.all(clusterId)).filter((service) => {
    const pulled = getPullContext({}, service);
    return getImageRegistry(pulled.image) === registry && usesSavedCredentials(pulled);
  });

const warnAboutOldCredentials = async (
  deps: RegistryDeps,
  run: Run,
  plan: RegistryPlan,
  consequence: string,
  fix?: NextStep,
): Promise<void> => {
  const services = (await findServicesUsingRegistry(deps, plan).catch(ignoreFailure)) ?? [];
  if (services.length === 0) return;
  const names = services.map(({ name }) => name).join(', ');
  const message = `these services keep the credentials that they have ${consequence}: ${names}`;
  run.warn({
    code: 'SERVICES_KEEP_CREDENTIALS',
    message,
    target: plan.registry,
    ...(fix && {
      title: `these services keep their old credentials until you update them: ${names}`,
      nextSteps: [fix],
    }),
  });
};

export const saveRegistryCredentialsMutation = defineMutation(
  'saveRegistryCredentials',
  'registry:write',
  saveInputSchema,
  ['service:write'],
);

export const saveRegistryCredentialsAction = (deps: RenewalDeps) =>
  defineAction({
    ...saveRegistryCredentialsMutation,
    traits: { stackAccess: 'none', outOfService: null, waitsForTasks: 'never' },
    secrets: ['password'],
    namedTargets: ({ registry: name }) => [target(name)],
    resolve: async ({ cluster: ref, registry: name, username, updateServices }, requester) => {
      const { id: clusterId } = findCluster(deps.clusters, ref, deps.scopeOf, requester);
      const saved = toResolvedPlan({ clusterId, registry: name, username, updateServices });
      if (!updateServices) return saved;
      if (!deps.authorize(requester.actor, 'service:write', wholeCluster(clusterId)))
        throw needsPermission(
          deps,
          requester.actor,
          wholeCluster(clusterId),
          'updating the services',
          'service:write',
        );
      const services = (await findServicesUsingRegistry(deps, saved.plan)).map((service) => ({
        kind: 'SERVICE',
        id: service.id,
        name: service.name,
      }));
      return { ...saved, targets: [...saved.targets, ...services] };
    },
    writes: writesTargetServices,
    validate: async ({ clusterId }, { targets, overrides }) => {
      const warnings: Warning[] = [];
      for (const { id } of targets.filter(({ kind }) => kind === 'SERVICE')) {
        const read = await deps.services.one(clusterId, id ?? '').catch(ignoreFailure);
        const found = read ? await warnOfRenewal(deps, clusterId, read) : [];
        // The renewal refuses such a service alone, so that the others get their credentials.
        const isSkipped =
          !overrides.includes('LOCAL_DATA') && found.some(({ code }) => code === 'LOCAL_DATA');
        warnings.push(...(isSkipped ? found.map(withoutDataRisk) : found));
      }
      return { effect: { analysis: null, warnings } };
    },
    execute: async (run, plan) => {
      const { clusterId, registry: name, username } = plan;
      const [registryTarget, ...services] = run.operation.targets;
      const before = deps.registries.list(clusterId).find((item) => item.registry === name);
      if (registryTarget)
        await run.runTarget(registryTarget, async () => {
          const { password } = run.secrets;
          if (password === undefined)
            throw new Failure(
              'INTERRUPTED',
              'the server restarted before it saved the password',
              'run the command again',
            );
          await run.step('check', name, () => verifyLogin(deps, run, plan, password));
          await deps.registries.save(
            { clusterId, registry: name, username, savedAt: deps.clock.now() },
            password,
          );
          run.changed(name, [{ path: 'username', old: before?.username ?? null, new: username }]);
        });
      if (registryTarget?.state !== 'SUCCEEDED') return skipPendingTargets(run);
      for (const service of services)
        await run.runTarget(service, (item) => renewCredentials(deps, run, clusterId, item));
      if (!plan.updateServices)
        await warnAboutOldCredentials(
          deps,
          run,
          plan,
          'until you update them. To do that now, use updateServices',
          nextStep('Update them now', skep.saveRegistryLogin(plan.registry, plan.username)),
        );
    },
  });

export const removeRegistryCredentialsMutation = defineMutation(
  'removeRegistryCredentials',
  'registry:write',
  z.object(commonInputFields),
);

export const removeRegistryCredentialsAction = (deps: RegistryDeps) =>
  defineAction({
    ...removeRegistryCredentialsMutation,
    traits: { stackAccess: 'none' },
    writes: null,
    namedTargets: ({ registry: name }) => [target(name)],
    resolve: async ({ cluster: ref, registry: name }, requester) => {
      const { id, name: cluster } = findCluster(deps.clusters, ref, deps.scopeOf, requester);
      if (!deps.registries.list(id).some((item) => item.registry === name))
        throw new Failure(
          'NOT_FOUND',
          `no credentials for ${name} are saved for ${cluster}`,
          'see: skep registry ls',
        );
      return toResolvedPlan({ clusterId: id, registry: name });
    },
    execute: (run, plan) =>
      run.forEachTarget(async () => {
        await deps.registries.remove(plan.clusterId, plan.registry);
        await warnAboutOldCredentials(
          deps,
          run,
          plan,
          'and can still pull. To prevent it, change the password at the registry',
        );
      }),
  });
