// The actions that create, update and delete webhooks. Their URLs and secrets never appear in audit records.

import * as z from 'zod';
import { isWithinScope } from '../../../access/grants.ts';
import type { Requester } from '../../../audit/actor.ts';
import { defineAction } from '../../../operations/action.ts';
import { runSingleTarget } from '../../../operations/action-result.ts';
import { optional } from '../../../operations/input.ts';
import { defineMutation } from '../../../operations/mutation.ts';
import { Failure, interrupted, invalidInput, nameTaken, remedy } from '../../../platform/failure.ts';
import { uuidv7 } from '../../../platform/ids.ts';
import { mutationStep, repeatStep } from '../../../platform/next-step.ts';
import { referenceSchema } from '../../../platform/reference-schema.ts';
import { remedies } from '../../../platform/remedies.ts';
import type { Seal } from '../../../platform/seal.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { ClusterDeps } from '../../../swarm/clusters/deps.ts';
import type { WebhookSender } from './deliver.ts';
import type { Deliveries } from './deliveries.ts';
import type { ChangeFollower } from './follow-changes.ts';
import {
  alarmKindsSchema,
  changeKindsSchema,
  createWebhookUrlSchema,
  webhookClustersSchema,
  webhookNameSchema,
} from './input.ts';
import type { Webhooks } from './registry.ts';
import { saveWebhookUpdate } from './save-update.ts';
import { generateWebhookSecret, toWebhookTarget, type Webhook } from './webhook.ts';

export type WebhookDeps = Pick<ClusterDeps, 'clusters' | 'scopeOf' | 'clock'> & {
  webhooks: Webhooks;
  deliveries: Deliveries;
  deliver: WebhookSender;
  changeFollower: ChangeFollower;
  seal: Seal;
  linkLocalAllowed: boolean;
};

/** A webhook's secret, which the mutation's payload returns only once. */
export type WebhookSecretResult = { id: string; secret: string };

const getUrlHost = (url: string): string => new URL(url).host;

/**
 * @param orSignedChannel also finds a notification channel that signs its messages.
 * @throws Failure NOT_FOUND, also if the webhook is out of scope.
 */
export const findWebhook = (
  { webhooks, scopeOf }: Pick<WebhookDeps, 'webhooks' | 'scopeOf'>,
  id: string,
  requester: Requester,
  { orSignedChannel = false } = {},
): Webhook => {
  const webhook = webhooks.find(id);
  const isOtherKind = webhook?.channel && !(orSignedChannel && webhook.channel.type === 'JSON');
  if (!webhook || isOtherKind || !isWithinScope(webhook.clusters, scopeOf(requester)))
    throw new Failure('NOT_FOUND', `no webhook ${id}`, remedies.listWebhooks);
  return webhook;
};

/**
 * Returns the target and locks of an action on a webhook. For a caller who is limited to clusters, the action
 * is authorized against one of the webhook's clusters.
 */
export const resolveWebhookTarget = (
  webhook: Webhook,
  scope: readonly string[] | null,
  locks: readonly string[] = [],
) => ({
  clusterId: scope === null ? null : (webhook.clusters?.[0] ?? null),
  targets: [toWebhookTarget(webhook)],
  locks: [`webhook:${webhook.id}`, ...locks],
});

/**
 * @throws Failure NOT_FOUND for a cluster that does not exist or is out of scope; FORBIDDEN if a limited
 * caller requests all clusters.
 */
export const checkClusters = (
  { clusters, scopeOf }: WebhookDeps,
  clusterIds: readonly string[] | null,
  requester: Requester,
): void => {
  const scope = scopeOf(requester);
  if (clusterIds === null && scope !== null)
    throw new Failure(
      'FORBIDDEN',
      'your key is limited to some clusters',
      remedy('name those in input.clusters', repeatStep('Name those clusters', '--for-cluster CLUSTER')),
    );
  const missing = clusterIds?.find((id) => !clusters.find(id) || (scope !== null && !scope.includes(id)));
  if (missing !== undefined) throw new Failure('NOT_FOUND', `no cluster ${missing}`, remedies.listClusters);
};

/**
 * Plain HTTP reaches the server's own machine, where an engine may listen without authentication.
 * @throws Failure FORBIDDEN
 */
const checkAddress = ({ scopeOf }: WebhookDeps, url: string, requester: Requester): void => {
  if (new URL(url).protocol === 'http:' && scopeOf(requester) !== null)
    throw new Failure(
      'FORBIDDEN',
      'your key is limited to some clusters, so it may not send to the server’s own machine',
      'use an https address',
    );
};

/** More would indicate a mistake, because every alarm is sent to each webhook. */
const maxWebhooks = 100;

