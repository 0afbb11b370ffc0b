// The actions that create, update, test and delete notification channels. Their URLs and credentials never
// appear in audit records, and plans contain them only encrypted.
import * as z from 'zod';
import { isWithinScope } from '../../../access/grants.ts';
import type { Requester } from '../../../audit/actor.ts';
import { defineAction } from '../../../operations/action.ts';
import { runSingleTarget } from '../../../operations/action-result.ts';
import { optional } from '../../../operations/input.ts';
import { defineMutation } from '../../../operations/mutation.ts';
import type { Warning } from '../../../operations/operation.ts';
import { Failure } from '../../../platform/failure.ts';
import { uuidv7 } from '../../../platform/ids.ts';
import { referenceSchema } from '../../../platform/reference-schema.ts';
import { getStackName } from '../../../swarm/clusters/object-rules/stack-scope.ts';
import type { SwarmState } from '../../../swarm/services/state.ts';
import {
  checkClusters,
  checkCount,
  checkName,
  nameLock,
  resolveWebhookTarget,
  unseal,
  type WebhookDeps,
} from '../webhooks/actions.ts';
import { testMessageType } from '../webhooks/alarms.ts';
import { type ChannelSettings, type Credentials, channelTypes } from '../webhooks/channel.ts';
import { createDeliveryId } from '../webhooks/deliveries.ts';
import { webhookNameSchema } from '../webhooks/input.ts';
import { saveWebhookUpdate } from '../webhooks/save-update.ts';
import { sendTestMessage } from '../webhooks/send-actions.ts';
import { type Channel, generateWebhookSecret, isChannel } from '../webhooks/webhook.ts';
import { formatNotification } from './formats.ts';
import {
  channelFields,
  checkChannelSettings,
  detectChannelType,
  inputError,
  parseChannelUrl,
  urlSchema,
} from './input.ts';

export type ChannelDeps = WebhookDeps & { consoleUrl: () => string; state: Pick<SwarmState, 'services'> };

/** `secret` signs the messages of a JSON channel. */
export type CreatedChannel = { id: string; secret: string | null };

const secrets = ['url', 'password', 'token'];
const targetKind = 'NOTIFICATION_CHANNEL';
const idSchema = z.object({ id: referenceSchema });
const namedTargets = ({ id }: { id: string }) => [{ kind: targetKind, name: id }];

/** @throws Failure NOT_FOUND, also if the channel is out of scope. */
const findChannel = ({ webhooks }: ChannelDeps, id: string, scope: readonly string[] | null): Channel => {
  const found = webhooks.find(id);
  if (found && isChannel(found) && isWithinScope(found.clusters, scope)) return found;
  throw new Failure('NOT_FOUND', `no notification channel ${id}`, 'list them: skep notify ls');
};

const resolveChannel = (deps: ChannelDeps, id: string, requester: Requester, locks: string[] = []) => {
  const scope = deps.scopeOf(requester);
  return resolveWebhookTarget(findChannel(deps, id, scope), scope, locks);
};

const getUrlRules = ({ linkLocalAllowed, scopeOf }: ChannelDeps, requester: Requester) => ({
  linkLocalAllowed,
  isLimited: scopeOf(requester) !== null,
});

/** A mistyped name would silence the channel. It is no error, because the stack may be deployed later. */
const warnOfUnknownStacks = (
  { clusters, state }: ChannelDeps,
  stacks: readonly string[] | null,
  clusterIds: readonly string[] | null,
): Warning[] => {
  if (stacks === null) return [];
  const ids = clusterIds ?? clusters.list().map(({ id }) => id);
  const known = new Set(ids.flatMap((id) => state.services(id).map(getStackName)));
  return stacks
    .filter((stack) => !known.has(stack))
    .map((stack) => ({
      code: 'STACK_UNKNOWN',
      message: `no stack ${stack} is known, so nothing is sent for it until one is deployed; check the name`,
      target: null,
    }));
};

