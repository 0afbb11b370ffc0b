// Validates and writes an earlier spec of a service, where Docker's own rollback cannot restore it.

import { listSpecNetworks } from '../../../../shared/spec-policy/classify.ts';
import { withPlacement } from '../../../../shared/spec-policy/placement.ts';
import type { Actor } from '../../../audit/actor.ts';
import { toCommandFailure } from '../../../hosts/agents/command-result.ts';
import type { Run } from '../../../operations/action.ts';
import type { Target } from '../../../operations/operation.ts';
import { computeDeadline } from '../../../operations/wait.ts';
import { diffValues } from '../../../platform/changes.ts';
import { type ApprovedAccess, getApprovedAccess } from '../../approvals/approved-findings.ts';
import { changeThroughManager } from '../../clusters/managers/change-through-manager.ts';
import { authorizeChange } from '../../clusters/object-rules/access-refusal.ts';
import { getServicePlace } from '../../clusters/object-rules/stack-scope.ts';
import { readNetworks } from '../../networks/network.ts';
import { getCredentialNeeds, getServiceImage, resolveRegistryAuth } from '../../registries/credentials.ts';
import { readSecretsOrConfigs } from '../../secrets/secret-or-config.ts';
import { toServicesContent } from '../../versions/content.ts';
import { applyServiceApprovals } from '../approved-access.ts';
import type { ServicesDeps } from '../deps.ts';
import { findServiceValidationFailure } from '../plan/validate-service.ts';
import {
  findHostAccess,
  type HostAccessGrants,
  pickHostAccessGrants,
  type StoredSpec,
} from '../privileged.ts';
import { specToOptions } from '../raw-spec.ts';
import type { ServiceRead } from '../read.ts';
import { changeServiceWithVersion, recordCreation } from '../record-version.ts';
import { converge } from '../rollout/converge.ts';
import { splitEnv } from '../split-env.ts';
import { getUserSetFields, parseSettableFields } from '../swarm-service.ts';
import { cannotRollBack } from './rollback-target.ts';

type Restore = { clusterId: string; name: string; target: StoredSpec; current: ServiceRead | null };

/** An object with the same name but another id does not count, because it may have another value. */
const listMissingObjects = async (deps: ServicesDeps, restore: Restore): Promise<string[]> => {
  const { clusterId, name, target, current } = restore;
  const { secrets, configs } = toServicesContent([{ name, id: null, spec: target.spec }]);
  const findMissingFiles = async (kind: 'SECRET' | 'CONFIG', needed: typeof secrets): Promise<string[]> => {
    const existing = needed.length > 0 ? (await readSecretsOrConfigs(deps, kind, clusterId, true)).kept : [];
    return needed
      .filter(({ id }) => !existing.some((object) => object.id === id))
      .map((object) => `${kind.toLowerCase()} ${object.name}`);
  };
  const known = ['host', 'bridge', 'none', ...target.hostNetworks, ...(current?.service.networks ?? [])];
  const networks = listSpecNetworks(target.spec).filter((ref) => !known.includes(ref));
  const existing = networks.length > 0 ? (await readNetworks(deps, clusterId, true)).networks : [];
  return [
    ...networks
      .filter((ref) => !existing.some((network) => network.id === ref || network.name === ref))
      .map((ref) => `network ${ref}`),
    ...(await findMissingFiles('SECRET', secrets)),
    ...(await findMissingFiles('CONFIG', configs)),
  ];
};

/**
 * Applies the checks of an update or a creation, with the caller's current permissions.
 * @returns what the agent must allow in addition to the command, and what approvals add to the caller's permissions.
 * @throws Failure NO_PREVIOUS_SPEC, FORBIDDEN, NOT_ALLOWED, NAME_TAKEN, INVALID_ARGUMENT
 */
export const validateRestore = async (
  deps: ServicesDeps,
  restore: Restore,
  actor: Actor,
): Promise<ApprovedAccess & { allowances: string[] }> => {
  const { clusterId, name, target, current } = restore;
  const missing = await listMissingObjects(deps, restore);
  if (missing.length > 0)
    throw cannotRollBack(
      name,
      `cannot roll back, because that spec needs objects that no longer exist: ${missing.join(', ')}`,
      current ? undefined : 'deploy its stack file again, or create the service again',
    );
  const stored = { spec: current?.stored.spec ?? {}, hostNetworks: target.hostNetworks };
  const place = getServicePlace(clusterId, current?.service ?? parseSettableFields(target.spec));
  const findings = await findHostAccess(deps, clusterId, target.spec, stored);
  const access = current
    ? applyServiceApprovals(deps, actor, { clusterId, read: current, spec: target.spec }, findings)
    : { findings };
  const allowances = authorizeChange(deps, actor, place, {
    subject: name,
    needs: [current ? 'ReplaceService' : 'CreateService'],
    ...access,
  });
  const stacks = deps.principals.getStackScope(actor, 'cluster:read', clusterId);
  const options = { ...specToOptions(target.spec), networks: null, secrets: null, configs: null };
  const before = current?.service ?? null;
  const failure = await findServiceValidationFailure(deps, { clusterId, name, options, before, stacks });
  if (failure) throw failure;
  return { allowances, ...getApprovedAccess(access.findings) };
};

type RestoreOptions = HostAccessGrants & {
  deadlineSeconds: number;
  detach: boolean;
  allowances: readonly string[];
  credentials: string | null;
  restoredFrom: number | null;
};

/** Replaces the spec of the service, or creates the service if `current` is null, and waits for its tasks. */
export const restoreSpec = async (
  deps: ServicesDeps,
  run: Run,
  target: Target,
  { clusterId, name, target: { spec }, current }: Restore,
  options: RestoreOptions,
): Promise<void> => {
  const { deadlineSeconds, detach, allowances, credentials, restoredFrom } = options;
  const registryAuth = resolveRegistryAuth(deps.registries, clusterId, {
    after: getServiceImage(spec),
    before: current && getServiceImage(current.stored.spec),
    credentials,
  });
  const fields = { ...splitEnv(withPlacement(spec)), registryAuth, ...pickHostAccessGrants(options) };
  const version = { clusterId, cause: 'ROLLBACK', detach, restoredFrom } as const;
  if (current) {
    const body = { kind: 'ReplaceService', service: current.service.id, ...fields } as const;
    const request = { deadlineSeconds, step: `rollback:${body.service}`, body, allowances, credentials };
    return changeServiceWithVersion(deps, run, target, { ...request, ...version });
  }
  target.id ??= await run.step('create', null, async (updateStep) => {
    const body = { kind: 'CreateService', ...fields } as const;
    const needs = [...allowances, ...getCredentialNeeds(credentials)];
    const result = await changeThroughManager(
      deps,
      run,
      clusterId,
      { step: 'create:1', body, needs },
      updateStep,
    );
    if (result.outcome === 'DONE') return result.result.id;
    const created = await deps.services.one(clusterId, name);
    if (!created) throw toCommandFailure(result);
    return created.service.id;
  });
  const serviceId = target.id;
  const deadline = computeDeadline(run.clock, run.operation.startedAt, deadlineSeconds);
  const observed = await recordCreation(deps, run, target, version, () =>
    run.step('converge', serviceId, (updateStep) =>
      converge(
        deps.services,
        run,
        target,
        { clusterId, serviceId, deadline, previousTaskIds: new Set(), detach },
        updateStep,
        (done, total) => run.progress({ done, total, unit: 'tasks' }),
      ),
    ),
  );
  if (observed) run.changed(serviceId, diffValues(null, getUserSetFields(observed.service)));
};
