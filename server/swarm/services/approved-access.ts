// Approvals outside of a stack's deployment. They cover only what a service of the stack has now, so that creating or
// relabelling a service gains nothing.
import type { Json } from '../../../shared/json.ts';
import { sh } from '../../../shared/shell-quote.ts';
import { classifyService, listSpecNetworks } from '../../../shared/spec-policy/classify.ts';
import type { AccessFinding } from '../../../shared/spec-policy/finding.ts';
import type { Actor } from '../../audit/actor.ts';
import type { Authorize } from '../../operations/action.ts';
import { coversResource, type Resource } from '../approvals/approval.ts';
import { markApproved, withRootFlags } from '../approvals/approved-findings.ts';
import type { ApprovalStore } from '../approvals/store.ts';
import type { AccessRequest } from '../clusters/object-rules/host-access.ts';
import { getStackName } from '../clusters/object-rules/stack-scope.ts';
import { readServiceOptions } from './options.ts';
import type { StoredSpec } from './privileged.ts';
import type { ServiceRead } from './read.ts';

export type ApprovedAccessDeps = { approvals: ApprovalStore; authorize: Authorize };

export const classifyStoredSpec = (
  { spec, hostNetworks }: StoredSpec,
  includeExempt: boolean,
): AccessFinding[] => classifyService(spec, { hostNetworks: new Set(hostNetworks), includeExempt });

/**
 * Returns the stack whose approvals count for a write, or null. A label can be changed, but not the name that a
 * deployment gave the service. A new network could be the host network by an id that only the agent recognizes.
 */
const findApprovingStack = ({ service, stored }: ServiceRead, spec: Json): string | null => {
  const stack = getStackName(service);
  if (stack === null || !service.name.startsWith(`${stack}_`)) return null;
  const networks = listSpecNetworks(stored.spec);
  const keepsStack = getStackName(readServiceOptions(spec, 'labels')) === stack;
  return keepsStack && listSpecNetworks(spec).every((target) => networks.includes(target)) ? stack : null;
};

/**
 * Marks the approved findings of a write to an existing service, and names the command that would approve the others.
 * @param spec the spec after the write.
 */
export const applyServiceApprovals = (
  { approvals, authorize }: ApprovedAccessDeps,
  actor: Actor,
  { clusterId, read, spec = read.stored.spec }: { clusterId: string; read: ServiceRead; spec?: Json },
  findings: readonly AccessFinding[],
): Pick<AccessRequest, 'approveCommand'> & { findings: readonly AccessFinding[] } => {
  const stack = findings.length > 0 ? findApprovingStack(read, spec) : null;
  if (stack === null || !authorize(actor, 'service:write', { cluster: clusterId, stack }))
    return { findings };
  const current = classifyStoredSpec(read.stored, true).flatMap(({ resources = [] }) => resources);
  const isCurrent = (resource: Resource): boolean => current.some((other) => coversResource(other, resource));
  const isInStoredSpec = ({ resources = [] }: AccessFinding): boolean => resources.every(isCurrent);
  const usable = approvals.listUsable(actor, clusterId, stack);
  const marked = findings.flatMap((finding) =>
    isInStoredSpec(finding) ? markApproved([finding], usable) : finding,
  );
  return {
    findings: marked,
    ...(findings.every((finding) => finding.isExempt || isInStoredSpec(finding)) && {
      approveCommand: withRootFlags(sh`skep stack approve ${stack}`, marked, {
        stack,
        approvals: approvals.list(clusterId),
      }),
    }),
  };
};
