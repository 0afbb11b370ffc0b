// updateService, the equivalent of `docker service update`. It changes only the fields that are set, and
// completes when the update has ended. https://docs.docker.com/engine/swarm/services/#update-a-service

import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { capabilities } from '../../../protocol/capabilities.ts';
import type { Json } from '../../../shared/json.ts';
import { removeMarks } from '../../../shared/mount-marks.ts';
import type { ServiceSpec } from '../../../shared/service-spec.ts';
import { applySpecChange } from '../../../shared/spec-policy/apply-change.ts';
import { applySpecDifference } from '../../../shared/spec-policy/apply-difference.ts';
import { changesHostAccess } from '../../../shared/spec-policy/classify.ts';
import { hasPlacement, withPlacement } from '../../../shared/spec-policy/placement.ts';
import { defineAction } from '../../operations/action.ts';
import { optional } from '../../operations/input.ts';
import { defineMutation } from '../../operations/mutation.ts';
import { Failure, interrupted, invalidInput } from '../../platform/failure.ts';
import { referenceSchema } from '../../platform/reference-schema.ts';
import { getApprovedAccess } from '../approvals/approved-findings.ts';
import { getWritableCluster } from '../clusters/find.ts';
import { authorizeChange } from '../clusters/object-rules/access-refusal.ts';
import { markExempt } from '../clusters/object-rules/host-access.ts';
import { getServicePlace } from '../clusters/object-rules/stack-scope.ts';
import { emptyNetworksOnFailure, readNetworks } from '../networks/network.ts';
import { imageInputFields } from '../registries/credentials.ts';
import { applyServiceApprovals, classifyStoredSpec } from './approved-access.ts';
import { applyKeepingPin, assertEditKeepsPin, withPinOptions } from './data/pins/keep-pin.ts';
import { assertFitsPin } from './data/pins/rules.ts';
import type { LocalDataDeps } from './data/warnings/local-data-warnings.ts';
import { requireService, resolveService, type ServicesDeps } from './deps.ts';
import { deadlineSchema, detachSchema, envInputSchema, readEnvInput } from './input.ts';
import { listMovedTasks, needsForcedUpdate } from './moved-tasks.ts';
import {
  getPlannedOptions,
  mergeSpecChange,
  optionInputs,
  type ServiceOptionsInput,
  toSpecChange,
} from './options.ts';
import { type PinnedImage, pinImage, withPlatforms } from './pin-image.ts';
import { warnOfRemovedEntries } from './plan/differences.ts';
import { findIpvsWarnings } from './plan/kernels.ts';
import { getPlacementWarnings } from './plan/placement-warnings.ts';
import { findPortDeadlock, warnIfAllAtOnce } from './plan/replacement.ts';
import { predictServiceEffect } from './plan/service-effect.ts';
import { findServiceValidationFailure } from './plan/validate-service.ts';
import { warnOfIgnoredPreferences, warnOfManyTasks, warnOfMixedEngines } from './plan/warnings.ts';
import { changesWorkload, findHostAccess, getHostAccessGrants, pickHostAccessGrants } from './privileged.ts';
import {
  applyLabelEdit,
  assertSpecOnly,
  changesTaskTemplate,
  specInputSchema,
  specToOptions,
} from './raw-spec.ts';
import type { ServiceRead } from './read.ts';
import { changeServiceWithVersion } from './record-version.ts';
import { isStuck } from './rollout/stuck.ts';
import { checkSwapSupport } from './swap.ts';
import { getEnvName } from './swarm-service.ts';

const inputSchema = z.object({
  cluster: referenceSchema,
  service: referenceSchema,
  env: envInputSchema,
  setEnv: envInputSchema,
  removeEnv: optional(z.array(z.string().max(255)).max(1_000)),
  spec: specInputSchema,
  from: specInputSchema,
  ...optionInputs,
  forceUpdate: optional(z.boolean(), false),
  ...imageInputFields,
  deadlineSeconds: deadlineSchema,
  detach: detachSchema,
});

type SpecEdit = { from: Json; spec: ServiceSpec };

/** An edit never removes the Placement, because older agents would write the spec without one. */
const keepPlacement = ({ from, spec }: SpecEdit): Json =>
  hasPlacement(from) || spec.TaskTemplate?.Placement === null ? withPlacement(spec) : spec;

/** Builds the change. The same value is validated and sent. */
const buildChange = (
  { edit, pinned }: { edit: SpecEdit | null; pinned: PinnedImage | null },
  options: ServiceOptionsInput,
): Json =>
  withPlatforms(
    edit
      ? mergeSpecChange(keepPlacement(edit), toSpecChange({ image: options.image }))
      : toSpecChange(options),
    pinned?.platforms,
  );

/**
 * Computes the spec that the agent will produce from the change, except for the environment and the ids of
 * references.
 */
