// Applies approvals to the host access of a spec.
import type { Finding } from '../../../shared/spec-policy/finding.ts';
import { type Approval, isApproved } from './approval.ts';

/** Marks the findings whose resources are all approved. Only an approval with grantees gives control of the engine. */
export const markApproved = (findings: readonly Finding[], approvals: readonly Approval[]): Finding[] =>
  findings.map((finding) => {
    const { level, resources = [] } = finding;
    const usable = level === 'engine' ? approvals.filter(({ grantees }) => grantees !== null) : approvals;
    const isCovered = resources.length > 0 && resources.every((resource) => isApproved(usable, resource));
    return isCovered ? { ...finding, isApproved: true } : finding;
  });

/**
 * Returns the flags to add to a command, so that the agent accepts the approved findings. An agent knows only these
 * two levels, so the caller must have authorized all findings of the spec.
 */
export const getApprovedAccess = (findings: readonly Finding[]): ApprovedAccess => {
  const approved = findings.filter(({ isApproved }) => isApproved);
  return {
    ...(approved.length > 0 && { mayPrivileged: true }),
    ...(approved.some(({ level }) => level === 'engine') && { mayControlEngine: true }),
  };
};

export type ApprovedAccess = { mayPrivileged?: true; mayControlEngine?: true };
