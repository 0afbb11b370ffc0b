// Reverts one step of a deployment. A service gets its previous spec from the engine, which also has its
// environment values; Skep stores none.
import { classifyService } from '../../../shared/spec-policy/classify.ts';
import { withPlacement } from '../../../shared/spec-policy/placement.ts';
import { toCommandFailure } from '../../hosts/agents/command-result.ts';
import type { Run } from '../../operations/action.ts';
import type { Target } from '../../operations/operation.ts';
import { Failure } from '../../platform/failure.ts';
import { changeThroughManager } from '../../swarm/clusters/managers/change-through-manager.ts';
import { authorizeHostAccess } from '../../swarm/clusters/object-rules/host-access.ts';
import { getServiceImage, resolveRegistryAuth } from '../../swarm/registries/credentials.ts';
import { changeService } from '../../swarm/services/change.ts';
import { type HostAccessGrants, pickHostAccessGrants } from '../../swarm/services/privileged.ts';
import type { StacksDeps } from './checks.ts';
import { toCreateSpec } from './new-service.ts';
import type { StackStep } from './plan.ts';
import { removeStackObject } from './remove-object.ts';
import { splitEnv } from './split-env.ts';
import type { DeployedService } from './stack-state.ts';

/** A change that a deployment made. It is stored in the operation's plan. */
export type AppliedChange = Pick<StackStep, 'kind' | 'name'> & {
  id: string;
  did: Exclude<StackStep['does'], 'KEEP'>;
  /**
   * Someone else changed the service after the deployment wrote it and before it ended, so Docker's previous
   * version is the deployment's own.
   */
  isChanged?: boolean;
};

export type RollbackOptions = { clusterId: string; deadlineSeconds: number } & HostAccessGrants;

const rollBackService = async (
  deps: StacksDeps,
  run: Run,
  { clusterId, deadlineSeconds, ...permissions }: RollbackOptions,
  target: Target,
  onProgress: (done: number, total: number) => void,
): Promise<void> => {
  const serviceId = target.id ?? '';
  const elapsedSeconds = (run.clock.now().getTime() - run.operation.startedAt.getTime()) / 1_000;
  const change = {
    clusterId,
    serviceId,
    // The rollback gets the same amount of time as the deployment had.
    deadlineSeconds: elapsedSeconds + deadlineSeconds,
    step: `restore:${serviceId}`,
    body: { kind: 'RollBackService' as const, service: serviceId, ...pickHostAccessGrants(permissions) },
    rollingBack: true,
  };
  try {
    await changeService(deps, run, target, change, onProgress);
  } catch (error) {
    if (!(error instanceof Failure) || error.code !== 'NO_PREVIOUS_SPEC') throw error;
    const status = (await deps.services.one(clusterId, serviceId))?.service.updateStatus;
    // The service's own `failure_action: rollback` may have run first.
    if (!status?.state.startsWith('rollback')) throw error;
  }
};

/**
 * @param removed the services before their removal; available only in the process that removed them.
 * @throws Failure if the change cannot be reverted.
 */
export const revertChange = async (
  deps: StacksDeps,
  run: Run,
  plan: RollbackOptions,
  { did, ...done }: AppliedChange,
  target: Target,
  {
    removed = [],
    onProgress = () => undefined,
  }: { removed?: readonly DeployedService[]; onProgress?: (done: number, total: number) => void } = {},
): Promise<void> => {
  if (did === 'CREATE') return removeStackObject(deps, run, plan.clusterId, target);
  if (done.kind !== 'SERVICE')
    throw new Failure(
      'NO_PREVIOUS_SPEC',
      did === 'UPDATE'
        ? `the labels of ${done.name} stay as they are now`
        : `${done.name} was removed, and its value is not stored`,
    );
  if (did === 'UPDATE') return rollBackService(deps, run, plan, target, onProgress);
  const before = removed.find(({ id }) => id === done.id);
  if (!before)
    throw new Failure(
      'NO_PREVIOUS_SPEC',
      `${done.name} was removed, and its specification is not stored`,
      'deploy the earlier stack file again',
    );
  const needs = authorizeHostAccess(classifyService(before.spec), plan);
  const after = getServiceImage(before.spec);
  const registryAuth = resolveRegistryAuth(deps.registries, plan.clusterId, {
    after,
    before: null,
    given: null,
  });
  const body = {
    kind: 'CreateService' as const,
    ...splitEnv(toCreateSpec(withPlacement(before.spec))),
    ...(registryAuth !== null && { registryAuth }),
    ...pickHostAccessGrants(plan),
  };
  await run.step('restore', done.id, async (report) => {
    const change = { step: `restore:${done.id}`, body, needs };
    const result = await changeThroughManager(deps, run, plan.clusterId, change, report);
    if (result.outcome === 'UNKNOWN') throw toCommandFailure(result);
  });
};
