// The actions that create, update and revoke API keys and create sign-in links.

import * as z from 'zod';
import type { Clock } from '../../shared/clock.ts';
import { coversPlace, formatGrant, listPlaces, roleNames } from '../../shared/grants.ts';
import type { Actor } from '../audit/actor.ts';
import { defineAction } from '../operations/action.ts';
import { assertCallerPresent, runSingleTarget } from '../operations/action-result.ts';
import { optional } from '../operations/input.ts';
import { defineMutation } from '../operations/mutation.ts';
import { Failure } from '../platform/failure.ts';
import { referenceSchema } from '../platform/reference-schema.ts';
import { remedies } from '../platform/remedies.ts';
import { type ApiKey, type ApiKeys, newKeyId } from './api-keys.ts';
import {
  assertCanGrant,
  assertCanManage,
  canAdminister,
  getOwnCluster,
  getRecordedCluster,
  hasPermissionThroughout,
} from './delegation.ts';
import {
  clustersSchema,
  grantsSchema,
  normalizeGrants,
  permissionsSchema,
  readNewGrants,
  stackNamesSchema,
} from './grant-input.ts';
import { type Grant, includesPermission } from './grants.ts';
import type { Principals } from './principals.ts';
import type { Tickets } from './tickets.ts';

const maxKeyLifetimeMs = 365 * 24 * 3_600_000;

/** `mayUseFormerObjects` bypasses revoked approvals, so whoever sets it must be able to use every object of the clusters. */
const canGrantFormerObjects = (principals: Principals, actor: Actor, grant: Grant): boolean =>
  hasPermissionThroughout(principals, actor, 'service:write', { ...grant, stacks: null });

export const createApiKeyMutation = defineMutation(
  'createApiKey',
  'key:admin',
  z.object({
    name: z.string().trim().min(1).max(100),
    role: optional(z.enum(roleNames)),
    permissions: optional(permissionsSchema, []),
    clusters: optional(clustersSchema),
    stacks: optional(stackNamesSchema),
    grants: optional(grantsSchema),
    expiresAt: z.date().nullish(),
  }),
);

/** A key cannot have permissions that its creator lacks. */
export const createApiKeyAction = (keys: ApiKeys, principals: Principals, clock: Clock) =>
  defineAction({
    ...createApiKeyMutation,
    // The default and the limit of the expiry depend on the clock.
    input: createApiKeyMutation.input.extend({
      expiresAt: createApiKeyMutation.input.shape.expiresAt
        .transform((date) => date ?? new Date(clock.now().getTime() + maxKeyLifetimeMs))
        .refine(
          (date) => date > clock.now() && date.getTime() <= clock.now().getTime() + maxKeyLifetimeMs,
          'must be in the next 365 days',
        ),
    }),
    traits: { stackAccess: 'none' },
    writes: null,
    writesServerData: true,
    resolve: async (input, { actor }) => {
      const grants = readNewGrants(input).map((grant) =>
        input.stacks && canGrantFormerObjects(principals, actor, grant)
          ? { ...grant, mayUseFormerObjects: true }
          : grant,
      );
      assertCanGrant(principals, actor, grants, 'a key');
      const id = newKeyId();
      return {
        clusterId: getRecordedCluster(principals, actor, grants),
        plan: { id, name: input.name, grants, expiresAt: input.expiresAt.toISOString() },
        targets: [{ kind: 'API_KEY', id, name: input.name }],
      };
    },
    validate: async ({ id, name }, { actor }) => {
      if (keys.find(id) || !keys.isAmbiguous({ id, name, createdById: actor.id })) return undefined;
      const message = `the name ${name} could be mistaken for another key, a user or Skep itself, so histories add the key’s id to it`;
      return { warnings: [{ code: 'KEY_NAME_AMBIGUOUS', message, target: id }] };
    },
    execute: (run, { id, expiresAt, ...plan }) =>
      runSingleTarget(run, async () => {
        // The server restarted before it could return the secret, so the key is useless.
        if (keys.find(id)) await keys.revoke(id);
        assertCallerPresent(run, 'key');
        const createdById = run.operation.actor.id;
        const { secret } = await keys.create(id, { ...plan, expiresAt: new Date(expiresAt), createdById });
        return { id, key: secret };
      }),
  });

