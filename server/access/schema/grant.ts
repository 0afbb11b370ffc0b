// The GraphQL types for grants, and the fields of 0.2.0 that describe only one of them.
import type { RoleName } from '../../../shared/grants.ts';
import { builder } from '../../graphql/builder.ts';
import { type Grant, type Grants, includesOwner, listGrantPermissions } from '../grants.ts';
import { RoleEnum } from './enums.ts';

const clustersDescription = 'Cluster ids that it is limited to. Null: all clusters.';
const stacksDescription =
  'Names of stacks, or patterns such as `shop-*`, whose `*` matches no underscore. Null: whole clusters.';

const GrantRef = builder.objectRef<Grant>('Grant').implement({
  description:
    'A role in some clusters and stacks. A single grant must cover permission, cluster and stack together.',
  fields: (t) => ({
    role: t.expose('role', { type: RoleEnum }),
    permissions: t.exposeStringList('permissions', { description: 'Permissions in addition to the role.' }),
    effectivePermissions: t.stringList({
      description: 'All that it allows. A grant for stacks has only the permissions that apply to stacks.',
      resolve: listGrantPermissions,
    }),
    clusters: t.exposeIDList('clusters', { nullable: true, description: clustersDescription }),
    stacks: t.exposeStringList('stacks', { nullable: true, description: stacksDescription }),
    hasLegacyStackLimits: t.boolean({
      description:
        'True for a key for stacks from 0.2.0 or earlier, until `updateApiKey`. It sees only its own operations, and no problems or audit records.',
      resolve: ({ hasLegacyStackLimits }) => hasLegacyStackLimits ?? false,
    }),
  }),
});

export const GrantInput = builder.inputType('GrantInput', {
  description: 'A role in some clusters and stacks.',
  fields: (t) => ({
    role: t.field({ type: RoleEnum, required: true }),
    permissions: t.stringList({ description: 'Permissions in addition to the role.' }),
    clusters: t.idList({ description: 'Null: all clusters.' }),
    stacks: t.stringList({ description: stacksDescription }),
  }),
});

type Holder = { grants: Grants };

const noGrant: Grant = { role: 'viewer', permissions: [], clusters: [], stacks: null };

/** For types without the field `stacks`, where a grant for stacks would look like one for whole clusters. */
export const getReportedClusterGrant = ({ grants }: Holder): Grant =>
  grants.find(({ stacks }) => stacks === null) ?? noGrant;

export const getReportedGrant = ({ grants }: Holder): Grant =>
  grants.find(({ stacks }) => stacks === null) ?? grants[0] ?? noGrant;

/** Clients of earlier releases know three roles, so they see an owner as an admin. */
export const toReportedRole = ({ role }: Grant): RoleName => (role === 'owner' ? 'admin' : role);

const oneGrantNote = 'Describes only one of `grants`.';

export const grantsFieldOptions = {
  type: [GrantRef] as [typeof GrantRef],
  description: 'What it may do, and where.',
  resolve: ({ grants }: Holder): Grants => grants,
};

export const roleDescription = `ADMIN for an owner: see \`isOwner\`. ${oneGrantNote}`;

export const isOwnerFieldOptions = {
  description: 'True if it has the role OWNER.',
  resolve: ({ grants }: Holder): boolean => includesOwner(grants),
};

export const createRoleFieldOptions = (getGrant: (holder: Holder) => Grant) => ({
  type: RoleEnum,
  description: roleDescription,
  resolve: (holder: Holder): RoleName => toReportedRole(getGrant(holder)),
});

export const createClustersFieldOptions = (getGrant: (holder: Holder) => Grant) => ({
  nullable: true as const,
  description: `${clustersDescription} ${oneGrantNote}`,
  resolve: (holder: Holder): Grant['clusters'] => getGrant(holder).clusters,
});

export const stacksFieldOptions = {
  nullable: true as const,
  description: `Names of the stacks that it is limited to. Null: not limited to stacks. ${oneGrantNote}`,
  resolve: (holder: Holder): Grant['stacks'] => getReportedGrant(holder).stacks,
};
