// createService: docker service create. Done when its tasks run, and have run for as long as its updates are watched.
// https://docs.docker.com/engine/swarm/services/#create-a-service

import * as z from 'zod';
import type { Json } from '../../../shared/json.ts';
import { withPlacement } from '../../../shared/spec-policy/placement.ts';
import { toCommandFailure } from '../../hosts/agents/commands.ts';
import { defineAction, type Run } from '../../operations/action.ts';
import { optional } from '../../operations/input.ts';
import { computeDeadline, waitFor } from '../../operations/wait.ts';
import { diffValues } from '../../platform/changes.ts';
import { interrupted } from '../../platform/failure.ts';
import { findWritableCluster, getWritableCluster } from '../clusters/find.ts';
import { changeThroughManager } from '../clusters/managers/change-through-manager.ts';
import { findSuitableManagers } from '../clusters/managers/suitable-managers.ts';
import { authorizeHostAccess } from '../clusters/object-rules/host-access.ts';
import { getCredentialCommands, imageInputFields, resolveRegistryAuth } from '../registries/credentials.ts';
import { converge } from './converge.ts';
import { deadlineSchema, detachSchema, envInputSchema, readEnvInput, serviceNameSchema } from './input.ts';
import { findIpvsWarnings } from './kernels.ts';
import {
  changedBy,
  getPlannedOptions,
  imageSchema,
  optionInputs,
  type ServiceOptionsInput,
  toSpecChange,
} from './options.ts';
import type { ServicesDeps } from './parts.ts';
import { getPullContext, type PinnedImage, pinImage, withPlatforms } from './pin-image.ts';
import { getPlacementWarnings } from './placement-warnings.ts';
import {
  findHostAccess,
  getHostAccessGrants,
  type HostAccessGrants,
  pickHostAccessGrants,
} from './privileged.ts';
import { assertSpecOnly, specInputSchema, specToOptions } from './raw-spec.ts';
import { checkSwapSupport, setsSwap, swapDroppedFailure } from './swap.ts';
import { getUserSetFields } from './swarm-service.ts';
import { findServiceValidationFailure } from './unacceptable.ts';
import { warnOfIgnoredPreferences, warnOfManyTasks, warnOfMixedEngines } from './warnings.ts';

const { image: _, ...otherInputs } = optionInputs;
/** All that a service is made of, but its environment. */
export const createServiceParts = {
  name: serviceNameSchema,
  image: imageSchema,
  mode: optional(z.enum(['REPLICATED', 'GLOBAL'], 'must be REPLICATED or GLOBAL'), 'REPLICATED'),
  ...otherInputs,
  deadlineSeconds: deadlineSchema,
};

export const replicasFitMode = ({ mode, replicas }: { mode: string; replicas: number | null }): boolean =>
  mode === 'REPLICATED' || replicas === null;
export const replicasMisfit = {
  message: 'does not apply to a global service, which runs one task per node',
  path: ['replicas'],
};

const input = z
  .object({
    cluster: z.string(),
    ...createServiceParts,
    env: envInputSchema,
    ...imageInputFields,
    spec: specInputSchema,
    detach: detachSchema,
  })
  .refine(replicasFitMode, replicasMisfit);
type Plan = {
  clusterId: string;
  name: string;
  everyNode: boolean;
  /** Absent in plans of earlier versions. */
  given?: ServiceOptionsInput;
  /** Docker's own, in the place of most of what is given. */
  spec?: Json | null;
  /** Whether an environment was given: never what. */
  envGiven: boolean;
  /** The same of credentials. */
  credentialsGiven?: boolean;
  pinned?: PinnedImage;
  deadlineSeconds: number;
  /** Absent in plans of earlier versions. */
  detach?: boolean;
  /** What the agent must allow, as checked. Absent in plans of earlier versions. */
  allowances?: string[];
} & HostAccessGrants;

/** The spec that is both checked and sent. */
const buildSpec = ({ spec, name, everyNode, pinned }: Plan, given: ServiceOptionsInput): Json =>
  withPlacement({
    Labels: {},
    TaskTemplate: { ContainerSpec: {} },
    ...withPlatforms(
      spec ? changedBy(spec, toSpecChange({ image: given.image })) : toSpecChange(given),
      pinned?.platforms,
    ),
    Name: name,
    Mode: spec?.Mode ?? (everyNode ? { Global: {} } : { Replicated: { Replicas: given.replicas ?? 1 } }),
  });

/** A command that is under way takes no longer than this to be carried out, or expires. */
const underWayMs = 35_000;

