// Checks what the steps of a stack need of the caller and of the managers' agents, before anything is changed.

import type { CommandName } from '../../../../protocol/commands.ts';
import type { Actor } from '../../../audit/actor.ts';
import type { Failure } from '../../../platform/failure.ts';
import { checkManagerAccess, toAccessRefusal } from '../../../swarm/clusters/object-rules/access-refusal.ts';
import type { AccessDenial, AccessResult } from '../../../swarm/clusters/object-rules/host-access.ts';
import { type StacksDeps, writePermissions } from './checks.ts';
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
  { kind, name, does, findings = [] }: StackStep,
): AccessResult => {
  const command = commandsByKind[kind][does];
  return checkManagerAccess(deps, clusterId, hasPermission, {
    subject: `${kind.toLowerCase()} ${name}`,
    needs: command ? [command] : [],
    permissions: [writePermissions[kind]],
    findings,
  });
};

export type StepDenial = AccessDenial & { step: StackStep };

export const listStepDenials = (
  deps: StacksDeps,
  actor: Actor,
  clusterId: string,
  steps: readonly StackStep[],
): StepDenial[] => {
  const hasPermission = (permission: string): boolean => deps.authorize(actor, permission, clusterId);
  return steps.filter(isWriting).flatMap((step) => {
    const { denial } = checkStepAccess(deps, clusterId, hasPermission, step);
    return denial ? [{ ...denial, step }] : [];
  });
};

/** Returns one refusal for all steps, or null if nothing is missing. */
export const findAccessRefusal = (
  deps: StacksDeps,
  actor: Actor,
  clusterId: string,
  steps: readonly StackStep[],
): Failure | null => {
  const denials = listStepDenials(deps, actor, clusterId, steps).map((denial) => ({
    ...denial,
    message: withLocation(denial.step.place, denial.message),
  }));
  return denials.length > 0 ? toAccessRefusal(deps, actor, denials) : null;
};
