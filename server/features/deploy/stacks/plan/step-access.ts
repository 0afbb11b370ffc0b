// Checks what the steps of a stack need of the caller and of the managers' agents, before anything is changed.

import type { CommandName } from '../../../../../protocol/commands.ts';
import type { ClusterPlace } from '../../../../../shared/grants.ts';
import type { Stack } from '../../../../../stack-file/stack.ts';
import type { Actor } from '../../../../audit/actor.ts';
import type { Failure } from '../../../../platform/failure.ts';
import { requireCluster } from '../../../../swarm/clusters/find.ts';
import { findSuitableManagers } from '../../../../swarm/clusters/managers/suitable-managers.ts';
import {
  checkManagerAccess,
  toAccessRefusal,
} from '../../../../swarm/clusters/object-rules/access-refusal.ts';
import {
  type AccessDenial,
  type AccessResult,
  requiredAllowances,
} from '../../../../swarm/clusters/object-rules/host-access.ts';
import { indexByName } from '../by-name.ts';
import type { StackState } from '../stack-state.ts';
import { createClassifier, type StacksDeps, writePermissions } from './checks.ts';
import { isWriting, type StackStep, type StackStepKind, withLocation } from './step.ts';

const commandsByKind: Record<StackStepKind, Partial<Record<StackStep['does'], CommandName>>> = {
  NETWORK: { CREATE: 'CreateNetwork' },
  SECRET: { CREATE: 'CreateSecret', UPDATE: 'UpdateSecret' },
  CONFIG: { CREATE: 'CreateConfig', UPDATE: 'UpdateConfig' },
  // An unchanged service is written to renew its credentials.
  SERVICE: {
    CREATE: 'CreateService',
    UPDATE: 'ReplaceService',
    KEEP: 'ReplaceService',
    REMOVE: 'RemoveService',
  },
};

export const checkStepAccess = (
  deps: StacksDeps,
  clusterId: string,
  hasPermission: (permission: string) => boolean,
  { kind, name, does, findings = [], approveCommand }: StackStep,
): AccessResult => {
  const command = commandsByKind[kind][does];
  return checkManagerAccess(deps, clusterId, hasPermission, {
    subject: `${kind.toLowerCase()} ${name}`,
    needs: command ? [command] : [],
    permissions: [writePermissions[kind]],
    findings,
    approveCommand,
  });
};

/**
 * Without a comparison of secrets and configs, the steps are unknown. This checks what a change of any service of
 * the stack needs, so that one refusal names everything.
 * @throws Failure NOT_ALLOWED
 */
export const assertAgentsAllowStack = (
  deps: StacksDeps,
  clusterId: string,
  stack: Stack,
  current: StackState,
): void => {
  const findings = stack.services
    .flatMap(createClassifier(stack, current))
    .filter(({ isExempt, level }) => !isExempt && level !== 'invalid');
  const networks = indexByName(current.networks);
  findSuitableManagers(deps.managers, requireCluster(deps.clusters, clusterId), [
    ...(stack.secrets.length > 0 ? ['CompareSecret'] : []),
    ...(stack.configs.length > 0 ? ['CompareConfig'] : []),
    ...(stack.networks.some(({ name }) => !networks.has(name)) ? ['CreateNetwork'] : []),
    'ReplaceService',
    ...requiredAllowances(findings),
  ]);
};

export type StepDenial = AccessDenial & { step: StackStep };

export const listStepDenials = (
  deps: StacksDeps,
  actor: Actor,
  place: ClusterPlace,
  steps: readonly StackStep[],
): StepDenial[] => {
  const hasPermission = (permission: string): boolean => deps.authorize(actor, permission, place);
  return steps.filter(isWriting).flatMap((step) => {
    const { denial } = checkStepAccess(deps, place.cluster, hasPermission, step);
    return denial ? [{ ...denial, step }] : [];
  });
};

/** Returns one refusal for all steps, or null if nothing is missing. */
export const findAccessRefusal = (
  deps: StacksDeps,
  actor: Actor,
  place: ClusterPlace,
  steps: readonly StackStep[],
): Failure | null => {
  const denials = listStepDenials(deps, actor, place, steps).map((denial) => ({
    ...denial,
    message: withLocation(denial.step.place, denial.message),
  }));
  return denials.length > 0 ? toAccessRefusal(deps, actor, place, denials) : null;
};
