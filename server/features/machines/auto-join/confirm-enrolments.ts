// The confirmEnrolments action, which ends the suspension of install commands after a restore.
import * as z from 'zod';
import { redactText } from '../../../../shared/redact.ts';
import { parseJoinSettings } from '../../../hosts/join-lines.ts';
import { assertAllClusters, selectEnrolment } from '../../../hosts/revoke-enrolment.ts';
import type { SuspendedEnrolment, SuspendedEnrolments } from '../../../hosts/suspended-enrolments.ts';
import { defineAction } from '../../../operations/action.ts';
import { optional } from '../../../operations/input.ts';
import { defineMutation } from '../../../operations/mutation.ts';
import type { Warning } from '../../../operations/operation.ts';
import { markUnchanged } from '../../../operations/unchanged.ts';
import { referenceSchema } from '../../../platform/reference-schema.ts';
import { authorizeSteps, type CreateEnrolmentDeps } from './create-enrolment.ts';

export const confirmEnrolmentsMutation = defineMutation(
  'confirmEnrolments',
  'host:enrol',
  z.object({ ids: optional(z.array(referenceSchema).min(1).max(1_000)) }),
);

export type ConfirmEnrolmentsDeps = CreateEnrolmentDeps & { suspendedEnrolments: SuspendedEnrolments };

const nothingChanged = (message: string, target: string | null): Warning => ({
  code: 'NOTHING_CHANGED',
  message,
  target,
});

export const confirmEnrolmentsAction = (deps: ConfirmEnrolmentsDeps) => {
  const { enrolments, suspendedEnrolments, scopeOf } = deps;

  const findEnrolments = async (references: readonly string[]): Promise<SuspendedEnrolment[]> => {
    const found = new Map<string, SuspendedEnrolment>();
    for (const reference of references) {
      const enrolment = selectEnrolment(reference, await enrolments.findByReference(reference));
      found.set(enrolment.id, enrolment);
    }
    return [...found.values()];
  };

  return defineAction({
    ...confirmEnrolmentsMutation,
    traits: { stackAccess: 'none', issuesCredential: 'installCommand' },
    writes: null,
    writesServerData: true,
    namedTargets: ({ ids }) => (ids ?? []).map((id) => ({ kind: 'ENROLMENT', name: redactText(id) })),
    resolve: async ({ ids }, requester) => {
      assertAllClusters(scopeOf(requester), 'confirming an install command');
      const found = ids === null ? suspendedEnrolments.list() : await findEnrolments(ids);
      return {
        clusterId: null,
        plan: { ids: found.map(({ id }) => id) },
        targets: found.map(({ id, hostName }) => ({ kind: 'ENROLMENT', id, name: hostName ?? id })),
        locks: found.map(({ id }) => `enrolment:${id}`),
      };
    },
    validate: async ({ ids }, { actor }) => {
      if (ids.length === 0) return { warnings: [nothingChanged('no install command is suspended', null)] };
      const warnings: Warning[] = [];
      for (const id of ids) {
        const enrolment = await enrolments.find(id);
        if (!enrolment || !suspendedEnrolments.has(id)) {
          const state = enrolment?.revokedAt ? 'stays revoked' : 'is not suspended';
          warnings.push(nothingChanged(`the install command ${id} ${state}`, id));
          continue;
        }
        // The caller must have been able to create the install command.
        const join = parseJoinSettings(enrolment);
        const subject = `confirming the install command ${id}`;
        if (join) authorizeSteps(deps, actor, { ...join, cluster: join.clusterId }, subject);
      }
      return { warnings };
    },
    execute: (run) =>
      run.forEachTarget(async (target) => {
        const { id } = target;
        if (id === null || !suspendedEnrolments.has(id)) return markUnchanged(run, target);
        await enrolments.confirm(id);
        run.changed(id, [{ path: 'isSuspended', old: true, new: false }]);
      }),
  });
};
