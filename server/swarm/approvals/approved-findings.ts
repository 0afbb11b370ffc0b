// Applies approvals to the host access of a spec.
import { sh } from '../../../shared/shell-quote.ts';
import type { AccessFinding } from '../../../shared/spec-policy/finding.ts';
import { type Approval, isApproved } from './approval.ts';
import { findRootReason, type RootContext } from './root-access.ts';

/** Marks the findings whose resources are all approved. Only an approval with grantees gives control of the engine. */
export const markApproved = (
  findings: readonly AccessFinding[],
  approvals: readonly Approval[],
): AccessFinding[] =>
  findings.map((finding) => {
    const { level, resources = [] } = finding;
    const usable = level === 'engine' ? approvals.filter(({ grantees }) => grantees !== null) : approvals;
    const isCovered = resources.length > 0 && resources.every((resource) => isApproved(usable, resource));
    return isCovered ? { ...finding, isApproved: true } : finding;
  });

/** Completes `skep stack approve`, which leaves out what amounts to root unless it is named. */
export const withRootFlags = (
  approveCommand: string,
  findings: readonly AccessFinding[],
  context: Omit<RootContext, 'requested'>,
): string => {
  const requested = findings.flatMap(({ isApproved, isExempt, resources = [] }) =>
    isApproved || isExempt ? [] : resources,
  );
  const flags = requested
    .filter((resource) => findRootReason(resource, { ...context, requested }) !== null)
    .map(({ name }) => sh`--root ${name}`);
  return flags.length > 0
    ? [approveCommand, ...new Set(flags), '--for KEY_OR_USER'].join(' ')
    : approveCommand;
};

/**
 * Returns the flags to add to a command, so that the agent accepts the approved findings. An agent knows only these
 * two levels, so the caller must have authorized all findings of the spec.
 */
export const getApprovedAccess = (findings: readonly AccessFinding[]): ApprovedAccess => {
  const approved = findings.filter(({ isApproved }) => isApproved);
  return {
    ...(approved.length > 0 && { mayPrivileged: true }),
    ...(approved.some(({ level }) => level === 'engine') && { mayControlEngine: true }),
  };
};

export type ApprovedAccess = { mayPrivileged?: true; mayControlEngine?: true };
