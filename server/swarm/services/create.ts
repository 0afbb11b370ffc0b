// createService, the equivalent of `docker service create`. It completes when the tasks have been running for
// the service's update monitor period. https://docs.docker.com/engine/swarm/services/#create-a-service

import * as z from 'zod';
import { wholeCluster } from '../../../shared/grants.ts';
import type { Json } from '../../../shared/json.ts';
import { withPlacement } from '../../../shared/spec-policy/placement.ts';
import { toCommandFailure } from '../../hosts/agents/command-result.ts';
import { defineAction, type Run, type UpdateStep } from '../../operations/action.ts';
import { optional } from '../../operations/input.ts';
import { defineMutation } from '../../operations/mutation.ts';
import { computeDeadline, waitFor } from '../../operations/wait.ts';
import { writesTargetServices } from '../../operations/writes.ts';
import { diffValues } from '../../platform/changes.ts';
import { interrupted } from '../../platform/failure.ts';
import { referenceSchema } from '../../platform/reference-schema.ts';
import { findWritableCluster, getWritableCluster } from '../clusters/find.ts';
import { changeThroughManager } from '../clusters/managers/change-through-manager.ts';
import { authorizeChange } from '../clusters/object-rules/access-refusal.ts';
import { getCredentialNeeds, imageInputFields, resolveRegistryAuth } from '../registries/credentials.ts';
import { warnAboutInheritedPin } from './data/pins/conflict-warning.ts';
import { withPinOptions, withStoredPin } from './data/pins/keep-pin.ts';
import { assertFitsPin } from './data/pins/rules.ts';
import type { LocalDataDeps } from './data/warnings/local-data-warnings.ts';
import type { ServicesDeps } from './deps.ts';
import { deadlineSchema, detachSchema, envInputSchema, readEnvInput, serviceNameSchema } from './input.ts';
import {
  getPlannedOptions,
  imageSchema,
  mergeSpecChange,
  optionInputs,
  type ServiceOptionsInput,
  toSpecChange,
} from './options.ts';
import { getPullContext, type PinnedImage, pinImage, withPlatforms } from './pin-image.ts';
import { findIpvsWarnings } from './plan/kernels.ts';
import { getPlacementWarnings } from './plan/placement-warnings.ts';
import { predictServiceEffect } from './plan/service-effect.ts';
import { findServiceValidationFailure } from './plan/validate-service.ts';
import { warnOfIgnoredPreferences, warnOfManyTasks, warnOfMixedEngines } from './plan/warnings.ts';
import {
  findHostAccess,
  getHostAccessGrants,
  type HostAccessGrants,
  pickHostAccessGrants,
} from './privileged.ts';
import { assertSpecOnly, specInputSchema, specToOptions } from './raw-spec.ts';
import { recordCreation } from './record-version.ts';
import { converge } from './rollout/converge.ts';
import { checkSwapSupport, setsSwap, swapDroppedFailure } from './swap.ts';
import { getUserSetFields } from './swarm-service.ts';

const { image: _, ...otherInputs } = optionInputs;
/** The input fields that define a service, except for its environment. */
export const createServiceFields = {
  name: serviceNameSchema,
  image: imageSchema,
  mode: optional(z.enum(['REPLICATED', 'GLOBAL'], 'must be REPLICATED or GLOBAL'), 'REPLICATED'),
  ...otherInputs,
  deadlineSeconds: deadlineSchema,
};

export const replicasFitMode = ({ mode, replicas }: { mode: string; replicas: number | null }): boolean =>
  mode === 'REPLICATED' || replicas === null;
export const replicasModeIssue = {
  message: 'does not apply to a global service, which runs one task per node',
  path: ['replicas'],
};

const inputSchema = z
  .object({
    cluster: referenceSchema,
    ...createServiceFields,
    env: envInputSchema,
    ...imageInputFields,
    spec: specInputSchema,
    detach: detachSchema,
  })
  .refine(replicasFitMode, replicasModeIssue);
