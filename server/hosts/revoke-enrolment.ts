// The action that revokes an enrolment.

import * as z from 'zod';
import type { Clock } from '../../shared/clock.ts';
import { formatNames } from '../../shared/format-names.ts';
import { redactText } from '../../shared/redact.ts';
import { plural } from '../../shared/wording.ts';
import { defineAction } from '../operations/action.ts';
import { defineMutation } from '../operations/mutation.ts';
import type { Warning } from '../operations/operation.ts';
import { Failure } from '../platform/failure.ts';
import { nextStep, stepView } from '../platform/next-step.ts';
import { referenceSchema } from '../platform/reference-schema.ts';
import { remedies } from '../platform/remedies.ts';
import { skep } from '../platform/steps/skep.ts';
import type { GetClusterScope } from './actions.ts';
import { type Enrolment, type Enrolments, minIdPrefixLength } from './enrolments.ts';
import type { Host } from './host.ts';
import { formatHosts, listJoinTokenWarnings } from './revocation-warnings.ts';

const revokeUnknownHostsStep = nextStep(
  'Revoke any host that you do not know',
  skep.revokeHost('HOST'),
  stepView('NODES'),
);

const formatEnrolments = (enrolments: readonly Enrolment[]): string =>
  formatNames(enrolments.map(({ id, hostName }) => (hostName === null ? id : `${id} (${hostName})`)));

/** @throws Failure NOT_FOUND, AMBIGUOUS_REFERENCE */
export const selectEnrolment = (reference: string, matches: readonly Enrolment[]): Enrolment => {
  const [first, second] = matches;
  const name = redactText(reference);
  if (!first) {
    const isShortPrefix = reference.length < minIdPrefixLength && /^[0-9a-f]+$/.test(reference);
    const note = isShortPrefix ? `; the start of an id needs at least ${minIdPrefixLength} characters` : '';
    throw new Failure('NOT_FOUND', `no install command ${name}${note}`, remedies.listEnrolments);
  }
  if (second)
    throw new Failure(
      'AMBIGUOUS_REFERENCE',
      `${name} matches ${matches.length} install commands: ${formatEnrolments(matches)}`,
      'use the full id',
    );
  return first;
};

/**
 * Enrolments belong to no cluster. Call it before the lookup, so that a refusal does not reveal which ones exist.
 * @throws Failure FORBIDDEN
 */
export const assertAllClusters = (scope: readonly string[] | null, activity: string): void => {
  if (scope !== null)
    throw new Failure(
      'FORBIDDEN',
      `${activity} requires the permission host:enrol for all clusters`,
      'use a key or an account that is not limited to clusters',
    );
};

const listHostWarnings = (id: string, hosts: readonly Host[]): Warning[] => {
  const warnings: Warning[] = [];
  const active = hosts.filter(({ revokedAt }) => revokedAt === null);
  if (active.length > 0)
    warnings.push({
      code: 'HOSTS_REMAIN',
      message: `the install command added ${plural(active.length, 'host')}, which Skep still accepts: ${formatHosts(active)}. Revoke any that you do not know: skep host revoke HOST`,
      title: `the install command added ${plural(active.length, 'host')}, which Skep still accepts: ${formatHosts(active)}`,
      nextSteps: [revokeUnknownHostsStep],
      target: id,
    });
  return [...warnings, ...listJoinTokenWarnings(id, hosts)];
};

export const revokeEnrolmentMutation = defineMutation(
  'revokeEnrolment',
  'host:enrol',
  z.object({ id: referenceSchema }),
);

export const revokeEnrolmentAction = ({
  enrolments,
  scopeOf,
  clock,
}: {
  enrolments: Enrolments;
  scopeOf: GetClusterScope;
  clock: Clock;
}) =>
  defineAction({
    ...revokeEnrolmentMutation,
    traits: { stackAccess: 'none' },
    writes: null,
    writesServerData: true,
    namedTargets: ({ id }) => [{ kind: 'ENROLMENT', name: redactText(id) }],
    resolve: async ({ id: reference }, requester) => {
      assertAllClusters(scopeOf(requester), 'revoking an install command');
      const { id, hostName } = selectEnrolment(reference, await enrolments.findByReference(reference));
      return {
        clusterId: null,
        plan: { id, knownHostIds: [] as string[] },
        targets: [{ kind: 'ENROLMENT', id, name: hostName ?? id }],
        locks: [`enrolment:${id}`],
      };
    },
    validate: async (plan) => {
      const { id } = plan;
      const enrolment = await enrolments.find(id);
      const hosts = enrolment ? enrolments.listHosts(enrolment) : [];
      plan.knownHostIds = hosts.map((host) => host.id);
      const warnings = listHostWarnings(id, hosts);
      if (enrolment?.revokedAt) {
        const message = `the install command was already revoked at ${enrolment.revokedAt.toISOString()}, so nothing changes`;
        warnings.unshift({ code: 'NOTHING_CHANGED', message, target: id });
      }
      return { warnings };
    },
    execute: (run, { id, knownHostIds }) =>
      run.forEachTarget(async () => {
        const now = clock.now();
        if (await enrolments.revoke(id, now))
          run.changed(id, [{ path: 'revokedAt', old: null, new: now.toISOString() }]);
        // Enrolling takes no lock, so a host can be added between the validation and the write.
        const enrolment = await enrolments.find(id);
        const known = new Set(knownHostIds);
        const late = (enrolment ? enrolments.listHosts(enrolment) : []).filter((host) => !known.has(host.id));
        if (late.length > 0)
          run.warn({
            code: 'HOSTS_REMAIN',
            message: `just before it was revoked, the install command added ${formatHosts(late)}. Revoke any host that you do not know: skep host revoke HOST`,
            title: `just before it was revoked, the install command added ${formatHosts(late)}`,
            nextSteps: [revokeUnknownHostsStep],
            target: null,
          });
      }),
  });
