// updateService: docker service update. What is given is changed, all else stays; done when the update has ended.
// https://docs.docker.com/engine/swarm/services/#update-a-service

import * as z from 'zod';
import { getAtPath, type Json } from '../../../shared/json.ts';
import { applySpecChange } from '../../../shared/spec-policy/apply-change.ts';
import { applySpecDifference } from '../../../shared/spec-policy/apply-difference.ts';
import { changesHostAccess } from '../../../shared/spec-policy/classify.ts';
import { hasPlacement, withPlacement } from '../../../shared/spec-policy/placement.ts';
import { defineAction } from '../../operations/action.ts';
import { optional } from '../../operations/input.ts';
import { Failure, interrupted } from '../../platform/failure.ts';
import { getWritableCluster } from '../clusters/find.ts';
import { findSuitableManagers } from '../clusters/managers/suitable-managers.ts';
import { authorizeHostAccess } from '../clusters/object-rules/host-access.ts';
import { emptyNetworksOnFailure, readNetworks } from '../networks/network.ts';
import { imageInputs } from '../registries/credentials.ts';
import { changeService } from './change.ts';
import { removedBy } from './differences.ts';
import { deadlineInput, detachInput, envInput, givenEnv, serviceRef } from './input.ts';
import { unanswered } from './kernels.ts';
import { changedBy, changeOf, type Given, givenIn, optionInputs } from './options.ts';
import { presentService, resolveService, type ServicesDeps } from './parts.ts';
import { type PinnedImage, pinImage, withPlatforms } from './pin-image.ts';
import { warnOfPlacement } from './placement-warnings.ts';
import { findHostAccess, isWorkload, rightsIn, rightsOf } from './privileged.ts';
import { assertAlone, givenOf, hasTasks, labelsAfter, specInput } from './raw-spec.ts';
import type { ServiceRead } from './read.ts';
import { allAtOnce, whyNeverReplaced } from './replacement.ts';
import { isStuck } from './stuck.ts';
import { checkSwapSupport } from './swap.ts';
import { envName } from './swarm-service.ts';
import { whyUnacceptable } from './unacceptable.ts';
import { ignoredPreferences, mixedEngines, tooMany } from './warnings.ts';

const input = z.object({
  cluster: z.string(),
  service: serviceRef,
  env: envInput,
  setEnv: envInput,
  removeEnv: optional(z.array(z.string().max(255)).max(1_000)),
  spec: specInput,
  from: specInput,
  ...optionInputs,
  forceUpdate: optional(z.boolean(), false),
  ...imageInputs,
  deadlineSeconds: deadlineInput,
  detach: detachInput,
});

type Edit = { from: Json; spec: Json };

/** An edit never removes the Placement, which older agents would write as it is. */
const keepPlacement = ({ from, spec }: Edit): Json =>
  hasPlacement(from) || getAtPath(spec, 'TaskTemplate.Placement') === null ? withPlacement(spec) : spec;

/** The change that is both checked and sent. */
const buildChange = (
  { edit, pinned }: { edit: Edit | null; pinned: PinnedImage | null },
  given: Given,
): Json =>
  withPlatforms(
    edit ? changedBy(keepPlacement(edit), changeOf({ image: given.image })) : changeOf(given),
    pinned?.platforms,
  );

/** The spec that the agent will make of the change, apart from the environment and the ids of references. */
const applyTo = ({ stored }: ServiceRead, edit: Edit | null, change: Json): Json =>
  edit ? applySpecDifference(stored.spec, edit.from, change) : applySpecChange(stored.spec, change);

