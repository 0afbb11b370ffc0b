// The act of a rotation: the new version is made, the services are moved over one after the other, the old one goes last.

import type { Run } from '../../operations/action.ts';
import type { Target } from '../../operations/operation.ts';
import { skipPendingTargets } from '../../operations/skip-rest.ts';
import { computeDeadline } from '../../operations/wait.ts';
import { Failure, ignoreFailure } from '../../platform/failure.ts';
import type { ObjectDeps } from '../clusters/managers/query-manager.ts';
import { listServiceNames } from '../clusters/object-rules/visible-names.ts';
import { createSecretOrConfig } from '../secrets/make.ts';
import { dropKept } from '../secrets/remove.ts';
import { type KeptKind, readKept, usersOf } from '../secrets/secret-or-config.ts';
import { changeService } from './change.ts';
import { filesWith, uses } from './new-version.ts';
import { changeOf } from './options.ts';
import { presentService, type ServicesDeps } from './parts.ts';
import { type HostAccessGrants, pickHostAccessGrants } from './privileged.ts';
import { createProgressAggregator } from './sum.ts';

/** Never the value. The targets of the operation: the new version, the services, and the old one if it is to go. */
export type RotationPlan = {
  clusterId: string;
  old: { id: string; name: string };
  /** Of the new version. */
  name: string;
  labels: { key: string; value: string }[];
  services: { id: string; name: string }[];
  removeOld: boolean;
  /** Ids of the services that are privileged, as judged. */
  privileged: string[];
  /** What the agent must allow for those. Absent in plans of earlier versions. */
  allowances?: string[];
  /** Of the whole operation. */
  deadlineSeconds: number;
} & HostAccessGrants;

const partOf = { SECRET: 'secrets', CONFIG: 'configs' } as const;

/** Which services use which, for whoever has to decide how to go on; empty: it could not be read. */
const whoUsesWhich = async (
  deps: ObjectDeps,
  kind: KeptKind,
  { clusterId, old, name }: RotationPlan,
  { operation }: Run,
): Promise<string> => {
  const read = await readKept(deps, kind, clusterId).catch(ignoreFailure);
  if (!read) return '';
  const made = read.kept.find((each) => each.name === name);
  const told = [old, ...(made ? [made] : [])].map((each) => {
    const users = usersOf(read.services, each.id);
    return `${each.name} is used by ${users.length > 0 ? listServiceNames(deps, operation, users) : 'none'}`;
  });
  return `; ${told.join(', ')}`;
};

export const moveOver = async (
  deps: ServicesDeps,
  kind: KeptKind,
  run: Run,
  plan: RotationPlan,
): Promise<void> => {
  const { clusterId, old, deadlineSeconds } = plan;
  const { targets } = run.operation;
  const made = targets[0] as Target;
  const progress = createProgressAggregator((done, total) => run.progress({ done, total, unit: 'tasks' }));

  const move = async (target: Target): Promise<void> => {
    const serviceId = target.id ?? '';
    const newId = made.id ?? '';
    const { service } = await presentService(deps, clusterId, serviceId, [target]);
    if (!uses(service, kind, old.id) && !uses(service, kind, newId)) {
      run.skip('update', serviceId, `it no longer uses ${old.name}`);
      return;
    }
    const isBegun = run.operation.steps.some(({ name, target: id }) => name === 'update' && id === serviceId);
    if (!isBegun && computeDeadline(run.clock, run.operation.startedAt, deadlineSeconds) <= deps.clock.now())
      throw new Failure('NOT_BEGUN', 'the deadline has passed', 'use a longer deadlineSeconds');
    await changeService(
      deps,
      run,
      target,
      {
        clusterId,
        deadlineSeconds,
        step: `rotate:${serviceId}`,
        body: {
          kind: 'UpdateService',
          service: serviceId,
          change: changeOf({ [partOf[kind]]: filesWith(service, kind, old.id, newId) }),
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
    const users = usersOf((await readKept(deps, kind, clusterId)).services, old.id);
    if (users.length > 0)
      throw new Failure(
        'IN_USE',
        `${old.name} was not removed, because it is in use by ${listServiceNames(deps, run.operation, users)}`,
        'update these services, then remove it',
      );
    await dropKept(deps, kind, run, clusterId, old.id);
  };

  /** Says beside what went wrong who uses which. */
  const told = async (work: Promise<void>): Promise<void> => {
    try {
      await work;
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      throw new Failure(
        error.code,
        `${error.message}${await whoUsesWhich(deps, kind, plan, run)}`,
        error.hint,
      );
    }
  };

  await run.runTarget(made, (target) =>
    createSecretOrConfig(deps, kind, run, target, {
      cluster: clusterId,
      name: plan.name,
      labels: plan.labels,
    }),
  );
  // Nothing was begun but this: its failure is that of all.
  if (made.state === 'FAILED')
    for (const target of targets) Object.assign(target, { state: 'FAILED', failure: made.failure });
  for (const target of targets.slice(1)) {
    const hasFailed = targets.some(({ state }) => state === 'FAILED' || state === 'UNKNOWN');
    if (hasFailed || (run.cancel.aborted && target.state === 'PENDING')) break;
    await run.runTarget(target, (one) => (one.kind === 'SERVICE' ? told(move(one)) : removeOld()));
  }
  skipPendingTargets(run, ({ kind: of, id }) => {
    if (of === 'SERVICE') return `it still uses ${old.name}`;
    return id === old.id ? 'it is kept' : 'it was not made';
  });
};
