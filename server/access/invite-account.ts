// The action that issues an invitation: for a new account, which it creates without a password, or for an existing one.
import * as z from 'zod';
import { roleNames } from '../../shared/grants.ts';
import { sh } from '../../shared/shell-quote.ts';
import { defineAction } from '../operations/action.ts';
import { assertCallerPresent, runSingleTarget } from '../operations/action-result.ts';
import { optional } from '../operations/input.ts';
import { defineMutation } from '../operations/mutation.ts';
import { Failure, invalidInput } from '../platform/failure.ts';
import { referenceSchema } from '../platform/reference-schema.ts';
import { newAccountId } from './accounts.ts';
import { assertCanGrant } from './delegation.ts';
import { clustersSchema, grantsSchema, permissionsSchema, readNewGrants } from './grant-input.ts';
import { haveSameGrants } from './grants.ts';
import type { Invitations } from './invitations.ts';
import {
  type AccountDeps,
  accountNameSchema,
  assertCanResetCredentials,
  requireManagedAccount,
  toResolution,
} from './managed-accounts.ts';

export type InviteAccountDeps = AccountDeps & { invitations: Invitations };

export const inviteAccountMutation = defineMutation(
  'inviteAccount',
  'key:admin',
  z.object({
    name: referenceSchema,
    role: optional(z.enum(roleNames)),
    grants: optional(grantsSchema),
    permissions: optional(permissionsSchema, []),
    clusters: optional(clustersSchema),
  }),
);

/** @throws Failure BAD_USER_INPUT */
const parseNewName = (text: string): string => {
  const { data, error } = accountNameSchema.safeParse(text);
  if (error) throw invalidInput('input.name', `name: ${error.issues[0]?.message}`, 'choose another name');
  return data;
};

export const inviteAccountAction = (deps: InviteAccountDeps) =>
  defineAction({
    ...inviteAccountMutation,
    traits: { stackAccess: 'none' },
    writes: null,
    writesServerData: true,
    namedTargets: ({ name }) => [{ kind: 'PERSON', name }],
    resolve: async (input, { actor }) => {
      const { role, grants, permissions, clusters } = input;
      const newGrants = role || grants || clusters || permissions.length > 0 ? readNewGrants(input) : null;
      const name = newGrants ? parseNewName(input.name) : input.name;
      if (newGrants) assertCanGrant(deps.principals, actor, newGrants, 'an account');
      const account = newGrants
        ? { id: deps.accounts.find(name)?.id ?? newAccountId(), name, grants: newGrants }
        : requireManagedAccount(deps, name, actor);
      return toResolution(deps, actor, account, { id: account.id, name: account.name, newGrants });
    },
    validate: async ({ id, name, newGrants }, { actor }) => {
      const existing = deps.accounts.find(name);
      if (newGrants && !existing) return;
      // The same invitation can be repeated until it is used. After that, a namesake must not get the account.
      if (
        newGrants &&
        (existing?.id !== id || existing.hasPassword || !haveSameGrants(existing.grants, newGrants))
      )
        throw new Failure(
          'NAME_TAKEN',
          `the account ${name} already exists`,
          `choose another name, or for a new link to that account, leave out the grants: ${sh`skep account invite ${name}`}`,
        );
      // A session alone must not be enough to replace its user's password.
      if (id === actor.id)
        throw new Failure(
          'FORBIDDEN',
          'you cannot invite yourself',
          'change your password in the console, under Settings',
        );
      assertCanResetCredentials(deps, id, actor, 'an account that you invite');
      if (existing?.disabledAt)
        throw new Failure(
          'INVALID_ARGUMENT',
          `the account ${name} is disabled`,
          `enable it first: ${sh`skep account update ${name} --enable`}`,
        );
    },
    execute: (run, { id, name, newGrants }) =>
      runSingleTarget(run, async () => {
        assertCallerPresent(run, 'link');
        const { actor } = run.operation;
        const now = deps.clock.now();
        if (newGrants && !deps.accounts.find(id))
          await deps.accounts.create(
            {
              id,
              name,
              grants: newGrants,
              createdAt: now,
              createdById: actor.id,
              passwordSetAt: now,
              disabledAt: null,
            },
            null,
          );
        return deps.invitations.issue(id, actor);
      }),
  });
