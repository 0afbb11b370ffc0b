// Checks what the caller and the host need for running a program in a task.

import type { Place } from '../../../../shared/grants.ts';
import type { ServiceSpec } from '../../../../shared/service-spec.ts';
import { classifyService } from '../../../../shared/spec-policy/classify.ts';
import type { AccessFinding } from '../../../../shared/spec-policy/finding.ts';
import type { Principals } from '../../../access/principals.ts';
import type { Actor } from '../../../audit/actor.ts';
import type { Host } from '../../../hosts/host.ts';
import { type Failure, ignoreFailure } from '../../../platform/failure.ts';
import type { ApprovalStore } from '../../../swarm/approvals/store.ts';
import { type RefusalDeps, toAccessRefusal } from '../../../swarm/clusters/object-rules/access-refusal.ts';
import { type AccessDenial, checkAccess } from '../../../swarm/clusters/object-rules/host-access.ts';
import { getStackName } from '../../../swarm/clusters/object-rules/stack-scope.ts';
import { applyServiceApprovals } from '../../../swarm/services/approved-access.ts';
import type { ReadServices, ServiceRead } from '../../../swarm/services/read.ts';
import type { PlacedTask } from '../logs/find-tasks.ts';

export type ShellTarget = { clusterId: string; task: PlacedTask; host: Host };
export type ShellAccessDeps = RefusalDeps & {
  principals: Principals;
  services: ReadServices;
  approvals: ApprovalStore;
};

export const getShellPlace = ({ clusterId, task }: ShellTarget): Place => ({
  cluster: clusterId,
  stack: task.stack,
});

/** Classifies the settings that the agent checks on the container. */
const classifyContainer = (read: ServiceRead): AccessFinding[] => {
  const { TaskTemplate, Networks }: ServiceSpec = read.stored.spec;
  const { Mounts, CapabilityAdd } = TaskTemplate?.ContainerSpec ?? {};
  return classifyService(
    {
      Networks,
      TaskTemplate: { Networks: TaskTemplate?.Networks, ContainerSpec: { Mounts, CapabilityAdd } },
    },
    { hostNetworks: new Set(read.stored.hostNetworks), includeExempt: true },
  );
};

export const readTaskService = (
  { services }: ShellAccessDeps,
  { clusterId, task }: ShellTarget,
): Promise<ServiceRead | null> => services.one(clusterId, task.serviceId).catch(ignoreFailure);

/** Approvals count only if the task has the spec of its service, because an earlier one may have had more access. */
export const checkShellAccess = (
  { principals, approvals }: ShellAccessDeps,
  actor: Actor,
  target: ShellTarget,
  read: ServiceRead | null,
): { denial: AccessDenial | null; findings: readonly AccessFinding[] } => {
  const { clusterId, task, host } = target;
  const findings = read ? classifyContainer(read) : [];
  const access =
    read?.upToDate.has(task.id) && getStackName(read.service) === task.stack
      ? applyServiceApprovals(
          { approvals, authorize: principals.authorize },
          actor,
          { clusterId, read },
          findings,
        )
      : { findings };
  const { denial } = checkAccess(
    [host],
    (permission) => principals.authorize(actor, permission, getShellPlace(target)),
    {
      subject: `running a program in ${task.service}`,
      needs: ['RunInTask'],
      permissions: ['task:exec'],
      ...access,
    },
  );
  return { denial, findings: access.findings };
};

/**
 * Call this only for a request that is already refused. A task can have an earlier spec than its service, so only the
 * agent decides about host access.
 */
export const explainShellRefusal = async (
  deps: ShellAccessDeps,
  actor: Actor,
  target: ShellTarget,
): Promise<Failure | null> => {
  const { denial } = checkShellAccess(deps, actor, target, await readTaskService(deps, target));
  return denial && toAccessRefusal(deps, actor, getShellPlace(target), [denial]);
};
