// The actions that create, update and delete accounts and set their passwords.

import * as z from 'zod';
import { formatGrant, roleNames } from '../../shared/grants.ts';
import { sh } from '../../shared/shell-quote.ts';
import { defineAction, type Run } from '../operations/action.ts';
import { optional } from '../operations/input.ts';
import { defineMutation } from '../operations/mutation.ts';
import { interrupted, invalidInput, nameTaken } from '../platform/failure.ts';
import { referenceSchema } from '../platform/reference-schema.ts';
import { type Account, newAccountId } from './accounts.ts';
import { assertCanGrant, getOwnCluster } from './delegation.ts';
import {
  clustersSchema,
  createMixedGrantsFailure,
  grantsSchema,
  normalizeGrants,
  permissionsSchema,
  readNewGrants,
} from './grant-input.ts';
import { findSimpleGrant, type Grants } from './grants.ts';
import {
  type AccountDeps,
  accountNameSchema,
  assertCanResetCredentials,
  assertCurrentPassword,
  endAccess,
  newPasswordSchema,
  requireManagedAccount,
  requireOwnOrManagedAccount,
  toResolution,
} from './managed-accounts.ts';
import { assertStrongPassword } from './password-strength.ts';

/** @throws Failure INTERRUPTED if the server restarted, because the password was only in memory. */
const hashNewPassword = ({ passwords }: AccountDeps, { secrets }: Run): Promise<string> => {
  if (secrets.password !== undefined) return passwords.hash(secrets.password);
  throw interrupted('the server restarted before it could set the password');
};

export const createAccountMutation = defineMutation(
  'createAccount',
  'key:admin',
  z.object({
    name: accountNameSchema,
    password: newPasswordSchema,
    role: optional(z.enum(roleNames)),
    grants: optional(grantsSchema),
    permissions: optional(permissionsSchema, []),
    clusters: optional(clustersSchema),
  }),
);

export const createAccountAction = (deps: AccountDeps) =>
  defineAction({
    ...createAccountMutation,
    traits: { stackAccess: 'none' },
    writes: null,
    writesServerData: true,
    secrets: ['password'],
    namedTargets: (input) => [{ kind: 'PERSON', name: input.name }],
    resolve: async ({ password, ...input }, { actor }) => {
      assertStrongPassword(password, input.name);
      const plan = { id: newAccountId(), name: input.name, grants: readNewGrants(input) };
      assertCanGrant(deps.principals, actor, plan.grants, 'an account');
      return toResolution(deps, actor, plan, plan);
    },
    validate: async (plan) => {
      if ((deps.accounts.find(plan.name)?.id ?? plan.id) !== plan.id) throw nameTaken(plan.name, 'account');
    },
    execute: (run, plan) =>
      run.forEachTarget(async () => {
        if (deps.accounts.find(plan.id)) return;
        const passwordHash = await hashNewPassword(deps, run);
        const now = deps.clock.now();
        const createdById = run.operation.actor.id;
        await deps.accounts.create(
          { ...plan, createdAt: now, createdById, passwordSetAt: now, disabledAt: null },
          passwordHash,
        );
      }),
  });

export const updateAccountMutation = defineMutation(
  'updateAccount',
  'key:admin',
  z
    .object({
      account: referenceSchema,
      role: z.enum(roleNames).nullish(),
      permissions: permissionsSchema.nullish(),
      clusters: clustersSchema.nullish(),
      allClusters: z.boolean().nullish(),
      grants: optional(grantsSchema),
      disabled: optional(z.boolean()),
    })
    .refine(({ clusters, allClusters }) => !clusters || !allClusters, {
      message: 'cannot be used together with clusters',
      path: ['allClusters'],
    }),
);

/**
 * Returns the account's new grants, or null if the input leaves them.
 * @throws Failure BAD_USER_INPUT
 */
const readChangedGrants = (
  { name: accountName, grants: current }: Account,
  { grants, role, permissions, clusters, allClusters }: z.output<typeof updateAccountMutation.input>,
): Grants | null => {
  if (!(role || permissions || clusters || allClusters)) return grants && normalizeGrants(grants);
  if (grants) throw createMixedGrantsFailure();
  const simple = findSimpleGrant(current);
  if (!simple)
    throw invalidInput(
      'input',
      `${accountName} has several grants or one for stacks, so it is unclear which to change`,
      `replace them: ${sh`skep account update ${accountName}`} ${current.map((grant) => sh`--grant ${formatGrant(grant)}`).join(' ')}`,
    );
  return normalizeGrants([
    {
      role: role ?? simple.role,
      permissions: permissions ?? simple.permissions,
      clusters: clusters ?? (allClusters || role === 'owner' ? null : simple.clusters),
      stacks: null,
    },
  ]);
};

