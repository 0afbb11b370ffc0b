// Predicts from cached state which permission a change of a service's tasks needs because of its host access.
import type { Json } from '../../../shared/json.ts';
import type { Permission } from '../../../shared/permissions.ts';
import { classifyService, hostNetworkDescription } from '../../../shared/spec-policy/classify.ts';
import { markApproved } from '../approvals/approved-findings.ts';
import type { ApprovalStore } from '../approvals/store.ts';
import { getStackName } from '../clusters/object-rules/stack-scope.ts';
import type { SwarmState } from './state.ts';

export type HostAccessSources = {
  state: Pick<SwarmState, 'service' | 'tasks'>;
  approvals: Pick<ApprovalStore, 'list'>;
};

/**
 * Returns null if the service has no host access, or all of it is approved. Approvals for single keys or users do not
 * count, because subscribers with the same grants share a result.
 */
export const findHostAccessPermission = (
  { state, approvals }: HostAccessSources,
  clusterId: string | null,
  name: string,
): Permission | null => {
  const service = state.service(clusterId ?? '', name);
  if (!service || service.privileged.length === 0) return null;
  // The cache has no specs of services, but each task has the mounts.
  const [newest] = state
    .tasks(service.clusterId, service.id)
    .toSorted((a, b) => b.createdAt.localeCompare(a.createdAt));
  const TaskTemplate: Json = {
    ...newest?.spec,
    ContainerSpec: { ...Object(newest?.spec.ContainerSpec), CapabilityAdd: service.capabilitiesAdd },
    Networks: service.privileged.includes(hostNetworkDescription) ? [{ Target: 'host' }] : [],
  };
  const stack = getStackName(service);
  const usable =
    stack !== null && service.name.startsWith(`${stack}_`) ? approvals.list(service.clusterId, stack) : [];
  const findings = markApproved(
    classifyService({ TaskTemplate }),
    usable.filter(({ grantees }) => grantees === null),
  );
  const isApproved = (text: string): boolean =>
    findings.some((finding) => finding.description === text && finding.isApproved);
  if (service.privileged.every(isApproved)) return null;
  return findings.some(({ level }) => level === 'engine') ? 'service:engine' : 'service:privileged';
};
