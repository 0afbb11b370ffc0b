// The createEnrolment action, which creates an install command. With `join`, the line also joins its hosts.
import * as z from 'zod';
import { wholeCluster } from '../../../../shared/grants.ts';
import type { Permission } from '../../../../shared/permissions.ts';
import type { Principals } from '../../../access/principals.ts';
import type { Actor } from '../../../audit/actor.ts';
import type { GetClusterScope } from '../../../hosts/actions.ts';
import { allowSchema } from '../../../hosts/agents/allow-input.ts';
import type { LineTrust } from '../../../hosts/agents/line-trust.ts';
import { type Enrolments, enrolmentMinutes, newEnrolmentId } from '../../../hosts/enrolments.ts';
import { hostNameSchema } from '../../../hosts/host-name.ts';
import { defineAction } from '../../../operations/action.ts';
import { assertCallerPresent, runSingleTarget } from '../../../operations/action-result.ts';
import { optional } from '../../../operations/input.ts';
import { defineMutation } from '../../../operations/mutation.ts';
import { needsPermission } from '../../../operations/needs-permission.ts';
import { referenceSchema } from '../../../platform/reference-schema.ts';
import { checkWritable, findCluster, requireCluster } from '../../../swarm/clusters/find.ts';
import type { Clusters } from '../../../swarm/clusters/registry.ts';
import { nodeLabelsInputSchema } from '../../../swarm/nodes/labels.ts';
import { type UnpinnedDataDeps, warnAboutUnpinnedData } from './unpinned-data.ts';

const minutesPerDay = 24 * 60;
/** A line that joins is made for a group of machines. */
const defaultJoiningHosts = 100;

const joinSchema = z.object({
  cluster: referenceSchema,
  labels: nodeLabelsInputSchema,
  availability: optional(z.enum(['ACTIVE', 'PAUSE', 'DRAIN']), 'ACTIVE'),
  ephemeralMinutes: optional(
    z
      .int()
      .min(1, 'must be at least a minute')
      .max(30 * minutesPerDay, 'must be at most 30 days'),
  ),
});
type JoinInput = z.infer<typeof joinSchema>;

export const createEnrolmentMutation = defineMutation(
  'createEnrolment',
  'host:enrol',
  z
    .object({
      name: optional(hostNameSchema),
      hosts: optional(z.int().min(1).max(1_000)),
      minutes: optional(z.int().min(1), enrolmentMinutes),
      allow: optional(allowSchema, []),
      join: optional(joinSchema),
    })
    .refine(({ minutes, join }) => minutes <= (join ? 366 : 7) * minutesPerDay, {
      message: 'must be at most a week, or a year for an install command that joins its hosts',
      path: ['minutes'],
    }),
);

export type CreateEnrolmentDeps = UnpinnedDataDeps & {
  enrolments: Enrolments;
  clusters: Clusters;
  principals: Principals;
  scopeOf: GetClusterScope;
  getLineTrust: () => LineTrust;
};

/**
 * @param subject starts the refusal; by default, the settings that need the permissions do.
 * @throws Failure FORBIDDEN unless the actor could take each of the line's steps by hand.
 */
export const authorizeSteps = (
  deps: CreateEnrolmentDeps,
  actor: Actor,
  join: JoinInput,
  subject?: string,
): void => {
  const isEphemeral = join.ephemeralMinutes !== null;
  // A host that is in no cluster is visible only with a grant for all clusters.
  const steps: [isNeeded: boolean, activity: string, cluster: string | null, ...Permission[]][] = [
    [true, 'an install command that joins hosts', null, 'host:join'],
    [join.labels.length > 0, 'an install command that sets labels', join.cluster, 'node:label'],
    [
      join.availability !== 'ACTIVE',
      'an install command that sets the availability',
      join.cluster,
      'node:availability',
    ],
    [isEphemeral, 'an install command that removes its hosts', join.cluster, 'node:remove', 'host:update'],
  ];
  const refused = steps.flatMap(([isNeeded, activity, cluster, ...permissions]) => {
    const missing = permissions.filter(
      (name) => !deps.principals.authorize(actor, name, wholeCluster(cluster)),
    );
    return isNeeded && missing.length > 0 ? [{ activity, cluster, missing }] : [];
  });
  const [first, second] = refused;
  if (!first) return;
  const activity = subject ?? (second ? 'an install command with these settings' : first.activity);
  const permissions = refused.flatMap(({ missing }) => missing);
  throw needsPermission(deps, actor, wholeCluster(first.cluster), activity, ...permissions);
};

export const createEnrolmentAction = (deps: CreateEnrolmentDeps) =>
  defineAction({
    ...createEnrolmentMutation,
    traits: { stackAccess: 'none', issuesCredential: 'installCommand' },
    writes: null,
    writesServerData: true,
    resolve: async (input, requester) => {
      const id = newEnrolmentId();
      const targets = [{ kind: 'ENROLMENT', id, name: input.name ?? id }];
      if (input.join) findCluster(deps.clusters, input.join.cluster, deps.scopeOf, requester);
      return { clusterId: null, plan: { id, ...input }, targets };
    },
    validate: async ({ join }, { actor }) => {
      if (!join) return undefined;
      authorizeSteps(deps, actor, join);
      const cluster = requireCluster(deps.clusters, join.cluster);
      checkWritable(cluster);
      return { warnings: warnAboutUnpinnedData(deps, cluster, join.labels) };
    },
    // The plan of an operation that an earlier version accepted lacks `hosts`, `minutes` and `join`.
    execute: (run, { id, name, hosts, minutes = enrolmentMinutes, allow, join }) =>
      runSingleTarget(run, async () => {
        // An enrolment that was already created expires on its own.
        assertCallerPresent(run, 'enrolment secret');
        const { secret } = await deps.enrolments.create({
          id,
          hostName: name,
          hosts: hosts ?? (join ? defaultJoiningHosts : 1),
          minutes,
          createdById: run.operation.actor.id,
          join: join && {
            clusterId: join.cluster,
            labels: join.labels,
            availability: join.availability,
            ephemeralMinutes: join.ephemeralMinutes,
            trust: deps.getLineTrust(),
          },
        });
        return { id, secret, allow, isJoining: Boolean(join) };
      }),
  });