export const createNotificationChannelMutation = defineMutation(
  'createNotificationChannel',
  'webhook:write',
  z.object({
    name: webhookNameSchema,
    type: optional(z.enum(channelTypes)),
    url: urlSchema,
    ...channelFields,
  }),
);

export const createChannelAction = (deps: ChannelDeps) =>
  defineAction({
    ...createNotificationChannelMutation,
    traits: { stackAccess: 'none' },
    writes: null,
    writesServerData: true,
    secrets,
    namedTargets: ({ name }) => [{ kind: targetKind, name }],
    resolve: async (input, requester) => {
      const { name, clusters, stacks, from, to, minSeverity, username, password, token } = input;
      checkClusters(deps, clusters, requester);
      const type = input.type ?? detectChannelType(input.url);
      if (type === null)
        throw inputError('type', 'is required, because the URL is not that of a known service');
      const url = parseChannelUrl(type, input.url, getUrlRules(deps, requester));
      const credentials = { username: username || null, password: password || null, token: token || null };
      const channel = {
        type,
        minSeverity: minSeverity ?? 'WARNING',
        stacks,
        from,
        to: to ?? [],
        credentials,
      };
      checkChannelSettings(channel);
      const id = uuidv7();
      const sealed = deps.seal.encrypt(JSON.stringify({ url: url.href, channel }), `plan ${id}`);
      return {
        clusterId: deps.scopeOf(requester) === null ? null : (clusters?.[0] ?? null),
        plan: { id, name, clusters, host: url.host, sealed },
        targets: [{ kind: targetKind, id, name }],
        locks: [nameLock],
      };
    },
    validate: async ({ name, id, clusters, sealed }) => {
      checkCount(deps);
      checkName(deps, name, id);
      const { channel }: { channel: ChannelSettings } = JSON.parse(unseal(deps, sealed, id));
      return { warnings: warnOfUnknownStacks(deps, channel.stacks, clusters) };
    },
    execute: (run, { sealed, ...plan }) =>
      runSingleTarget<CreatedChannel>(run, async () => {
        const { id, host } = plan;
        const isNew = !deps.webhooks.find(id);
        const { url, channel }: { url: string; channel: ChannelSettings } = JSON.parse(
          unseal(deps, sealed, id),
        );
        const secret = generateWebhookSecret();
        if (isNew)
          await deps.webhooks.create({
            ...plan,
            url,
            channel,
            secrets: [{ text: secret, until: null }],
            alarms: [],
            changes: [],
            createdAt: deps.clock.now(),
            createdById: run.operation.actor.id,
            disabled: null,
            failingSince: null,
          });
        run.changed(id, [{ path: 'host', old: null, new: host }]);
        return { id, secret: isNew && channel.type === 'JSON' ? secret : null };
      }),
  });

const updateSchema = z
  .object({
    ...idSchema.shape,
    name: optional(webhookNameSchema),
    url: optional(urlSchema),
    ...channelFields,
    allClusters: optional(z.boolean(), false),
    allStacks: optional(z.boolean(), false),
    enabled: optional(z.boolean()),
  })
  .refine(({ clusters, allClusters }) => !clusters || !allClusters, {
    path: ['allClusters'],
    message: 'cannot be used together with clusters',
  })
  .refine(({ stacks, allStacks }) => !stacks || !allStacks, {
    path: ['allStacks'],
    message: 'cannot be used together with stacks',
  })
  .refine(
    ({ id: _, allClusters, allStacks, ...rest }) =>
      allClusters || allStacks || Object.values(rest).some((value) => value !== null),
    { path: ['id'], message: 'has no change' },
  );
type ChannelUpdate = z.infer<typeof updateSchema>;

const getOrigin = (url: string | null): string => url?.split('/', 3).join('/') ?? '';

