// Keeps Swarm from reverting the update of a periodic service after a short run. See shared/deferred-rollback.ts.
import { isDeepStrictEqual } from 'node:util';
import { addDeferredRollback } from '../../../shared/deferred-rollback.ts';
import type { Json } from '../../../shared/json.ts';
import type { ServiceSpec } from '../../../shared/service-spec.ts';
import { applySpecChange } from '../../../shared/spec-policy/apply-change.ts';
import { catchFailure } from '../../platform/failure.ts';
import { requireCluster } from '../clusters/find.ts';
import { findSuitableManagers } from '../clusters/managers/suitable-managers.ts';
import { checkManagerAccess } from '../clusters/object-rules/access-refusal.ts';
import type { ServicesDeps } from './deps.ts';
import { getSpecKind } from './kinds/service-kind.ts';
import { predictSpec, type ServiceWrite } from './moved-tasks.ts';
import type { ServiceRead } from './read.ts';
import { housekeepingNeeds, toAccessRequest } from './write-housekeeping.ts';

export const pickDeferredFields = ({ Labels = {}, UpdateConfig }: ServiceSpec): Json => ({
  Labels,
  ...(UpdateConfig?.FailureAction && { UpdateConfig: { FailureAction: UpdateConfig.FailureAction } }),
});

const replacesTasks = (current: ServiceSpec, next: ServiceSpec, body: ServiceWrite): boolean =>
  body.kind === 'ReplaceService' ||
  Boolean(body.forceUpdate || body.env || body.setEnv || body.removeEnv) ||
  !isDeepStrictEqual(next.TaskTemplate, current.TaskTemplate);

/** The second write replaces Docker's previous spec, so a later rollback depends on stored versions. */
const canRestoreFailureAction = (deps: ServicesDeps, clusterId: string, read: ServiceRead): boolean => {
  try {
    const { denial, allowances } = checkManagerAccess(deps, clusterId, () => true, toAccessRequest(read));
    const needs = [...housekeepingNeeds, 'RollBackService', ...allowances];
    findSuitableManagers(deps.managers, requireCluster(deps.clusters, clusterId), needs);
    return deps.versions.isEnabled && !denial;
  } catch (error) {
    catchFailure(error);
    return false;
  }
};

/** Call this only for a write whose tasks are then awaited with `withDeferredRollback`. */
export const deferRollback = (
  deps: ServicesDeps,
  clusterId: string,
  read: ServiceRead,
  body: ServiceWrite,
  resumesUpdate = false,
): ServiceWrite => {
  const current: ServiceSpec = read.stored.spec;
  const next = predictSpec(current, body);
  const isNeeded =
    next.UpdateConfig?.FailureAction === 'rollback' &&
    getSpecKind(next, read.tasks).kind === 'periodic' &&
    (resumesUpdate || replacesTasks(current, next, body));
  if (!isNeeded || !canRestoreFailureAction(deps, clusterId, read)) return body;
  if (body.kind === 'ReplaceService') return { ...body, spec: addDeferredRollback(body.spec) };
  return {
    ...body,
    change: applySpecChange(body.change, pickDeferredFields(addDeferredRollback(next))),
    ...(body.before && { before: applySpecChange(body.before, pickDeferredFields(current)) }),
  };
};
