// Explains everything that the caller and the host lack for running a program in a task.

import type { Place } from '../../../shared/grants.ts';
import type { ServiceSpec } from '../../../shared/service-spec.ts';
import { classifyService } from '../../../shared/spec-policy/classify.ts';
import type { Finding } from '../../../shared/spec-policy/finding.ts';
import type { Principals } from '../../access/principals.ts';
import type { Actor } from '../../audit/actor.ts';
import type { Host } from '../../hosts/host.ts';
import { type Failure, ignoreFailure } from '../../platform/failure.ts';
import { type RefusalDeps, toAccessRefusal } from '../../swarm/clusters/object-rules/access-refusal.ts';
import { checkAccess } from '../../swarm/clusters/object-rules/host-access.ts';
import type { ReadServices } from '../../swarm/services/read.ts';
import type { PlacedTask } from '../logs/find-tasks.ts';

export type ShellTarget = { clusterId: string; task: PlacedTask; host: Host };
export type ShellAccessDeps = RefusalDeps & { principals: Principals; services: ReadServices };

export const getShellPlace = ({ clusterId, task }: ShellTarget): Place => ({
  cluster: clusterId,
  stack: task.stack,
});

/** Classifies the settings that the agent checks on the container. */
const readFindings = async (services: ReadServices, { clusterId, task }: ShellTarget): Promise<Finding[]> => {
  const read = await services.one(clusterId, task.serviceId).catch(ignoreFailure);
  if (!read) return [];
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

/**
 * Call this only for a request that is already refused. A task can have an earlier spec than its service, so only the
 * agent decides about host access.
 */
export const explainShellRefusal = async (
  deps: ShellAccessDeps,
  actor: Actor,
  target: ShellTarget,
): Promise<Failure | null> => {
  const { denial } = checkAccess(
    [target.host],
    (permission) => deps.principals.authorize(actor, permission, getShellPlace(target)),
    {
      subject: `running a program in ${target.task.service}`,
      needs: ['RunInTask'],
      permissions: ['task:exec'],
      findings: await readFindings(deps.services, target),
    },
  );
  return denial && toAccessRefusal(deps, actor, getShellPlace(target), [denial]);
};