export const updateAccountAction = (deps: AccountDeps) =>
  defineAction({
    ...updateAccountMutation,
    traits: { stackAccess: 'none' },
    writes: null,
    writesServerData: true,
    namedTargets: (input) => [{ kind: 'PERSON', name: input.account }],
    resolve: async (input, { actor }) => {
      const found = requireManagedAccount(deps, input.account, actor);
      const rights = readChangedGrants(found, input);
      if (rights) assertCanGrant(deps.principals, actor, rights, 'an account');
      return toResolution(deps, actor, found, { id: found.id, rights, disabled: input.disabled });
    },
    validate: async ({ id }, { actor }) => void requireManagedAccount(deps, id, actor),
    execute: (run, { id, rights, disabled }) =>
      run.forEachTarget(async () => {
        // A plan of 0.2.0 has one grant, without stacks.
        const grants = rights && [rights].flat().map((grant) => ({ ...grant, stacks: grant.stacks ?? null }));
        const disabledAt = disabled ? (deps.accounts.find(id)?.disabledAt ?? deps.clock.now()) : null;
        await deps.accounts.change(id, {
          ...(grants && { grants }),
          ...(disabled === null ? {} : { disabledAt }),
        });
        // Open sessions were created with the old permissions.
        if (grants || disabled) await endAccess(deps, id);
      }),
  });

export const deleteAccountMutation = defineMutation(
  'deleteAccount',
  'key:admin',
  z.object({ account: referenceSchema }),
);

export const deleteAccountAction = (deps: AccountDeps) =>
  defineAction({
    ...deleteAccountMutation,
    traits: { stackAccess: 'none' },
    writes: null,
    writesServerData: true,
    namedTargets: (input) => [{ kind: 'PERSON', name: input.account }],
    resolve: async ({ account: ref }, { actor }) => {
      const found = requireManagedAccount(deps, ref, actor);
      return toResolution(deps, actor, found, { id: found.id });
    },
    validate: async ({ id }, { actor }) => void requireManagedAccount(deps, id, actor),
    execute: (run, { id }) =>
      run.forEachTarget(async () => {
        await deps.accounts.delete(id);
        await endAccess(deps, id);
      }),
  });

export const setPasswordMutation = defineMutation(
  'setPassword',
  'session:create',
  z.object({
    account: referenceSchema.nullish(),
    password: newPasswordSchema,
    currentPassword: z.string().max(200).nullish(),
  }),
);

/**
 * Users set their own password with the current one. Setting another's requires key:admin and at least that
 * account's permissions.
 */
export const setPasswordAction = (deps: AccountDeps) =>
  defineAction({
    ...setPasswordMutation,
    traits: { stackAccess: 'self' },
    writes: null,
    writesServerData: true,
    secrets: ['password', 'currentPassword'],
    namedTargets: (input) => (input.account ? [{ kind: 'PERSON', name: input.account }] : []),
    resolve: async ({ account: ref, password, currentPassword }, { actor, sourceAddress }) => {
      const target = requireOwnOrManagedAccount(deps, ref, actor, 'setting the password of others');
      if (target.id === actor.id)
        await assertCurrentPassword(deps, target, currentPassword, { actor, sourceAddress });
      assertStrongPassword(password, target.name);
      const resolution = toResolution(deps, actor, target, { id: target.id, setBefore: '' });
      return { ...resolution, clusterId: getOwnCluster(deps.principals, actor) };
    },
    validate: async (plan, { actor }) => {
      if (plan.id !== actor.id)
        assertCanResetCredentials(deps, plan.id, actor, 'an account whose password you set');
      plan.setBefore = deps.accounts.find(plan.id)?.passwordSetAt.toISOString() ?? '';
    },
    execute: (run, { id, setBefore }) =>
      run.forEachTarget(async () => {
        // An earlier process may have set the password without ending the sessions.
        const isSet = run.resumed && deps.accounts.find(id)?.passwordSetAt.toISOString() !== setBefore;
        if (!isSet) await deps.accounts.setPassword(id, await hashNewPassword(deps, run));
        await endAccess(deps, id);
      }),
  });