/** @throws Failure TOO_MANY */
export const checkCount = ({ webhooks }: WebhookDeps): void => {
  if (webhooks.list().length >= maxWebhooks)
    throw new Failure(
      'TOO_MANY',
      `there are already ${maxWebhooks} webhooks and notification channels, which is the limit`,
      'delete one: skep webhook rm WEBHOOK, or skep notify rm CHANNEL',
    );
};

/** One lock covers all names, so that concurrent operations cannot create duplicates. */
export const nameLock = 'webhooks';
export const checkName = ({ webhooks }: WebhookDeps, name: string | null, id: string): void => {
  const other = name === null ? null : webhooks.findByName(name);
  if (other && other.id !== id) throw nameTaken(name, other.channel ? 'notification channel' : 'webhook');
};

/**
 * URLs and secrets are sealed in plans, because plans are stored in the database.
 * @throws Failure INTERRUPTED
 */
export const unseal = ({ seal }: WebhookDeps, sealed: string, id: string): string => {
  const text = seal.decrypt(sealed, `plan ${id}`);
  if (text !== null) return text;
  throw interrupted('the server’s key has changed since');
};

export const createWebhookMutation = defineMutation(
  'createWebhook',
  'webhook:write',
  z
    .object({
      name: webhookNameSchema,
      url: z.string(),
      alarms: optional(alarmKindsSchema, []),
      changes: optional(changeKindsSchema, []),
      clusters: optional(webhookClustersSchema),
    })
    .refine(({ alarms, changes }) => alarms.length + changes.length > 0, {
      path: ['alarms'],
      message: 'must have at least one alarm, unless input.changes has a change',
    }),
);

export const createWebhookAction = (deps: WebhookDeps) =>
  defineAction({
    ...createWebhookMutation,
    // The allowed URLs depend on a setting.
    input: createWebhookMutation.input.safeExtend({ url: createWebhookUrlSchema(deps.linkLocalAllowed) }),
    traits: { stackAccess: 'none' },
    writes: null,
    writesServerData: true,
    secrets: ['url'],
    namedTargets: ({ name }) => [{ kind: 'WEBHOOK', name }],
    resolve: async ({ url, ...input }, requester) => {
      checkAddress(deps, url, requester);
      checkClusters(deps, input.clusters, requester);
      const id = uuidv7();
      const plan = { ...input, id, host: getUrlHost(url), sealed: deps.seal.encrypt(url, `plan ${id}`) };
      return {
        clusterId: deps.scopeOf(requester) === null ? null : (input.clusters?.[0] ?? null),
        plan,
        targets: [toWebhookTarget(plan)],
        locks: [nameLock],
      };
    },
    validate: async ({ name, id }) => {
      checkCount(deps);
      checkName(deps, name, id);
    },
    execute: (run, { sealed, id, name, host, alarms, changes: changeKinds, clusters }) =>
      runSingleTarget<WebhookSecretResult>(run, async () => {
        const changes = [{ path: 'host', old: null, new: host }];
        // An earlier process created the webhook, so its secret was never returned. rotateWebhookSecret
        // issues a new one.
        if (deps.webhooks.find(id)) {
          run.changed(id, changes);
          return null;
        }
        const url = unseal(deps, sealed, id);
        const secret = generateWebhookSecret();
        if (changeKinds?.length) await deps.changeFollower.catchUp();
        await deps.webhooks.create({
          id,
          name,
          url,
          host,
          secrets: [{ text: secret, until: null }],
          alarms,
          // The plans of versions up to 0.3.0 lack this field.
          changes: changeKinds ?? [],
          clusters,
          createdAt: deps.clock.now(),
          createdById: run.operation.actor.id,
          disabled: null,
          failingSince: null,
        });
        run.changed(id, changes);
        return { id, secret };
      }),
  });

export const updateWebhookMutation = defineMutation(
  'updateWebhook',
  'webhook:write',
  z
    .object({
      id: referenceSchema,
      name: optional(webhookNameSchema),
      url: optional(z.string()),
      alarms: optional(alarmKindsSchema),
      changes: optional(changeKindsSchema),
      clusters: optional(webhookClustersSchema),
      allClusters: optional(z.boolean(), false),
      enabled: optional(z.boolean()),
    })
    .refine(({ clusters, allClusters }) => clusters === null || !allClusters, {
      path: ['allClusters'],
      message: 'cannot be used together with clusters',
    })
    .refine(
      ({ id: _, allClusters, ...rest }) => allClusters || Object.values(rest).some((value) => value !== null),
      { path: ['id'], message: 'has no change' },
    ),
);

