import { differsOnlyInPlacement, hasPlacement } from '../../../../shared/spec-policy/placement.ts';
import type { Actor } from '../../../audit/actor.ts';
import { Failure } from '../../../platform/failure.ts';
import { type ApprovedAccess, getApprovedAccess } from '../../approvals/approved-findings.ts';
import { authorizeChange } from '../../clusters/object-rules/access-refusal.ts';
import { getServicePlace } from '../../clusters/object-rules/stack-scope.ts';
import { applyServiceApprovals, classifyStoredSpec } from '../approved-access.ts';
import type { ServicesDeps } from '../deps.ts';
import type { ServiceRead } from '../read.ts';

/**
 * @returns the entries that the agent must allow in addition to the command, and what approvals add to the caller's permissions.
 * @throws Failure FORBIDDEN, NOT_ALLOWED
 */
export const authorizeRollback = (
  deps: ServicesDeps,
  actor: Actor,
  clusterId: string,
  read: ServiceRead,
): ApprovedAccess & { allowances: string[] } => {
  const { service, stored } = read;
  const { spec, previous, hostNetworks, isFromOlderAgent } = stored;
  if (previous === null) return { allowances: [] };
  const findings = classifyStoredSpec({ spec: previous, hostNetworks }, true);
  const access = applyServiceApprovals(deps, actor, { clusterId, read, spec: previous }, findings);
  const allowances = authorizeChange(deps, actor, getServicePlace(clusterId, service), {
    subject: service.name,
    needs: ['RollBackService'],
    ...access,
  });
  if (
    isFromOlderAgent &&
    !hasPlacement(previous) &&
    hasPlacement(spec) &&
    differsOnlyInPlacement(previous, spec)
  )
    throw new Failure(
      'NOT_ALLOWED',
      `the previous spec of ${service.name} has no Placement, and Docker's rollback to it can crash the managers`,
      'update the agents, which then roll back another way: skep host update',
    );
  return { allowances, ...getApprovedAccess(access.findings) };
};
