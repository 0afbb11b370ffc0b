// The updateCluster action runs `docker swarm update`, changing only the settings in the input.
// https://docs.docker.com/reference/cli/docker/swarm/update/

import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { getAtPath } from '../../../../shared/json.ts';
import { defineAction } from '../../../operations/action.ts';
import { optional } from '../../../operations/input.ts';
import { defineMutation } from '../../../operations/mutation.ts';
import type { Warning } from '../../../operations/operation.ts';
import { markUnchanged, predictUnchanged } from '../../../operations/unchanged.ts';
import { waitUntilObserved } from '../../../operations/wait.ts';
import { Failure, invalidInput } from '../../../platform/failure.ts';
import { referenceSchema } from '../../../platform/reference-schema.ts';
import { anyValue } from '../changes/attribution.ts';
import { checkWritable, findCluster, requireCluster } from '../find.ts';
import { type DesiredSettings, hasSettings, isAutolocked, toSpecValues } from '../settings.ts';
import type { ServiceProtection } from './protection.ts';
import {
  hasRequestedLevel,
  isConsistentProtection,
  previewProtection,
  protectionFields,
  protectionIssue,
  setProtection,
} from './protection.ts';
import {
  canRevealUnlockKey,
  newUnlockKeyWarning,
  storeNewUnlockKey,
  type UnlockKeyDeps,
} from './store-unlock-key.ts';
import { recordUnlockKeyTime } from './unlock-key.ts';
import { readWritableCluster, updateSwarmSpec } from './write-swarm-spec.ts';

const integerSchema = z.number().int();
const nonNegativeMessage = 'must be 0 or more';
const defaultHeartbeatSeconds = 5;

const externalCaSchema = z
  .object({
    url: z.url('must be a URL'),
    protocol: optional(z.literal('cfssl', 'must be cfssl'), 'cfssl'),
    caCertificate: optional(z.string().min(1).max(65_536)),
    options: optional(z.array(z.string().regex(/^[^=]+=/, 'must be KEY=VALUE')).max(100), []),
  })
  .transform(({ url, protocol, caCertificate, options }) => ({
    Protocol: protocol,
    URL: url,
    ...(options.length > 0 && {
      Options: Object.fromEntries(
        options.map((text) => [text.slice(0, text.indexOf('=')), text.slice(text.indexOf('=') + 1)]),
      ),
    }),
    ...(caCertificate && { CACert: caCertificate }),
  }));

const inputSchema = z
  .object({
    cluster: referenceSchema,
    externalCas: optional(z.array(externalCaSchema).max(20)),
    autolock: optional(z.boolean()),
    ...protectionFields,
    certificateExpirySeconds: optional(
      integerSchema.min(
        3_600,
        'must be at least 3600; Docker accepts no certificate valid for less than an hour',
      ),
    ),
    heartbeatPeriodSeconds: optional(
      integerSchema
        .min(0, 'must be 0 or more; 0 is Docker’s default of 5 seconds')
        // If 0 is sent, the managers keep the old period until the leader changes (swarmkit
        // manager/dispatcher/dispatcher.go).
        .transform((seconds) => seconds || defaultHeartbeatSeconds),
    ),
    taskHistoryLimit: optional(integerSchema.min(-1, 'must be -1 or more; -1 keeps all tasks')),
    snapshotInterval: optional(integerSchema.min(1, 'must be at least 1')),
    keepOldSnapshots: optional(integerSchema.min(0, nonNegativeMessage)),
  })
  .refine(isConsistentProtection, protectionIssue);

/** Otherwise only Skep's own setting changes, which needs no manager. */
const changesSwarm = (desired: DesiredSettings, externalCas: unknown): boolean =>
  Boolean(externalCas) || Object.values(desired).some((value) => value !== null);

const noRecoveryWarning = (cluster: string): Warning => {
  const title =
    'with autolock, a cluster that loses its quorum for good cannot be recovered from one manager';
  return {
    code: 'AUTOLOCK_PREVENTS_RECOVERY',
    message: `${title}; it must be restored or rebuilt`,
    target: cluster,
    title,
  };
};

export const updateClusterMutation = defineMutation('updateCluster', 'cluster:update', inputSchema);

