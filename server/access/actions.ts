// The actions that create and revoke API keys and create sign-in links.
import * as z from 'zod';
import type { Clock } from '../../shared/clock.ts';
import { defineAction } from '../operations/action.ts';
import { assertCallerPresent, runSingleTarget } from '../operations/action-result.ts';
import { optional } from '../operations/input.ts';
import { defineMutation } from '../operations/mutation.ts';
import { Failure } from '../platform/failure.ts';
import { type ApiKeys, newKeyId } from './api-keys.ts';
import {
  assertCanGrant,
  assertCanManage,
  clustersSchema,
  isWithinScope,
  normalizeGrants,
  permissionsSchema,
  stacksSchema,
} from './grants.ts';
import { roleNames, stackPermissions } from './permissions.ts';
import type { Principals } from './principals.ts';
import type { Tickets } from './tickets.ts';

const maxKeyLifetimeMs = 365 * 24 * 3_600_000;

export const createApiKeyMutation = defineMutation(
  'createApiKey',
  'key:admin',
  z.object({
    name: z.string().trim().min(1).max(100),
    role: z.enum(roleNames),
    permissions: optional(permissionsSchema, []),
    clusters: optional(clustersSchema),
    stacks: optional(stacksSchema),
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
    affectsTasks: false,
    writesServerData: true,
    resolve: async (input, { actor }) => {
      const grants = normalizeGrants(input);
      assertCanGrant(principals, actor, grants, 'a key');
      const unsupported =
        input.stacks && input.permissions.find((permission) => !stackPermissions.includes(permission));
      if (unsupported)
        throw new Failure(
          'BAD_USER_INPUT',
          `a key for stacks cannot have the permission ${unsupported}`,
          `it can have ${stackPermissions.join(', ')}`,
        );
      const id = newKeyId();
      return {
        clusterId: principals.getClusterScope(actor) === null ? null : (input.clusters?.[0] ?? null),
        plan: { ...input, ...grants, id, expiresAt: input.expiresAt.toISOString() },
        targets: [{ kind: 'API_KEY', id, name: input.name }],
      };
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

export const revokeApiKeyMutation = defineMutation(
  'revokeApiKey',
  'key:admin',
  z.object({ id: z.string().min(1) }),
);

export const revokeApiKeyAction = (keys: ApiKeys, principals: Principals) =>
  defineAction({
    ...revokeApiKeyMutation,
    affectsTasks: false,
    writesServerData: true,
    namedTargets: ({ id }) => [{ kind: 'API_KEY', name: id }],
    resolve: async ({ id }, { actor }) => {
      const key = keys.find(id);
      const scope = principals.getClusterScope(actor);
      if (!key || !isWithinScope(key.clusters, scope))
        throw new Failure('NOT_FOUND', `no API key ${id}`, 'list apiKeys');
      assertCanManage(principals, actor, key, 'revoke an owner’s key');
      return {
        clusterId: scope === null ? null : (key.clusters?.[0] ?? null),
        plan: { id },
        targets: [{ kind: 'API_KEY', id, name: key.name }],
        locks: [`key:${id}`],
      };
    },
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
    affectsTasks: false,
    resolve: async (_, { actor }) => {
      const { kind, id, name } = actor;
      const clusterId = principals.getClusterScope(actor)?.[0] ?? null;
      return { clusterId, plan: { keyId: id }, targets: [{ kind, id, name }] };
    },
    execute: (run, { keyId }) =>
      runSingleTarget(run, async () => {
        assertCallerPresent(run, 'link');
        return tickets.create(keyId);
      }),
  });