export const createServiceAction = (deps: ServicesDeps) => {
  const { services, managers } = deps;

  /** The id of the service of that name, once a manager lists it. */
  const idByName = (run: Run, { clusterId, name }: Plan, timeoutMs: number): Promise<string | null> =>
    waitFor(run, async () => (await services.one(clusterId, name).catch(() => null))?.service.id ?? null, {
      timeoutMs: run.clock.workTimeoutMs(timeoutMs, timeoutMs),
      intervalMs: 500,
    });

  /** The environment was given to an earlier process, which kept nothing of it: only what that one sent can be there. */
  const findEarlier = async (run: Run, plan: Plan): Promise<string> => {
    const found = await idByName(run, plan, run.resumed ? underWayMs : 1);
    if (found !== null) return found;
    throw interrupted('the server restarted and does not store environment variables or credentials');
  };

  const create = async (run: Run, plan: Plan, tell: (detail: string) => void): Promise<string> => {
    const { clusterId } = plan;
    const given = getPlannedOptions(plan, run.resumed);
    const env = readEnvInput(run.secrets);
    const credentials = run.secrets.credentials ?? null;
    if ((plan.envGiven && env === null) || (plan.credentialsGiven && credentials === null))
      return findEarlier(run, plan);
    const pulled = { after: getPullContext(given, null), before: null, given: credentials };
    const registryAuth = resolveRegistryAuth(deps.registries, clusterId, pulled);
    const body = {
      kind: 'CreateService' as const,
      spec: buildSpec(plan, given),
      env,
      ...(registryAuth !== null && { registryAuth }),
      ...pickHostAccessGrants(plan),
    };
    const needs = [...(plan.allowances ?? []), ...getCredentialCommands(credentials)];
    const result = await changeThroughManager(deps, run, clusterId, { step: 'create:1', body, needs }, tell);
    if (result.outcome === 'DONE') {
      const { id, warnings } = result.result;
      for (const message of warnings) run.warn({ code: 'ENGINE_WARNING', message, target: id });
      return id;
    }
    const found = await idByName(run, plan, underWayMs);
    if (found === null) throw toCommandFailure(result);
    return found;
  };

  return defineAction({
    name: 'createService',
    permission: 'service:write',
    input,
    secrets: ['env', 'credentials'],
    namedTargets: ({ name }) => [{ kind: 'SERVICE', name }],
    resolve: async (
      { cluster: id, name, mode, env, spec, deadlineSeconds, detach, credentials, resolveImage, ...own },
      requester,
    ) => {
      findWritableCluster(deps, id, requester);
      const { image, ...others } = own;
      if (spec) assertSpecOnly(others);
      const given = spec ? { ...specToOptions(spec), image } : own;
      const pinned = await pinImage(deps, id, { wanted: given, before: null, credentials, resolveImage });
      return {
        clusterId: id,
        plan: {
          clusterId: id,
          name,
          everyNode: mode === 'GLOBAL' || Object.keys(Object(spec?.Mode)).some((key) => /^Global/.test(key)),
          spec,
          given: { ...given, image: pinned.image },
          envGiven: env !== null,
          credentialsGiven: credentials !== null,
          pinned,
          ...getHostAccessGrants(deps, requester, id),
          deadlineSeconds,
          detach,
          allowances: [] as string[],
        },
        targets: [{ kind: 'SERVICE', id: null, name }],
        locks: [`service-name:${id}:${name}`],
      };
    },
    isReachable: ({ clusterId }) => services.reachable(clusterId),
    validate: async (plan, { dryRun, actor }) => {
      const { clusterId, name } = plan;
      const wanted = getPlannedOptions(plan, false);
      const cluster = getWritableCluster(deps, clusterId);
      plan.allowances = authorizeHostAccess(
        await findHostAccess(deps, clusterId, buildSpec(plan, wanted)),
        plan,
      );
      findSuitableManagers(managers, cluster, ['CreateService', ...plan.allowances]);
      const unacceptable = await findServiceValidationFailure(deps, {
        clusterId,
        name,
        given: wanted,
        before: null,
      });
      if (unacceptable) throw unacceptable;
      const reached = {
        networks: wanted.networks ?? [],
        endpointMode: wanted.endpointMode,
        ports: wanted.ports ?? [],
      };
      const warnings = [
        ...(plan.pinned?.warnings ?? []),
        ...getPlacementWarnings(
          deps,
          plan.clusterId,
          { dryRun, actor },
          {
            wanted,
            replicas: plan.everyNode ? null : (wanted.replicas ?? 1),
            before: null,
          },
        ),
        ...warnOfIgnoredPreferences(wanted.preferences),
        ...warnOfManyTasks(cluster, name, wanted.replicas),
        ...warnOfMixedEngines(cluster),
        ...checkSwapSupport(cluster, plan.spec),
        ...findIpvsWarnings(deps, clusterId, reached),
      ];
      return { warnings };
    },
    execute: (run, plan) =>
      run.forEachTarget(async (target) => {
        target.id ??= await run.step('create', null, (tell) => create(run, plan, tell));
        const serviceId = target.id;
        if (setsSwap(plan.spec)) {
          const created = await services.docker(plan.clusterId, serviceId, false);
          if (created && setsSwap(plan.spec, Object(created.Spec))) throw swapDroppedFailure(plan.name);
        }
        const seen = await run.step('converge', serviceId, (tell) =>
          converge(
            services,
            run,
            target,
            {
              clusterId: plan.clusterId,
              serviceId,
              deadline: computeDeadline(run.clock, run.operation.startedAt, plan.deadlineSeconds),
              known: new Set(),
              earlier: new Set(),
              detach: plan.detach ?? false,
            },
            tell,
            (done, total) => run.progress({ done, total, unit: 'tasks' }),
          ),
        );
        if (seen) run.changed(serviceId, diffValues(null, getUserSetFields(seen.service)));
      }),
  });
};
