// The actions that add and remove the second factor of an account.
import * as z from 'zod';
import { defineAction } from '../operations/action.ts';
import { defineMutation } from '../operations/mutation.ts';
import type { Warning } from '../operations/operation.ts';
import { Failure, interrupted } from '../platform/failure.ts';
import { referenceSchema } from '../platform/reference-schema.ts';
import type { ApiKeys } from './api-keys.ts';
import { getOwnCluster } from './delegation.ts';
import {
  type AccountDeps,
  assertCanResetCredentials,
  assertCurrentPassword,
  endAccess,
  requireOwnOrManagedAccount,
  toResolution,
} from './managed-accounts.ts';
import { findTimeStep, formatWrongCodeHint, type SecondFactors } from './second-factors.ts';

export type SecondFactorDeps = AccountDeps & { secondFactors: SecondFactors; apiKeys: ApiKeys };

const codeSchema = z.string().max(20);
const currentPasswordSchema = z.string().max(200);

export const addSecondFactorMutation = defineMutation(
  'addSecondFactor',
  'session:create',
  z.object({
    // RFC 4226, section 4, requires 128 bits and recommends 160.
    secret: z
      .string()
      .max(200)
      .transform((secret) => secret.replace(/[\s=]/g, '').toUpperCase())
      .refine((secret) => /^[A-Z2-7]{32,}$/.test(secret), 'must be at least 20 random bytes in base32'),
    code: codeSchema,
    currentPassword: currentPasswordSchema,
  }),
);

const warnAboutKeys = (apiKeys: ApiKeys, accountId: string): Warning[] => {
  const names = apiKeys
    .list()
    .filter(({ id, createdById }) => createdById === accountId && apiKeys.isValid(id))
    .map(({ name }) => name);
  if (names.length === 0) return [];
  const message = `the API keys that you created work without a code, also in the console: ${names.join(', ')}. Revoke those that you no longer need`;
  return [{ code: 'KEYS_NEED_NO_CODE', message, target: null }];
};

/** The client generates the secret, so the server stores nothing until a code shows that the app has it. */
export const addSecondFactorAction = (deps: SecondFactorDeps) =>
  defineAction({
    ...addSecondFactorMutation,
    traits: { stackAccess: 'self' },
    writes: null,
    writesServerData: true,
    secrets: ['secret', 'code', 'currentPassword'],
    resolve: async ({ secret, code, currentPassword }, { actor, sourceAddress, sessionId = null }) => {
      const account = actor.kind === 'PERSON' ? deps.accounts.find(actor.id) : null;
      if (!account)
        throw new Failure(
          'NOT_FOUND',
          'you have no account with a password here',
          'sign in to the console with your name and password',
        );
      await assertCurrentPassword(deps, account, currentPassword, { actor, sourceAddress });
      const step = findTimeStep(secret, code, deps.clock.now());
      if (step === null)
        throw new Failure('CODE_INVALID', 'the code is wrong', formatWrongCodeHint(deps.clock.now()));
      const resolution = toResolution(deps, actor, account, { id: account.id, step, sessionId });
      return { ...resolution, clusterId: getOwnCluster(deps.principals, actor) };
    },
    validate: async ({ id }) => {
      // Otherwise the password alone would replace the factor.
      if (deps.accounts.find(id)?.totpAddedAt)
        throw new Failure('IN_USE', 'your account already has a second factor', 'remove that one first');
      return { warnings: warnAboutKeys(deps.apiKeys, id) };
    },
    execute: (run, { id, step, sessionId }) =>
      run.forEachTarget(async () => {
        // An earlier process may have stored the factor without ending the sessions.
        if (!deps.accounts.find(id)?.totpAddedAt) {
          const { secret } = run.secrets;
          if (secret === undefined)
            throw interrupted('the server restarted before it could add the second factor');
          await deps.secondFactors.add(id, secret, step);
        }
        await endAccess(deps, id, sessionId);
      }),
  });

export const removeSecondFactorMutation = defineMutation(
  'removeSecondFactor',
  'session:create',
  z.object({
    account: referenceSchema.nullish(),
    code: codeSchema.nullish(),
    currentPassword: currentPasswordSchema.nullish(),
  }),
);

/** Users remove their own factor with their password and a code. That of others follows the rules of `setPassword`. */
export const removeSecondFactorAction = (deps: SecondFactorDeps) =>
  defineAction({
    ...removeSecondFactorMutation,
    traits: { stackAccess: 'self' },
    writes: null,
    writesServerData: true,
    secrets: ['code', 'currentPassword'],
    namedTargets: (input) => (input.account ? [{ kind: 'PERSON', name: input.account }] : []),
    resolve: async ({ account: ref, code, currentPassword }, { actor, sourceAddress, sessionId = null }) => {
      const account = requireOwnOrManagedAccount(deps, ref, actor, 'removing the second factor of others');
      const isOwn = account.id === actor.id;
      if (isOwn) {
        await assertCurrentPassword(deps, account, currentPassword, { actor, sourceAddress });
        await deps.secondFactors.verify(account, code);
      }
      const plan = { id: account.id, sessionId: isOwn ? sessionId : null };
      return {
        ...toResolution(deps, actor, account, plan),
        clusterId: getOwnCluster(deps.principals, actor),
      };
    },
    validate: async ({ id }, { actor }) => {
      if (id !== actor.id)
        assertCanResetCredentials(deps, id, actor, 'an account whose second factor you remove');
    },
    execute: (run, { id, sessionId }) =>
      run.forEachTarget(async () => {
        await deps.secondFactors.remove(id);
        await endAccess(deps, id, sessionId);
        // The open streams of this session would otherwise continue without a required factor.
        if (sessionId !== null && deps.secondFactors.isRequired) await deps.sessions.end(sessionId);
      }),
  });