/** @throws Failure BAD_USER_INPUT */
const applyUpdate = ({ channel, url }: Channel, update: ChannelUpdate): ChannelSettings => {
  const merge = (field: keyof Credentials): string | null =>
    (update[field] ?? channel.credentials[field]) || null;
  const credentials = { username: merge('username'), password: merge('password'), token: merge('token') };
  // Otherwise a caller with webhook:write could redirect the stored secret to their own server.
  if (update.url !== null && getOrigin(update.url) !== getOrigin(url))
    for (const field of ['password', 'token'] as const)
      if (credentials[field] !== null && update[field] === null)
        throw inputError(field, 'is required again, because the URL names another server');
  const updated = {
    type: channel.type,
    minSeverity: update.minSeverity ?? channel.minSeverity,
    stacks: update.allStacks ? null : (update.stacks ?? channel.stacks),
    from: update.from ?? channel.from,
    to: update.to ?? channel.to,
    credentials,
  };
  checkChannelSettings(updated);
  return updated;
};

export const updateNotificationChannelMutation = defineMutation(
  'updateNotificationChannel',
  'webhook:write',
  updateSchema,
);

export const updateChannelAction = (deps: ChannelDeps) => {
  const readUpdate = (sealed: string, id: string): ChannelUpdate => JSON.parse(unseal(deps, sealed, id));
  return defineAction({
    ...updateNotificationChannelMutation,
    traits: { stackAccess: 'none' },
    writes: null,
    writesServerData: true,
    secrets,
    namedTargets,
    resolve: async (input, requester) => {
      const { id, clusters, allClusters } = input;
      const { channel, host: hostBefore } = findChannel(deps, id, deps.scopeOf(requester));
      if (clusters || allClusters) checkClusters(deps, clusters, requester);
      const url =
        input.url === null ? null : parseChannelUrl(channel.type, input.url, getUrlRules(deps, requester));
      const sealed = deps.seal.encrypt(JSON.stringify({ ...input, url: url?.href ?? null }), `plan ${id}`);
      return {
        ...resolveChannel(deps, id, requester, [nameLock]),
        plan: { id, host: url?.host ?? null, hostBefore, sealed },
      };
    },
    validate: async ({ id, sealed }) => {
      const update = readUpdate(sealed, id);
      checkName(deps, update.name, id);
      const current = findChannel(deps, id, null);
      applyUpdate(current, update);
      const clusters = update.allClusters ? null : (update.clusters ?? current.clusters);
      return { warnings: warnOfUnknownStacks(deps, update.stacks, clusters) };
    },
    execute: (run, { id, host, hostBefore, sealed }) =>
      run.forEachTarget(async () => {
        const update = readUpdate(sealed, id);
        const channel = applyUpdate(findChannel(deps, id, null), update);
        await saveWebhookUpdate(deps, id, { ...update, host }, { channel });
        if (host !== null) run.changed(id, [{ path: 'host', old: hostBefore, new: host }]);
      }),
  });
};

export const testNotificationChannelMutation = defineMutation(
  'testNotificationChannel',
  'webhook:write',
  idSchema,
);

export const testChannelAction = (deps: ChannelDeps) =>
  defineAction({
    ...testNotificationChannelMutation,
    traits: { stackAccess: 'none' },
    writes: null,
    writesServerData: true,
    namedTargets,
    resolve: async ({ id }, requester) => ({
      ...resolveChannel(deps, id, requester),
      plan: { id, delivery: createDeliveryId() },
    }),
    execute: (run, { id, delivery }) =>
      run.forEachTarget(() => {
        const { type } = findChannel(deps, id, null).channel;
        const body = formatNotification(type, { type: testMessageType }, deps.clock.now(), deps.consoleUrl());
        return sendTestMessage(deps, id, delivery, body);
      }),
  });

export const deleteNotificationChannelMutation = defineMutation(
  'deleteNotificationChannel',
  'webhook:write',
  idSchema,
);

export const deleteChannelAction = (deps: ChannelDeps) =>
  defineAction({
    ...deleteNotificationChannelMutation,
    traits: { stackAccess: 'none' },
    writes: null,
    writesServerData: true,
    namedTargets,
    resolve: async ({ id }, requester) => ({ ...resolveChannel(deps, id, requester), plan: { id } }),
    execute: (run, { id }) => run.forEachTarget(() => deps.webhooks.remove(id)),
  });