/** @throws Failure FORBIDDEN for an owner's key, or NOT_FOUND, also if the key is outside the actor's scope. */
const requireManagedKey = (
  keys: ApiKeys,
  principals: Principals,
  actor: Actor,
  id: string,
  verb: string,
): ApiKey => {
  const key = keys.find(id);
  if (!key || !canAdminister(principals, actor, key.grants))
    throw new Failure('NOT_FOUND', `no API key ${id}`, remedies.listApiKeys);
  assertCanManage(principals, actor, key.grants, `${verb} an owner’s key`);
  return key;
};

export const updateApiKeyMutation = defineMutation(
  'updateApiKey',
  'key:admin',
  z.object({ id: referenceSchema, grants: grantsSchema }),
);

export const updateApiKeyAction = (keys: ApiKeys, principals: Principals) =>
  defineAction({
    ...updateApiKeyMutation,
    traits: { stackAccess: 'none' },
    writes: null,
    writesServerData: true,
    namedTargets: ({ id }) => [{ kind: 'API_KEY', name: id }],
    resolve: async ({ id, grants }, { actor }) => {
      const key = requireManagedKey(keys, principals, actor, id, 'change');
      // Otherwise, adding a permission to a pipeline's key could make its next rollback need an approval.
      const former = key.grants.find((grant) => grant.mayUseFormerObjects);
      const keepsFormerObjects = (grant: Grant): boolean =>
        former !== undefined &&
        (canGrantFormerObjects(principals, actor, grant) ||
          (includesPermission(former, 'service:write') &&
            listPlaces(grant).every((place) => coversPlace(former, place))));
      const updated = normalizeGrants(grants).map((grant) =>
        grant.stacks && keepsFormerObjects(grant) ? { ...grant, mayUseFormerObjects: true } : grant,
      );
      return {
        clusterId: getRecordedCluster(principals, actor, key.grants),
        plan: { id, grants: updated, before: [] as string[] },
        targets: [{ kind: 'API_KEY', id, name: key.name }],
        locks: [`key:${id}`],
      };
    },
    validate: async (plan, { actor }) => {
      // The key may have become an owner while this waited for its lock.
      const { name, grants } = requireManagedKey(keys, principals, actor, plan.id, 'change');
      if (!keys.isValid(plan.id))
        throw new Failure(
          'INVALID_ARGUMENT',
          `the key ${name} is revoked or has expired`,
          'create a new key',
        );
      assertCanGrant(principals, actor, plan.grants, 'a key');
      plan.before = grants.map(formatGrant);
    },
    execute: (run, { id, grants, before }) =>
      run.forEachTarget(async () => {
        await keys.setGrants(id, grants);
        run.changed(id, [{ path: 'grants', old: before, new: grants.map(formatGrant) }]);
      }),
  });

export const revokeApiKeyMutation = defineMutation(
  'revokeApiKey',
  'key:admin',
  z.object({ id: referenceSchema }),
);

export const revokeApiKeyAction = (keys: ApiKeys, principals: Principals) =>
  defineAction({
    ...revokeApiKeyMutation,
    traits: { stackAccess: 'none' },
    writes: null,
    writesServerData: true,
    namedTargets: ({ id }) => [{ kind: 'API_KEY', name: id }],
    resolve: async ({ id }, { actor }) => {
      const key = requireManagedKey(keys, principals, actor, id, 'revoke');
      return {
        clusterId: getRecordedCluster(principals, actor, key.grants),
        plan: { id },
        targets: [{ kind: 'API_KEY', id, name: key.name }],
        locks: [`key:${id}`],
      };
    },
    validate: async ({ id }, { actor }) => void requireManagedKey(keys, principals, actor, id, 'revoke'),
    execute: (run, { id }) => run.forEachTarget(() => keys.revoke(id)),
  });

export const createSignInLinkMutation = defineMutation('createSignInLink', 'session:create', z.object({}));

/**
 * Creates a link for a browser, which cannot present a key. The browser acts as the key or user that created
 * the link.
 */
export const createSignInLinkAction = (principals: Principals, tickets: Tickets) =>
  defineAction({
    ...createSignInLinkMutation,
    traits: { stackAccess: 'self', issuesCredential: 'signInLink' },
    writes: null,
    resolve: async (_, { actor }) => {
      const { kind, id, name } = actor;
      const clusterId = getOwnCluster(principals, actor);
      return { clusterId, plan: { keyId: id }, targets: [{ kind, id, name }] };
    },
    execute: (run, { keyId }) =>
      runSingleTarget(run, async () => {
        assertCallerPresent(run, 'link');
        return tickets.create(keyId);
      }),
  });
