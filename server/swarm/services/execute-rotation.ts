// Executes a rotation: creates the new version, switches the services to it one at a time, and removes the
// old version last.

import type { Run } from '../../operations/action.ts';
import type { Target } from '../../operations/operation.ts';
import { skipPendingTargets } from '../../operations/skip-targets.ts';
import { computeDeadline } from '../../operations/wait.ts';
import { Failure, ignoreFailure } from '../../platform/failure.ts';
import type { ObjectDeps } from '../clusters/managers/query-manager.ts';
import { listServiceNames } from '../clusters/object-rules/visible-names.ts';
import { createSecretOrConfig } from '../secrets/create-object.ts';
import { removeSecretOrConfig } from '../secrets/remove.ts';
import {
  findServicesUsing,
  readSecretsOrConfigs,
  type SecretOrConfigKind,
} from '../secrets/secret-or-config.ts';
import { requireService, type ServicesDeps } from './deps.ts';
import { replaceFileReference, usesSecretOrConfig } from './new-version.ts';
import { toSpecChange } from './options.ts';
import { type HostAccessGrants, pickHostAccessGrants } from './privileged.ts';
import { changeServiceWithVersion, confirmChangedServices } from './record-version.ts';
import type { RolloutGroup } from './rollout/converge.ts';
import { createProgressAggregator } from './rollout/progress-aggregator.ts';

/**
 * The plan never contains the value. The operation's targets are the new version, the services, and the old
 * version if it is to be removed.
 */
export type RotationPlan = {
  clusterId: string;
  old: { id: string; name: string };
  /** The name of the new version. */
  name: string;
  labels: { key: string; value: string }[];
  /** That of the old version. It is absent in plans of earlier versions. */
  templateDriver?: string | null;
  services: { id: string; name: string }[];
  removeOld: boolean;
  /** The ids of the services that validation found to be privileged. */
  privileged: string[];
  /** What the agent must allow for the privileged services. It is absent in plans of earlier versions. */
  allowances?: string[];
  /** The deadline of the entire operation. */
  deadlineSeconds: number;
} & HostAccessGrants;

const optionByKind = { SECRET: 'secrets', CONFIG: 'configs' } as const;

/**
 * Describes which services use which version, to help the user decide how to continue. Returns an empty
 * string if that cannot be read.
 */
const describeVersionUsage = async (
  deps: ObjectDeps,
  kind: SecretOrConfigKind,
  { clusterId, old, name }: RotationPlan,
  { operation }: Run,
): Promise<string> => {
  const read = await readSecretsOrConfigs(deps, kind, clusterId).catch(ignoreFailure);
  if (!read) return '';
  const newVersion = read.kept.find((version) => version.name === name);
  const descriptions = [old, ...(newVersion ? [newVersion] : [])].map((version) => {
    const dependentServices = findServicesUsing(read.services, version.id);
    return `${version.name} is used by ${dependentServices.length > 0 ? listServiceNames(deps, operation, dependentServices) : 'none'}`;
  });
  return `; ${descriptions.join(', ')}`;
};

export const executeRotation = async (
  deps: ServicesDeps,
  kind: SecretOrConfigKind,
  run: Run,
  plan: RotationPlan,
): Promise<void> => {
  const { clusterId, old, deadlineSeconds } = plan;
  const { targets } = run.operation;
  const newVersion = targets[0] as Target;
  const progress = createProgressAggregator((done, total) => run.progress({ done, total, unit: 'tasks' }));
  const group: RolloutGroup = new Map();

  const switchService = async (target: Target): Promise<void> => {
    const serviceId = target.id ?? '';
    const newId = newVersion.id ?? '';
    const { service } = await requireService(deps, clusterId, serviceId, [target]);
    if (!usesSecretOrConfig(service, kind, old.id) && !usesSecretOrConfig(service, kind, newId)) {
      run.skip('update', serviceId, `it no longer uses ${old.name}`);
      return;
    }
    const hasStarted = run.operation.steps.some(
      ({ name, target: id }) => name === 'update' && id === serviceId,
    );
    if (
      !hasStarted &&
      computeDeadline(run.clock, run.operation.startedAt, deadlineSeconds) <= deps.clock.now()
    )
      throw new Failure('NOT_BEGUN', 'the deadline has passed', 'use a longer deadlineSeconds');
    await changeServiceWithVersion(
      deps,
      run,
      target,
      {
        clusterId,
        deadlineSeconds,
        group,
        cause: 'UPDATE',
        step: `rotate:${serviceId}`,
        body: {
          kind: 'UpdateService',
          service: serviceId,
          change: toSpecChange({ [optionByKind[kind]]: replaceFileReference(service, kind, old.id, newId) }),
          env: null,
          forceUpdate: false,
          ...pickHostAccessGrants(plan),
        },
        allowances: plan.privileged.includes(serviceId) ? plan.allowances : [],
      },
      (done, total) => progress(serviceId, done, total),
    );
  };

  const removeOld = async (): Promise<void> => {
    const dependentServices = findServicesUsing(
      (await readSecretsOrConfigs(deps, kind, clusterId)).services,
      old.id,
    );
    if (dependentServices.length > 0)
      throw new Failure(
        'IN_USE',
        `${old.name} was not removed, because it is in use by ${listServiceNames(deps, run.operation, dependentServices)}`,
        'update these services, then remove it',
      );
    await removeSecretOrConfig(deps, kind, run, clusterId, old.id);
  };

  /** Appends to a failure's message which services use which version. */
  const withUsageOnFailure = async (work: Promise<void>): Promise<void> => {
    try {
      await work;
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      throw new Failure(
        error.code,
        `${error.message}${await describeVersionUsage(deps, kind, plan, run)}`,
        error.hint,
        { subjects: error.details.subjects ?? [], isMultiline: error.details.isMultiline },
      );
    }
  };

  await run.runTarget(newVersion, (target) =>
    createSecretOrConfig(deps, kind, run, target, {
      cluster: clusterId,
      name: plan.name,
      labels: plan.labels,
      templateDriver: plan.templateDriver ?? null,
    }),
  );
  // Nothing else has started yet, so this failure applies to all targets.
  if (newVersion.state === 'FAILED')
    for (const target of targets) Object.assign(target, { state: 'FAILED', failure: newVersion.failure });
  const lastService = targets.findLast((target) => target.kind === 'SERVICE');
  for (const target of targets.slice(1)) {
    const hasFailed = targets.some(({ state }) => state === 'FAILED' || state === 'UNKNOWN');
    if (hasFailed || (run.cancel.aborted && target.state === 'PENDING')) break;
    await run.runTarget(target, (current) =>
      current.kind === 'SERVICE' ? withUsageOnFailure(switchService(current)) : removeOld(),
    );
    if (target === lastService)
      await confirmChangedServices(deps, run, { clusterId, deadlineSeconds, group });
  }
  skipPendingTargets(run, ({ kind: targetKind, id }) => {
    if (targetKind === 'SERVICE') return `it still uses ${old.name}`;
    return id === old.id ? 'it is kept' : 'it was not made';
  });
};
