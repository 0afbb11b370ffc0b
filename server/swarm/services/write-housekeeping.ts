// Sends Skep's own writes to a service, which change neither what runs nor where it may run.

import { randomUUID } from 'node:crypto';
import { capabilities } from '../../../protocol/capabilities.ts';
import type { Json } from '../../../shared/json.ts';
import { getNextOwnRestart } from '../../../shared/own-restarts.ts';
import { applySpecChange } from '../../../shared/spec-policy/apply-change.ts';
import type { Run } from '../../operations/action.ts';
import { changeThroughManager } from '../clusters/managers/change-through-manager.ts';
import { authorizeChange, checkManagerAccess } from '../clusters/object-rules/access-refusal.ts';
import { type AccessRequest, markExempt } from '../clusters/object-rules/host-access.ts';
import { getServicePlace } from '../clusters/object-rules/stack-scope.ts';
import { classifyStoredSpec } from './approved-access.ts';
import { markOwnWrite } from './data/pins/outside-spec.ts';
import type { ServicesDeps } from './deps.ts';
import type { ServiceRead } from './read.ts';
import { requeueWaitingTasks } from './requeue-waiting-tasks.ts';
import { saveBeforeWrite } from './save-before-write.ts';

export const housekeepingNeeds = ['UpdateService', capabilities.specEdits];

export const toAccessRequest = ({
  service,
  stored,
}: ServiceRead): Required<Omit<AccessRequest, 'approveCommand'>> => ({
  subject: `changing ${service.name}`,
  needs: housekeepingNeeds,
  permissions: ['service:write'],
  findings: markExempt(classifyStoredSpec(stored, true)),
  exemption: capabilities.hostAccessExemptions,
});

/** The caller was authorized before the change was added, and its removal must not depend on the caller. */
export const writeSpec = async (
  deps: ServicesDeps,
  run: Run,
  clusterId: string,
  read: ServiceRead,
  before: Json,
  change: Json,
  restartsTasks = false,
  request = toAccessRequest(read),
): Promise<void> => {
  const { service } = read;
  // The write overwrites Docker's PreviousSpec, so a rollback needs Skep's own copy.
  await saveBeforeWrite(deps, run, clusterId, read);
  await markOwnWrite(deps, clusterId, service);
  const { findings } = request;
  const { allowances } = checkManagerAccess(deps, clusterId, () => true, request);
  await changeThroughManager(deps, run, clusterId, {
    // A read decides whether a write is needed, so a resumed operation never looks for this command.
    step: `temporary:${service.id}:${randomUUID()}`,
    body: requeueWaitingTasks(deps, run, clusterId, read, {
      kind: 'UpdateService',
      service: service.id,
      before,
      change: restartsTasks ? applySpecChange(change, getNextOwnRestart(read.stored.spec)) : change,
      env: null,
      forceUpdate: false,
      // Without credentials, this forces the write and the service keeps its own.
      renewAuth: true,
      mayPrivileged: findings.length > 0,
      mayControlEngine: findings.some(({ level }) => level === 'engine'),
    }),
    needs: [...housekeepingNeeds, ...allowances],
  });
};

/** @throws Failure FORBIDDEN or NOT_ALLOWED */
export const forceUpdate = async (
  deps: ServicesDeps,
  run: Run,
  clusterId: string,
  read: ServiceRead,
): Promise<void> => {
  authorizeChange(deps, run.operation.actor, getServicePlace(clusterId, read.service), toAccessRequest(read));
  await writeSpec(deps, run, clusterId, read, {}, {}, true);
};
