// The types of an approval, and the rules for what it covers.
import { canonicalizePath } from '../../../shared/spec-policy/host-paths.ts';
import type { Actor } from '../../audit/actor.ts';

const hostKinds = ['HOST_PATH', 'CAPABILITY', 'HOST_NETWORK'] as const;
export const approvalKinds = [...hostKinds, 'NETWORK', 'SECRET', 'CONFIG', 'VOLUME'] as const;
export type ApprovalKind = (typeof approvalKinds)[number];

/** Something outside a stack that its services use. Only a host path can be read-only. */
export type Resource = {
  kind: ApprovalKind;
  name: string;
  readOnly: boolean;
  /** The id of a network, secret or config. */
  objectId?: string | null;
  /** The stack that a network, secret or config belongs to by its label, or a volume by its prefix. */
  ownerStack?: string | null;
};

export type Approval = Required<Resource> & {
  id: string;
  clusterId: string;
  stack: string;
  /** Who may use an approval that amounts to root. Null means anyone who can deploy the stack. */
  grantees: readonly Actor[] | null;
  approvedBy: string;
  approvedAt: Date;
};

export const isHostKind = (kind: string): boolean => hostKinds.some((other) => other === kind);

/** Docker accepts a capability in any letter case, with or without its prefix. */
export const getCanonicalName = ({ kind, name }: Pick<Resource, 'kind' | 'name'>): string => {
  if (kind === 'HOST_PATH') return canonicalizePath(name);
  return kind === 'CAPABILITY' ? name.trim().toUpperCase().replace(/^CAP_/, '') : name;
};

/** A stack has at most one approval for each key. */
export const getResourceKey = (resource: Resource): string =>
  `${resource.kind} ${resource.readOnly} ${getCanonicalName(resource)}`;

/** An approval passes to a later object of the same name only if the same stack created both. */
const isSameObject = (
  approved: Resource,
  { kind, objectId = null, ownerStack = null }: Resource,
): boolean => {
  // A volume has no id, and outlives its stack.
  if (kind === 'VOLUME') return ownerStack === null || ownerStack === approved.ownerStack;
  return (
    objectId === (approved.objectId ?? null) || (ownerStack !== null && ownerStack === approved.ownerStack)
  );
};

export const coversResource = (approval: Resource, resource: Resource): boolean =>
  approval.kind === resource.kind &&
  getCanonicalName(approval) === getCanonicalName(resource) &&
  (resource.readOnly || !approval.readOnly) &&
  isSameObject(approval, resource);

export const isApproved = (approvals: readonly Approval[], resource: Resource): boolean =>
  approvals.some((approval) => coversResource(approval, resource));

export const mayUseApproval = (actor: Actor, { grantees }: Approval): boolean =>
  grantees === null || grantees.some(({ kind, id }) => kind === actor.kind && id === actor.id);

export const describeResource = (resource: Resource): string => {
  const { kind, name, readOnly } = resource;
  if (kind === 'HOST_PATH') return `host path ${name} (${readOnly ? 'read-only' : 'writable'})`;
  if (kind === 'HOST_NETWORK') return 'host network';
  return `${kind.toLowerCase()} ${getCanonicalName(resource)}`;
};
