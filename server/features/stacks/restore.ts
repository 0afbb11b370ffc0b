// Takes one step of a deployment back. A service gets its previous specification from the engine, which has the values of
// its environment too; Skep stores none.
import { classifyService } from '../../../shared/spec-policy/classify.ts';
import { withPlacement } from '../../../shared/spec-policy/placement.ts';
import { toCommandFailure } from '../../hosts/agents/commands.ts';
import type { Run } from '../../operations/action.ts';
import type { Target } from '../../operations/operation.ts';
import { Failure } from '../../platform/failure.ts';
import { changeThroughManager } from '../../swarm/clusters/managers/change-through-manager.ts';
import { authorizeHostAccess } from '../../swarm/clusters/object-rules/host-access.ts';
import { pulledOf, registryAuthFor } from '../../swarm/registries/credentials.ts';
import { changeService } from '../../swarm/services/change.ts';
import { type Rights, rightsIn } from '../../swarm/services/privileged.ts';
import type { StacksDeps } from './checks.ts';
import { asNewService } from './new-service.ts';
import type { Step } from './plan.ts';
import type { PresentService } from './present.ts';
import { removeOne } from './remove-one.ts';
import { withoutEnv } from './without-env.ts';

/** What a deployment has done. It is stored with its operation. */
export type Done = Pick<Step, 'kind' | 'name'> & {
  id: string;
  did: Exclude<Step['does'], 'KEEP'>;
  /** By others, after the deployment wrote it and before it ended: Docker's previous version is the deployment's own. */
  isChanged?: boolean;
};

export type Restoring = { clusterId: string; deadlineSeconds: number } & Rights;

const rollBack = async (
  deps: StacksDeps,
  run: Run,
  { clusterId, deadlineSeconds, ...rights }: Restoring,
  target: Target,
  told: (done: number, total: number) => void,
): Promise<void> => {
  const serviceId = target.id ?? '';
  const passed = (run.clock.now().getTime() - run.operation.startedAt.getTime()) / 1_000;
  const change = {
    clusterId,
    serviceId,
    // As long again as the deployment had.
    deadlineSeconds: passed + deadlineSeconds,
    step: `restore:${serviceId}`,
    body: { kind: 'RollBackService' as const, service: serviceId, ...rightsIn(rights) },
    rollingBack: true,
  };
  try {
    await changeService(deps, run, target, change, told);
  } catch (error) {
    if (!(error instanceof Failure) || error.code !== 'NO_PREVIOUS_SPEC') throw error;
    const status = (await deps.services.one(clusterId, serviceId))?.service.updateStatus;
    // Its own `failure_action: rollback` was faster.
    if (!status?.state.startsWith('rollback')) throw error;
  }
};

/**
 * @param removed as they were, while the process lives that removed them.
 * @throws Failure why it cannot be restored, or is not as before.
 */
export const restoreOne = async (
  deps: StacksDeps,
  run: Run,
  plan: Restoring,
  { did, ...done }: Done,
  target: Target,
  {
    removed = [],
    told = () => undefined,
  }: { removed?: readonly PresentService[]; told?: (done: number, total: number) => void } = {},
): Promise<void> => {
  if (did === 'CREATE') return removeOne(deps, run, plan.clusterId, target);
  if (done.kind !== 'SERVICE')
    throw new Failure(
      'NO_PREVIOUS_SPEC',
      did === 'UPDATE'
        ? `the labels of ${done.name} stay as they are now`
        : `${done.name} was removed, and its value is not stored`,
    );
  if (did === 'UPDATE') return rollBack(deps, run, plan, target, told);
  const before = removed.find(({ id }) => id === done.id);
  if (!before)
    throw new Failure(
      'NO_PREVIOUS_SPEC',
      `${done.name} was removed, and its specification is not stored`,
      'deploy the earlier stack file again',
    );
  const needs = authorizeHostAccess(classifyService(before.spec), plan);
  const after = pulledOf(before.spec);
  const registryAuth = registryAuthFor(deps.registries, plan.clusterId, {
    after,
    before: null,
    given: null,
  });
  const body = {
    kind: 'CreateService' as const,
    ...withoutEnv(asNewService(withPlacement(before.spec))),
    ...(registryAuth !== null && { registryAuth }),
    ...rightsIn(plan),
  };
  await run.step('restore', done.id, async (tell) => {
    const change = { step: `restore:${done.id}`, body, needs };
    const result = await changeThroughManager(deps, run, plan.clusterId, change, tell);
    if (result.outcome === 'UNKNOWN') throw toCommandFailure(result);
  });
};