export const updateClusterAction = (deps: UnlockKeyDeps, serviceProtection: ServiceProtection) =>
  defineAction({
    ...updateClusterMutation,
    traits: { stackAccess: 'none' },
    writes: null,
    namedTargets: ({ cluster }) => [{ kind: 'CLUSTER', name: cluster }],
    resolve: async ({ cluster: id, externalCas, protectData, protection, ...desired }, requester) => {
      if (protectData === null && protection === null && !changesSwarm(desired, externalCas))
        throw invalidInput('input', 'input has no setting to change', 'set at least one');
      const cluster = findCluster(deps.clusters, id, deps.scopeOf, requester);
      return {
        clusterId: id,
        plan: { cluster: id, wanted: desired, externalCas, protectData, protection, storesKey: false },
        targets: [{ kind: 'CLUSTER', id, name: cluster.name }],
        locks: [`spec:${id}`],
      };
    },
    isReachable: async ({ cluster, wanted, externalCas }) =>
      !changesSwarm(wanted, externalCas) || deps.read.isReachable(cluster),
    validate: async (plan, operation) => {
      const { cluster: id, wanted: desired, externalCas } = plan;
      const cluster = requireCluster(deps.clusters, id);
      const warnings = await previewProtection(serviceProtection, cluster, plan);
      const keepsProtection = hasRequestedLevel(cluster, plan);
      if (!changesSwarm(desired, externalCas)) {
        checkWritable(cluster);
        if (keepsProtection) predictUnchanged(operation, [cluster]);
        return { warnings };
      }
      const { swarm } = await readWritableCluster(deps, id);
      const hasCas =
        !externalCas || isDeepStrictEqual(getAtPath(swarm.spec, 'CAConfig.ExternalCAs') ?? [], externalCas);
      if (keepsProtection && hasCas && hasSettings(swarm.spec, desired))
        predictUnchanged(operation, [{ id }]);
      if (desired.autolock !== true || isAutolocked(swarm.spec)) return { warnings };
      plan.storesKey = !canRevealUnlockKey(deps, operation, id);
      return { warnings: [...warnings, newUnlockKeyWarning(id, plan.storesKey), noRecoveryWarning(id)] };
    },
    execute: (run, { cluster: id, wanted: desired, externalCas, storesKey, ...plan }) =>
      run.forEachTarget(async (target) => {
        const isProtectionChanged = await setProtection(deps.clusters, run, id, plan);
        if (plan.protection === 'FULL') await serviceProtection.pinServices(run, id);
        if (!changesSwarm(desired, externalCas)) {
          if (!isProtectionChanged) markUnchanged(run, target);
          return;
        }
        const values = toSpecValues(desired);
        const result = await run.step('update', id, () =>
          updateSwarmSpec(deps, run, id, { ...desired, externalCas: externalCas ?? null }, [
            ...(externalCas ? [{ path: 'spec.CAConfig.ExternalCAs', value: anyValue }] : []),
            // Docker omits zero values.
            ...values.flatMap(({ path, value }) => [
              { path: `spec.${path}`, value },
              ...(value === 0 ? [{ path: `spec.${path}`, value: null }] : []),
            ]),
            ...(desired.autolock === null ? [] : [{ path: 'unlockKey', value: anyValue }]),
          ]),
        );
        if (storesKey) await storeNewUnlockKey(deps, run, id, null);
        await run.step('observe', id, async () => {
          await waitUntilObserved(
            run,
            async () => hasSettings((await deps.read.fresh(id)).swarm.spec, desired),
            () =>
              new Failure(
                result ? 'NOT_OBSERVED' : 'OUTCOME_UNKNOWN',
                'the settings did not appear in the swarm in time',
                'check the settings; someone else may have changed them',
              ),
          );
          run.changed(
            id,
            result?.changes ??
              values.map(({ path, value }) => ({ path: `spec.${path}`, old: null, new: value })),
          );
          // The agent also writes a zero that Docker omits from the spec.
          if (!isProtectionChanged && result?.changes.every((change) => change.old === null && !change.new))
            markUnchanged(run, target);
          const enabledAutolock = result?.changes.some(
            ({ path, new: value }) => path.endsWith('.AutoLockManagers') && value === true,
          );
          if (enabledAutolock)
            await recordUnlockKeyTime(deps.clusters, id, 'rotatedAt', deps.clock.now(), run.operation.id);
        });
      }),
  });