export const updateServiceAction = (deps: ServicesDeps) =>
  defineAction({
    name: 'updateService',
    permission: 'service:write',
    input,
    secrets: ['env', 'setEnv', 'credentials'],
    namedTargets: ({ service }) => [{ kind: 'SERVICE', name: service }],
    resolve: async (
      { cluster, service, env, setEnv, removeEnv, spec, from, forceUpdate, deadlineSeconds, detach, ...more },
      requester,
    ) => {
      const { credentials, resolveImage, image, ...others } = more;
      const edit = [setEnv, removeEnv, spec, from].some((value) => value !== null)
        ? { from: from ?? {}, spec: spec ?? {}, removeEnv, setsEnv: setEnv !== null }
        : null;
      if (edit) assertAlone(others);
      const given = edit ? { ...givenOf(edit.spec, edit.from), image } : { ...others, image };
      const asked =
        edit !== null ||
        forceUpdate ||
        env !== null ||
        credentials !== null ||
        Object.values(given).some((value) => value !== null);
      if (!asked)
        throw new Failure(
          'BAD_USER_INPUT',
          'input has no change',
          'set at least one field, or forceUpdate to restart its tasks',
        );
      const resolved = await resolveService(deps, { cluster, service }, requester, {
        given,
        /** What differs between two specifications, in the place of all that is given but the image. */
        edit,
        credentialsGiven: credentials !== null,
        /** A new image. */
        pinned: null as PinnedImage | null,
        envGiven: env !== null,
        envNames: env === null ? null : (JSON.parse(env) as string[]).map(envName),
        forceUpdate,
        ...rightsOf(deps, requester, cluster),
        deadlineSeconds,
        detach,
        /** What the agent must allow, as checked. */
        allowances: [] as string[],
      });
      const { plan } = resolved;
      if (image !== null) {
        const { service: before } = await presentService(deps, cluster, plan.serviceId, resolved.targets);
        const labels = edit ? labelsAfter(before.labels, edit.from, edit.spec) : given.labels;
        plan.pinned = await pinImage(deps, cluster, {
          wanted: { image, labels },
          before,
          credentials,
          resolveImage,
        });
        plan.given = { ...given, image: plan.pinned.image };
      }
      return resolved;
    },
    interrupts: isStuck(deps),
    isReachable: ({ clusterId }) => deps.services.reachable(clusterId),
    validate: async (plan, { dryRun, actor, targets }) => {
      const { clusterId, serviceId, envGiven, forceUpdate, edit } = plan;
      const wanted = givenIn(plan, false);
      const cluster = getWritableCluster(deps, clusterId);
      const read = await presentService(deps, clusterId, serviceId, targets);
      const { service } = read;
      if (wanted.replicas !== null && service.mode !== 'REPLICATED')
        throw new Failure(
          'INVALID_ARGUMENT',
          `${service.name} is not a replicated service`,
          'leave out replicas',
        );
      // Who gives another image or command to a service with a bind mount has what is mounted.
      const edited = edit && (edit.setsEnv || edit.removeEnv !== null || hasTasks(edit.from, edit.spec));
      const replaces = edited || isWorkload(wanted, envGiven, forceUpdate);
      const spec = applyTo(read, edit, buildChange(plan, wanted));
      const restarts = envGiven || forceUpdate || edit?.setsEnv || edit?.removeEnv != null;
      const findings = [
        ...(restarts || changesHostAccess(read.stored.spec, spec)
          ? await findHostAccess(deps, clusterId, spec, read.stored)
          : []),
        ...(replaces ? service.privileged : []).map((description) => ({
          level: 'privileged' as const,
          description,
        })),
      ];
      plan.allowances = authorizeHostAccess(findings, plan);
      findSuitableManagers(deps.managers, cluster, [
        'UpdateService',
        ...(edit ? ['CheckRegistryLogin'] : []),
        ...plan.allowances,
      ]);
      const unacceptable = await whyUnacceptable(deps, {
        clusterId,
        name: service.name,
        given: wanted,
        before: service,
      });
      if (unacceptable) throw unacceptable;
      const never = replaces ? whyNeverReplaced(cluster, read, wanted) : null;
      if (never) throw never;
      const asksForReach = wanted.networks ?? wanted.endpointMode ?? wanted.ports;
      const reached = {
        networks: wanted.networks ?? service.networks,
        endpointMode: wanted.endpointMode ?? service.endpointMode,
        ports: wanted.ports ?? service.ports,
      };
      const networks = wanted.networks
        ? (await readNetworks(deps, clusterId, true).catch(emptyNetworksOnFailure)).networks
        : [];
      const warnings = [
        ...(plan.pinned?.warnings ?? []),
        ...(edit ? [] : removedBy(service, wanted, plan.envNames ?? null, networks)),
        ...warnOfPlacement(
          deps,
          clusterId,
          { dryRun, actor },
          {
            wanted,
            replicas: service.mode === 'REPLICATED' ? (wanted.replicas ?? service.replicas) : null,
            before: read,
          },
        ),
        ...(replaces && wanted.updateConfig?.parallelism == null ? allAtOnce(service, 'updateConfig') : []),
        ...ignoredPreferences(wanted.preferences),
        ...tooMany(cluster, service.name, wanted.replicas),
        ...mixedEngines(cluster),
        ...checkSwapSupport(cluster, edit?.spec, edit?.from),
        ...(asksForReach === null ? [] : unanswered(deps, clusterId, reached)),
      ];
      return { warnings };
    },
    execute: (run, plan) =>
      run.forEachTarget(async (target) => {
        const { clusterId, serviceId, deadlineSeconds, detach, forceUpdate, allowances, edit } = plan;
        const env = givenEnv(run.secrets);
        const credentials = run.secrets.credentials ?? null;
        const setEnv = givenEnv(run.secrets, 'setEnv');
        const isLost =
          (plan.envGiven && env === null) ||
          (edit?.setsEnv && setEnv === null) ||
          (plan.credentialsGiven && credentials === null);
        if (isLost) throw withoutSecrets(run.resumed);
        const given = givenIn(plan, run.resumed);
        await changeService(deps, run, target, {
          clusterId,
          deadlineSeconds,
          detach,
          step: `update:${serviceId}`,
          body: {
            kind: 'UpdateService',
            service: serviceId,
            change: buildChange(plan, given),
            ...(edit && { before: edit.from, setEnv, removeEnv: edit.removeEnv }),
            env,
            forceUpdate,
            ...rightsIn(plan),
          },
          allowances,
          credentials,
          renewAuth: credentials !== null || plan.pinned != null,
        });
      }),
  });

const withoutSecrets = (begun: boolean): Failure =>
  begun
    ? new Failure(
        'OUTCOME_UNKNOWN',
        'the server restarted and does not store environment variables or credentials, so it is unknown whether the change was made',
        'check the service, then decide',
      )
    : interrupted('the server restarted and does not store environment variables or credentials');