export const updateWebhookAction = (deps: WebhookDeps) =>
  defineAction({
    ...updateWebhookMutation,
    // The allowed URLs depend on a setting.
    input: updateWebhookMutation.input.safeExtend({
      url: optional(createWebhookUrlSchema(deps.linkLocalAllowed)),
    }),
    traits: { stackAccess: 'none' },
    writes: null,
    writesServerData: true,
    secrets: ['url'],
    namedTargets: ({ id }) => [{ kind: 'WEBHOOK', name: id }],
    resolve: async ({ url, ...input }, requester) => {
      const webhook = findWebhook(deps, input.id, requester);
      if (url !== null) checkAddress(deps, url, requester);
      if (input.clusters || input.allClusters) checkClusters(deps, input.clusters, requester);
      return {
        ...resolveWebhookTarget(webhook, deps.scopeOf(requester), [nameLock]),
        plan: {
          ...input,
          host: url === null ? null : getUrlHost(url),
          sealed: url === null ? null : deps.seal.encrypt(url, `plan ${input.id}`),
          /** The host at validation time. After a restart, the webhook may already have the new one. */
          hostBefore: webhook.host,
        },
      };
    },
    validate: async (plan) => {
      checkName(deps, plan.name, plan.id);
      const webhook = deps.webhooks.find(plan.id);
      if (webhook && (plan.alarms ?? webhook.alarms).length + (plan.changes ?? webhook.changes).length === 0)
        throw invalidInput(
          'input',
          `webhook ${webhook.name} would get neither alarms nor changes`,
          remedy(
            'keep one of them, or run updateWebhook(enabled: false)',
            mutationStep('Disable it instead', skep.updateReceiver(webhook, { disable: true })),
          ),
        );
      plan.hostBefore = webhook?.host ?? plan.hostBefore;
    },
    execute: (run, { id, sealed, host, hostBefore, alarms, changes, ...update }) =>
      run.forEachTarget(async () => {
        const url = sealed === null ? null : unseal(deps, sealed, id);
        const webhook = deps.webhooks.find(id);
        if (!webhook) throw new Failure('NOT_FOUND', `no webhook ${id}`, remedies.listWebhooks);
        const kinds = { alarms: alarms ?? webhook.alarms, changes: changes ?? webhook.changes };
        if (kinds.changes.length > 0) await deps.changeFollower.catchUp();
        await saveWebhookUpdate(deps, id, { ...update, url, host }, kinds);
        if (host !== null) run.changed(id, [{ path: 'host', old: hostBefore, new: host }]);
      }),
  });

/** Limits the secrets that sign concurrently, because each makes the signature header longer. */
const maxSecrets = 5;
const hourMs = 3_600_000;

export const rotateWebhookSecretMutation = defineMutation(
  'rotateWebhookSecret',
  'webhook:write',
  z.object({
    id: referenceSchema,
    overlapHours: optional(z.number().min(0).max(720), 24),
  }),
);

export const rotateWebhookSecretAction = (deps: WebhookDeps) =>
  defineAction({
    ...rotateWebhookSecretMutation,
    traits: { stackAccess: 'none' },
    writes: null,
    writesServerData: true,
    namedTargets: ({ id }) => [{ kind: 'WEBHOOK', name: id }],
    resolve: async (input, requester) => ({
      ...resolveWebhookTarget(
        findWebhook(deps, input.id, requester, { orSignedChannel: true }),
        deps.scopeOf(requester),
      ),
      // The secret is stored in the plan, so that a resumed operation does not generate another one and
      // displace the previous secret.
      plan: { ...input, sealed: deps.seal.encrypt(generateWebhookSecret(), `plan ${input.id}`) },
    }),
    execute: (run, { id, overlapHours, sealed }) =>
      runSingleTarget<WebhookSecretResult>(run, async () => {
        const secret = unseal(deps, sealed, id);
        const now = deps.clock.now();
        const until = new Date(now.getTime() + overlapHours * hourMs);
        const after = await deps.webhooks.change(id, ({ secrets }) =>
          secrets.some(({ text }) => text === secret)
            ? null
            : {
                secrets: [
                  { text: secret, until: null },
                  ...secrets
                    .map((old) => ({
                      text: old.text,
                      until: old.until && old.until < until ? old.until : until,
                    }))
                    .filter((old) => old.until > now),
                ].slice(0, maxSecrets),
              },
        );
        if (!after && !deps.webhooks.find(id))
          throw new Failure('NOT_FOUND', `no webhook ${id}`, remedies.listWebhooks);
        return run.resumed ? null : { id, secret };
      }),
  });

export const deleteWebhookMutation = defineMutation(
  'deleteWebhook',
  'webhook:write',
  z.object({ id: referenceSchema }),
);

export const deleteWebhookAction = (deps: WebhookDeps) =>
  defineAction({
    ...deleteWebhookMutation,
    traits: { stackAccess: 'none' },
    writes: null,
    writesServerData: true,
    namedTargets: ({ id }) => [{ kind: 'WEBHOOK', name: id }],
    resolve: async ({ id }, requester) => ({
      ...resolveWebhookTarget(findWebhook(deps, id, requester), deps.scopeOf(requester)),
      plan: { id },
    }),
    execute: (run, { id }) => run.forEachTarget(() => deps.webhooks.remove(id)),
  });