type CreateServicePlan = {
  clusterId: string;
  name: string;
  everyNode: boolean;
  /** Absent in plans of earlier versions. */
  given?: ServiceOptionsInput;
  /** A Docker service spec, which replaces most of the options in `given`. */
  spec?: Json | null;
  /** Whether the input had environment variables. Their values are never stored. */
  envGiven: boolean;
  /** Whether the input had registry credentials. They are never stored. */
  credentialsGiven?: boolean;
  pinned?: PinnedImage;
  deadlineSeconds: number;
  /** Absent in plans of earlier versions. */
  detach?: boolean;
  /** What the agent must allow. Validation fills this in. Absent in plans of earlier versions. */
  allowances?: string[];
} & HostAccessGrants;

/** Builds the spec. The same value is validated and sent. */
const buildSpec = (
  { spec, name, everyNode, pinned }: CreateServicePlan,
  options: ServiceOptionsInput,
): Json =>
  withPlacement({
    Labels: {},
    TaskTemplate: { ContainerSpec: {} },
    ...withPlatforms(
      spec ? mergeSpecChange(spec, toSpecChange({ image: options.image })) : toSpecChange(options),
      // If the registry named no platforms, those of the spec stay.
      pinned?.platforms ?? undefined,
    ),
    Name: name,
    Mode: spec?.Mode ?? (everyNode ? { Global: {} } : { Replicated: { Replicas: options.replicas ?? 1 } }),
  });

/** A command in flight is executed or expires within this time. */
const inFlightTimeoutMs = 35_000;

export const createServiceMutation = defineMutation('createService', 'service:write', inputSchema);