const computeResultingSpec = (
  deps: ServicesDeps,
  clusterId: string,
  { stored }: ServiceRead,
  edit: SpecEdit | null,
  change: Json,
): Json =>
  applyKeepingPin(deps, clusterId, stored.spec, (spec) =>
    edit ? applySpecDifference(spec, edit.from, change) : applySpecChange(spec, change),
  );

type UpdateRequest = { given: ServiceOptionsInput; edit: SpecEdit | null; envGiven: boolean };

/** False for an update that only restarts the tasks or renews the registry credentials. */
const changesSettings = ({ given, edit, envGiven }: UpdateRequest): boolean =>
  Boolean(edit) || envGiven || Object.values(given).some((value) => value !== null);

/** No deployment reverts the edit that `skep stack mark` sends. */
const changesOnlyMarks = ({ given, edit }: UpdateRequest): boolean =>
  edit !== null &&
  given.image === null &&
  Object.keys(edit.spec).join() === 'Labels' &&
  isDeepStrictEqual(removeMarks(edit.from), removeMarks(edit.spec));

export const updateServiceMutation = defineMutation('updateService', 'service:write', inputSchema);

export const updateServiceAction = (deps: ServicesDeps & LocalDataDeps) =>
  defineAction({
    ...updateServiceMutation,
    traits: {
      stackAccess: 'object',
      outOfService: null,
      waitsForTasks: 'afterAllTargets',
      editsSpec: true,
      yieldsToRollback: true,
    },
    secrets: ['env', 'setEnv', 'credentials'],
    namedTargets: ({ service }) => [{ kind: 'SERVICE', name: service }],
    resolve: async (
      { cluster, service, env, setEnv, removeEnv, spec, from, forceUpdate, deadlineSeconds, detach, ...rest },
      requester,
    ) => {
      const { credentials, resolveImage, requireDigest, image, ...optionFields } = rest;
      const edit = [setEnv, removeEnv, spec, from].some((value) => value !== null)
        ? { from: from ?? {}, spec: spec ?? {}, removeEnv, setsEnv: setEnv !== null }
        : null;
      if (edit) assertSpecOnly(optionFields);
      const options = edit ? { ...specToOptions(edit.spec, edit.from), image } : { ...optionFields, image };
      const hasChange =
        forceUpdate ||
        credentials !== null ||
        changesSettings({ given: options, edit, envGiven: env !== null });
      if (!hasChange)
        throw invalidInput(
          'input',
          'input has no change',
          'set at least one field, or forceUpdate to restart its tasks',
        );
      const resolved = await resolveService(deps, { cluster, service }, requester, {
        given: options,
        /** The difference between two specs. If set, it replaces all options in `given` except the image. */
        edit,
        credentialsGiven: credentials !== null,
        /** The resolved image, if the update sets a new one. */
        pinned: null as PinnedImage | null,
        envGiven: env !== null,
        envNames: env === null ? null : (JSON.parse(env) as string[]).map(getEnvName),
        forceUpdate,
        deadlineSeconds,
        detach,
        /** What the agent must allow. Validation fills this in. */
        allowances: [] as string[],
      });
      const place = { cluster, stack: resolved.stacks?.[0] ?? null };
      const plan = { ...resolved.plan, ...getHostAccessGrants(deps, requester, place) };
      if (image !== null) {
        const { service: before } = await requireService(deps, cluster, plan.serviceId, resolved.targets);
        const labels = edit ? applyLabelEdit(before.labels, edit.from, edit.spec) : options.labels;
        plan.pinned = await pinImage(deps, cluster, {
          desired: { image, labels },
          before,
          credentials,
          resolveImage,
          requireDigest,
        });
        plan.given = { ...options, image: plan.pinned.image };
      }
      return { ...resolved, plan };
    },
    interrupts: isStuck(deps),
    isReachable: ({ clusterId }) => deps.services.reachable(clusterId),
    writes: (plan, { targets }) => ({
      services: { targets, isEdit: changesSettings(plan) && !changesOnlyMarks(plan) },
    }),
    validate: async (plan, { dryRun, actor, targets }) => {
      const { clusterId, serviceId, envGiven, forceUpdate, edit } = plan;
      const requested = getPlannedOptions(plan, false);
      const cluster = getWritableCluster(deps, clusterId);
      const read = await requireService(deps, clusterId, serviceId, targets);
      const { service } = read;
      if (requested.replicas !== null && service.mode !== 'REPLICATED')
        throw new Failure(
          'INVALID_ARGUMENT',
          `${service.name} is not a replicated service`,
          'leave out replicas',
        );
      // A user who changes the image or command of a service with a bind mount gains access to the mounted
      // files.
      const editsTasks =
        edit && (edit.setsEnv || edit.removeEnv !== null || changesTaskTemplate(edit.from, edit.spec));
      const replacesTasks = editsTasks || changesWorkload(requested, envGiven, forceUpdate);
      if (edit) assertEditKeepsPin(service.name, read.stored.spec, edit.from, edit.spec);
      const spec = computeResultingSpec(deps, clusterId, read, edit, buildChange(plan, requested));
      assertFitsPin(deps.pins, clusterId, spec, read.stored.spec);
      const desired = withPinOptions(requested, spec, read.stored.spec);
      const changesEnv = envGiven || edit?.setsEnv || edit?.removeEnv != null;
      const restarts = changesEnv || forceUpdate || needsForcedUpdate(read, spec);
      const renewsCredentials =
        plan.credentialsGiven ||
        (plan.pinned != null && deps.registries.authFor(clusterId, plan.pinned.image) !== null);
      const restartsMovedTasks = renewsCredentials && listMovedTasks(read.tasks, spec).length > 0;
      const needsHostAccess = changesEnv || changesHostAccess(read.stored.spec, spec);
      const findings = [
        ...(needsHostAccess || replacesTasks || restarts
          ? await findHostAccess(deps, clusterId, spec, read.stored)
          : []),
        ...(replacesTasks ? classifyStoredSpec(read.stored, false) : []).map((finding) => ({
          ...finding,
          level: 'privileged' as const,
        })),
      ];
      const access = applyServiceApprovals(
        deps,
        actor,
        { clusterId, read, spec },
        needsHostAccess ? findings : markExempt(findings),
      );
      plan.allowances = authorizeChange(deps, actor, getServicePlace(clusterId, service), {
        subject: service.name,
        needs: ['UpdateService', ...(edit ? [capabilities.specEdits] : [])],
        ...access,
      });
      Object.assign(plan, getApprovedAccess(access.findings));
      const validationFailure = await findServiceValidationFailure(deps, {
        clusterId,
        name: service.name,
        options: desired,
        before: service,
      });
      if (validationFailure) throw validationFailure;
      const replacementFailure = replacesTasks ? findPortDeadlock(cluster, read, desired) : null;
      if (replacementFailure) throw replacementFailure;
      const networkingChange = desired.networks ?? desired.endpointMode ?? desired.ports;
      const networking = {
        networks: desired.networks ?? service.networks,
        endpointMode: desired.endpointMode ?? service.endpointMode,
        ports: desired.ports ?? service.ports,
      };
      const networks = desired.networks
        ? (await readNetworks(deps, clusterId, true).catch(emptyNetworksOnFailure)).networks
        : [];
      const warnings = [
        ...(plan.pinned?.warnings ?? []),
        ...(edit ? [] : warnOfRemovedEntries(service, desired, plan.envNames ?? null, networks)),
        ...getPlacementWarnings(
          deps,
          clusterId,
          { dryRun, actor },
          {
            desired,
            replicas: service.mode === 'REPLICATED' ? (desired.replicas ?? service.replicas) : null,
            before: read,
          },
        ),
        ...(replacesTasks && desired.updateConfig?.parallelism == null
          ? warnIfAllAtOnce(service, 'updateConfig')
          : []),
        ...warnOfIgnoredPreferences(desired.preferences),
        ...warnOfManyTasks(cluster, service.name, desired.replicas),
        ...warnOfMixedEngines(cluster),
        ...checkSwapSupport(cluster, edit?.spec, edit?.from),
        ...(networkingChange === null ? [] : findIpvsWarnings(deps, clusterId, networking)),
      ];
      const write = { read, spec, restarts: restarts || restartsMovedTasks };
      return { warnings, effect: await predictServiceEffect(deps, cluster, [write], plan) };
    },
    execute: (run, plan) =>
      run.forEachTarget(async (target) => {
        const { clusterId, serviceId, deadlineSeconds, detach, forceUpdate, allowances, edit } = plan;
        const env = readEnvInput(run.secrets);
        const credentials = run.secrets.credentials ?? null;
        const setEnv = readEnvInput(run.secrets, 'setEnv');
        const areSecretsLost =
          (plan.envGiven && env === null) ||
          (edit?.setsEnv && setEnv === null) ||
          (plan.credentialsGiven && credentials === null);
        if (areSecretsLost) throw createLostSecretsFailure(run.resumed);
        const options = getPlannedOptions(plan, run.resumed);
        await changeServiceWithVersion(deps, run, target, {
          clusterId,
          deadlineSeconds,
          detach,
          cause: 'UPDATE',
          step: `update:${serviceId}`,
          body: {
            kind: 'UpdateService',
            service: serviceId,
            change: buildChange(plan, options),
            ...(edit && { before: edit.from, setEnv, removeEnv: edit.removeEnv }),
            env,
            forceUpdate,
            ...pickHostAccessGrants(plan),
          },
          allowances,
          credentials,
          recordsFailedChange: true,
          listNetworks: () => deps.state.networks(clusterId),
          renewAuth: credentials !== null || plan.pinned != null,
        });
      }),
  });

const createLostSecretsFailure = (hasStarted: boolean): Failure =>
  hasStarted
    ? new Failure(
        'OUTCOME_UNKNOWN',
        'the server restarted and does not store environment variables or credentials, so it is unknown whether the change was made',
        'check the service, then decide',
      )
    : interrupted('the server restarted and does not store environment variables or credentials');
