// Gives a service the saved credentials of its registry. Only the tasks that were moved restart (moved-tasks.ts).

import type { Run } from '../../operations/action.ts';
import type { Target, Warning } from '../../operations/operation.ts';
import { checkGuards } from '../../operations/validation.ts';
import { Failure } from '../../platform/failure.ts';
import { requireCluster } from '../clusters/find.ts';
import { changeThroughManager } from '../clusters/managers/change-through-manager.ts';
import { changeService } from './change.ts';
import { type LocalDataDeps, warnAboutServiceData } from './data/warnings/local-data-warnings.ts';
import { getServiceLock, requireService, type ServicesDeps } from './deps.ts';
import { listMovedTasks } from './moved-tasks.ts';
import type { ServiceRead } from './read.ts';
import { requeueWaitingTasks } from './requeue-waiting-tasks.ts';
import { saveBeforeWrite } from './save-before-write.ts';
import { isUpdateRunning } from './update-status.ts';

export type RenewalDeps = ServicesDeps & LocalDataDeps;

/** How long to wait for another update of the same service. */
const lockTimeoutMs = 60_000;
/** How long the replacements of moved tasks may take, from the start of the operation. */
const deadlineSeconds = 1_800;

/** Returns no warning if the renewal replaces no task. */
export const warnOfRenewal = async (
  deps: RenewalDeps,
  clusterId: string,
  read: ServiceRead,
): Promise<Warning[]> => {
  const { service, stored, tasks } = read;
  const moved = listMovedTasks(tasks, stored.spec);
  if (moved.length === 0) return [];
  const dataWarnings = await warnAboutServiceData(deps, requireCluster(deps.clusters, clusterId), [
    { read, spec: stored.spec, replacesAll: true },
  ]);
  const message = `new credentials restart ${moved.length} of the tasks of ${service.name}, which started with other constraints, such as in a graceful drain`;
  return dataWarnings.length > 0
    ? dataWarnings.map((warning) => ({
        ...warning,
        message: `${message}: ${warning.message}`,
        title: `new credentials restart tasks: ${warning.title ?? warning.message}`,
      }))
    : [{ code: 'CREDENTIALS_RESTART_TASKS', message, target: service.id }];
};

/** @throws Failure BUSY, LOCAL_DATA, or that of the update. */
export const renewCredentials = async (
  deps: RenewalDeps,
  run: Run,
  clusterId: string,
  target: Target,
): Promise<void> => {
  const serviceId = target.id ?? '';
  const release = await run.acquireLocks([getServiceLock(serviceId)], lockTimeoutMs);
  try {
    const read = await requireService(deps, clusterId, serviceId, [target]);
    const { service } = read;
    if (service.updateStatus?.state === 'updating' && isUpdateRunning(read))
      throw new Failure('BUSY', `${service.name} is being updated`, 'save the credentials again afterwards');
    const warnings = await warnOfRenewal(deps, clusterId, read);
    // The guard stops only this service, because the others need their credentials in time.
    const guards = warnings.flatMap(({ code, target: _, ...finding }) =>
      code === 'LOCAL_DATA' ? [{ guard: code, ...finding } as const] : [],
    );
    checkGuards({ guards }, run.operation);
    const step = `renew:${serviceId}`;
    const body = {
      kind: 'UpdateService' as const,
      service: serviceId,
      change: {},
      env: null,
      forceUpdate: false,
      mayPrivileged: false,
      registryAuth: deps.registries.authFor(clusterId, service.image ?? ''),
      renewAuth: true,
    };
    await saveBeforeWrite(deps, run, clusterId, read);
    if (warnings.length === 0)
      await changeThroughManager(deps, run, clusterId, {
        step,
        body: requeueWaitingTasks(deps, run, clusterId, read, body),
      });
    else await changeService(deps, run, target, { clusterId, deadlineSeconds, step, body });
  } finally {
    release();
  }
};
