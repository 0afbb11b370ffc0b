// updateCluster: docker swarm update, of what is given only. https://docs.docker.com/reference/cli/docker/swarm/update/

import * as z from 'zod';
import { defineAction } from '../../../operations/action.ts';
import { optional } from '../../../operations/input.ts';
import { untilSeen } from '../../../operations/wait.ts';
import { Failure } from '../../../platform/failure.ts';
import { anyValue } from '../changes/attribution.ts';
import { findCluster } from '../find.ts';
import { hasSettings, isAutolocked, wantedInSpec } from '../settings.ts';
import { keepTheKey, noteUnlockKey } from './unlock-key.ts';
import { readToChange, type SpecDeps, sendSpec } from './write-swarm-spec.ts';

const whole = z.number().int();
const none = 'must be 0 or more';
const defaultHeartbeatSeconds = 5;

const externalCa = z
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

const input = z.object({
  cluster: z.string().min(1),
  externalCas: optional(z.array(externalCa).max(20)),
  autolock: optional(z.boolean()),
  certificateExpirySeconds: optional(
    whole.min(3_600, 'must be at least 3600; Docker accepts no certificate valid for less than an hour'),
  ),
  heartbeatPeriodSeconds: optional(
    whole
      .min(0, 'must be 0 or more; 0 is Docker’s default of 5 seconds')
      // Sent as 0 the managers keep the old period until another one leads (swarmkit manager/dispatcher/dispatcher.go).
      .transform((seconds) => seconds || defaultHeartbeatSeconds),
  ),
  taskHistoryLimit: optional(whole.min(-1, 'must be -1 or more; -1 keeps all tasks')),
  snapshotInterval: optional(whole.min(1, 'must be at least 1')),
  keepOldSnapshots: optional(whole.min(0, none)),
});

export const updateClusterAction = (deps: SpecDeps) =>
  defineAction({
    name: 'updateCluster',
    permission: 'cluster:update',
    input,
    named: ({ cluster }) => [{ kind: 'CLUSTER', name: cluster }],
    resolve: async ({ cluster: id, externalCas, ...wanted }, requester) => {
      if (externalCas === null && Object.values(wanted).every((value) => value === null))
        throw new Failure('BAD_USER_INPUT', 'input has no setting to change', 'set at least one');
      const cluster = findCluster(deps.clusters, id, deps.scopeOf, requester);
      return {
        clusterId: id,
        plan: { cluster: id, wanted, externalCas },
        targets: [{ kind: 'CLUSTER', id, name: cluster.name }],
        locks: [`spec:${id}`],
      };
    },
    reachable: ({ cluster }) => deps.read.reachable(cluster),
    validate: async ({ cluster: id, wanted }) => {
      const { swarm } = await readToChange(deps, id);
      return { warnings: wanted.autolock === true && !isAutolocked(swarm.spec) ? [keepTheKey(id)] : [] };
    },
    execute: (run, { cluster: id, wanted, externalCas }) =>
      run.each(async () => {
        const values = wantedInSpec(wanted);
        const answer = await run.step('update', id, () =>
          sendSpec(deps, run, id, { ...wanted, externalCas: externalCas ?? null }, [
            ...(externalCas ? [{ path: 'spec.CAConfig.ExternalCAs', value: anyValue }] : []),
            // Docker leaves out what is zero.
            ...values.flatMap(({ path, value }) => [
              { path: `spec.${path}`, value },
              ...(value === 0 ? [{ path: `spec.${path}`, value: null }] : []),
            ]),
            ...(wanted.autolock === null ? [] : [{ path: 'unlockKey', value: anyValue }]),
          ]),
        );
        await run.step('observe', id, async () => {
          await untilSeen(
            run,
            async () => hasSettings((await deps.read.fresh(id)).swarm.spec, wanted),
            () =>
              new Failure(
                answer ? 'NOT_OBSERVED' : 'OUTCOME_UNKNOWN',
                'the settings did not appear in the swarm in time',
                'check the settings; someone else may have changed them',
              ),
          );
          run.changed(
            id,
            answer?.changes ??
              values.map(({ path, value }) => ({ path: `spec.${path}`, old: null, new: value })),
          );
          const locks = answer?.changes.some(
            ({ path, new: now }) => path.endsWith('.AutoLockManagers') && now === true,
          );
          if (locks) await noteUnlockKey(deps.clusters, id, 'rotatedAt', deps.clock.now(), run.operation.id);
        });
      }),
  });