export const createServiceAction = (deps: ServicesDeps & LocalDataDeps) => {
  const { services } = deps;

  /** Waits until a manager lists the service, and returns its id, or null on timeout. */
  const waitForServiceId = (
    run: Run,
    { clusterId, name }: CreateServicePlan,
    timeoutMs: number,
  ): Promise<string | null> =>
    waitFor(run, async () => (await services.one(clusterId, name).catch(() => null))?.service.id ?? null, {
      timeoutMs: run.clock.workTimeoutMs(timeoutMs, timeoutMs),
      intervalMs: 500,
    });

  /**
   * The environment and credentials were lost with the previous server process, so the service can exist only
   * if that process sent the command.
   */
  const findPreviouslyCreated = async (run: Run, plan: CreateServicePlan): Promise<string> => {
    const found = await waitForServiceId(run, plan, run.resumed ? inFlightTimeoutMs : 1);
    if (found !== null) return found;
    throw interrupted('the server restarted and does not store environment variables or credentials');
  };

  const create = async (
    run: Run,
    plan: CreateServicePlan,
    updateStep: (detail: string) => void,
  ): Promise<string> => {
    const { clusterId } = plan;
    const options = getPlannedOptions(plan, run.resumed);
    const env = readEnvInput(run.secrets);
    const credentials = run.secrets.credentials ?? null;
    if ((plan.envGiven && env === null) || (plan.credentialsGiven && credentials === null))
      return findPreviouslyCreated(run, plan);
    const authContext = { after: getPullContext(options, null), before: null, credentials };
    const registryAuth = resolveRegistryAuth(deps.registries, clusterId, authContext);
    const body = {
      kind: 'CreateService' as const,
      spec: withStoredPin(deps, clusterId, buildSpec(plan, options)),
      env,
      ...(registryAuth !== null && { registryAuth }),
      ...pickHostAccessGrants(plan),
    };
    const needs = [...(plan.allowances ?? []), ...getCredentialNeeds(credentials)];
    const result = await changeThroughManager(
      deps,
      run,
      clusterId,
      { step: 'create:1', body, needs },
      updateStep,
    );
    if (result.outcome === 'DONE') {
      const { id, warnings } = result.result;
      for (const message of warnings) run.warn({ code: 'ENGINE_WARNING', message, target: id });
      return id;
    }
    const found = await waitForServiceId(run, plan, inFlightTimeoutMs);
    if (found === null) throw toCommandFailure(result);
    return found;
  };

  return defineAction({
    ...createServiceMutation,
    traits: { stackAccess: 'none', outOfService: null, waitsForTasks: 'never' },
    secrets: ['env', 'credentials'],
    namedTargets: ({ name }) => [{ kind: 'SERVICE', name }],
    resolve: async (
      {
        cluster: id,
        name,
        mode,
        env,
        spec,
        deadlineSeconds,
        detach,
        credentials,
        resolveImage,
        requireDigest,
        ...optionFields
      },
      requester,
    ) => {
      findWritableCluster(deps, id, requester);
      const { image, ...otherFields } = optionFields;
      if (spec) assertSpecOnly(otherFields);
      const options = spec ? { ...specToOptions(spec), image } : optionFields;
      const pinned = await pinImage(deps, id, {
        desired: options,
        before: null,
        credentials,
        resolveImage,
        requireDigest,
      });
      return {
        clusterId: id,
        plan: {
          clusterId: id,
          name,
          everyNode: mode === 'GLOBAL' || Object.keys(Object(spec?.Mode)).some((key) => /^Global/.test(key)),
          spec,
          given: { ...options, image: pinned.image },
          envGiven: env !== null,
          credentialsGiven: credentials !== null,
          pinned,
          ...getHostAccessGrants(deps, requester, wholeCluster(id)),
          deadlineSeconds,
          detach,
          allowances: [] as string[],
        },
        targets: [{ kind: 'SERVICE', id: null, name }],
        locks: [`service-name:${id}:${name}`],
      };
    },
    isReachable: ({ clusterId }) => services.reachable(clusterId),
    writes: writesTargetServices,
    validate: async (plan, { dryRun, actor }) => {
      const { clusterId, name } = plan;
      const requested = getPlannedOptions(plan, false);
      const cluster = getWritableCluster(deps, clusterId);
      const requestedSpec = buildSpec(plan, requested);
      const spec = withStoredPin(deps, clusterId, requestedSpec);
      assertFitsPin(deps.pins, clusterId, spec, null);
      const desired = withPinOptions(requested, spec);
      plan.allowances = authorizeChange(deps, actor, wholeCluster(clusterId), {
        subject: name,
        needs: ['CreateService'],
        findings: await findHostAccess(deps, clusterId, spec),
      });
      const validationFailure = await findServiceValidationFailure(deps, {
        clusterId,
        name,
        options: desired,
        before: null,
      });
      if (validationFailure) throw validationFailure;
      const networking = {
        networks: desired.networks ?? [],
        endpointMode: desired.endpointMode,
        ports: desired.ports ?? [],
      };
      const warnings = [
        ...(plan.pinned?.warnings ?? []),
        ...warnAboutInheritedPin(cluster, requestedSpec, spec),
        ...getPlacementWarnings(
          deps,
          plan.clusterId,
          { dryRun, actor },
          {
            desired,
            replicas: plan.everyNode ? null : (desired.replicas ?? 1),
            before: null,
          },
        ),
        ...warnOfIgnoredPreferences(desired.preferences),
        ...warnOfManyTasks(cluster, name, desired.replicas),
        ...warnOfMixedEngines(cluster),
        ...checkSwapSupport(cluster, plan.spec),
        ...findIpvsWarnings(deps, clusterId, networking),
      ];
      return { warnings, effect: await predictServiceEffect(deps, cluster, [{ read: null, spec }], plan) };
    },
    execute: (run, plan) =>
      run.forEachTarget(async (target) => {
        target.id ??= await run.step('create', null, (updateStep) => create(run, plan, updateStep));
        const serviceId = target.id;
        if (setsSwap(plan.spec)) {
          const created = await services.docker(plan.clusterId, serviceId, false);
          if (created && setsSwap(plan.spec, Object(created.Spec))) throw swapDroppedFailure(plan.name);
        }
        const waitForTasks = (updateStep: UpdateStep) =>
          converge(
            services,
            run,
            target,
            {
              clusterId: plan.clusterId,
              serviceId,
              deadline: computeDeadline(run.clock, run.operation.startedAt, plan.deadlineSeconds),
              previousTaskIds: new Set(),
              detach: plan.detach ?? false,
            },
            updateStep,
            (done, total) => run.progress({ done, total, unit: 'tasks' }),
          );
        const version = { clusterId: plan.clusterId, cause: 'CREATE', detach: plan.detach } as const;
        const observed = await recordCreation(deps, run, target, version, () =>
          run.step('converge', serviceId, waitForTasks),
        );
        if (observed) run.changed(serviceId, diffValues(null, getUserSetFields(observed.service)));
      }),
  });
};
