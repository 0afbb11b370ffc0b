// A model of what a list of grants allows. It shares no code with the server, so that both must be wrong to agree.
import { rolePermissions } from '../matrix.ts';

export type Grant = {
  role: keyof typeof rolePermissions;
  permissions: readonly string[];
  clusters: readonly string[] | null;
  stacks: readonly string[] | null;
};

/** Null means that the object belongs to no cluster, or to no stack. */
export type Place = { cluster: string | null; stack: string | null };

export const stackPermissions: readonly string[] = [
  'cluster:read',
  'operation:read',
  'operation:cancel',
  'operation:undo',
  'service:write',
  'network:write',
  'config:write',
  'config:reveal',
  'secret:write',
  'log:read',
  'service:privileged',
  'service:engine',
  'task:exec',
  'audit:read',
  'problem:silence',
  'session:create',
];

export const createGrant = (role: Grant['role'], limits: Partial<Grant> = {}): Grant => ({
  role,
  permissions: [],
  clusters: null,
  stacks: null,
  ...limits,
});

export const listPermissions = ({ role, permissions, stacks }: Grant): string[] =>
  [...new Set([...rolePermissions[role], ...permissions])].filter(
    (permission) => stacks === null || stackPermissions.includes(permission),
  );

const matches = (pattern: string, stack: string): boolean =>
  new RegExp(`^${pattern.replace(/\*$/, '[^_]*')}$`).test(stack);

const coversCluster = ({ clusters }: Grant, cluster: string | null): boolean =>
  clusters === null || clusters.some((id) => id === cluster);

export const allows = (grants: readonly Grant[], permission: string, { cluster, stack }: Place): boolean =>
  grants.some(
    (grant) =>
      listPermissions(grant).includes(permission) &&
      coversCluster(grant, cluster) &&
      (grant.stacks === null || (stack !== null && grant.stacks.some((pattern) => matches(pattern, stack)))),
  );

export const allowsAnywhere = (grants: readonly Grant[], permission: string): boolean =>
  grants.some((grant) => listPermissions(grant).includes(permission));

export const seesCluster = (grants: readonly Grant[], cluster: string | null): boolean =>
  grants.some((grant) => coversCluster(grant, cluster));

export const hasOnlyStacks = (grants: readonly Grant[]): boolean =>
  grants.every(({ stacks }) => stacks !== null);

/** A pattern is represented by a name that only it, or a wider pattern, matches. */
const listPlaces = ({ clusters, stacks }: Grant): Place[] =>
  (clusters ?? [null]).flatMap((cluster) =>
    (stacks ?? [null]).map((pattern) => ({ cluster, stack: pattern?.replace('*', '0unused') ?? null })),
  );

export const canManage = (giver: readonly Grant[], grants: readonly Grant[]): boolean =>
  grants.flatMap(listPlaces).every(({ cluster }) => allows(giver, 'key:admin', { cluster, stack: null }));

export const canGrant = (giver: readonly Grant[], grants: readonly Grant[]): boolean =>
  canManage(giver, grants) &&
  grants.every((grant) =>
    listPlaces(grant).every((place) =>
      listPermissions(grant).every((permission) => allows(giver, permission, place)),
    ),
  );
