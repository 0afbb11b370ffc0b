// What the actions that approve and revoke share.
import { type Approval, describeResource } from '../../../../swarm/approvals/approval.ts';

/** The lock covers the cluster, because one stack's paths decide whether those of another amount to root. */
export const getApprovalsLock = (clusterId: string): string => `approvals:${clusterId}`;

/** Describes an approval for the audit log. */
export const describeApproval = (approval: Approval): string =>
  approval.grantees === null
    ? describeResource(approval)
    : `${describeResource(approval)} for ${approval.grantees.map(({ name }) => name).join(', ')}`;
