// The actions that create and delete silences.
import * as z from 'zod';
import { type Place, wholeCluster } from '../../../../shared/grants.ts';
import type { Principals } from '../../../access/principals.ts';
import type { Actor, Requester } from '../../../audit/actor.ts';
import { defineAction } from '../../../operations/action.ts';
import { runSingleTarget } from '../../../operations/action-result.ts';
import { optional } from '../../../operations/input.ts';
import { defineMutation } from '../../../operations/mutation.ts';
import { Failure, invalidInput } from '../../../platform/failure.ts';
import { uuidv7 } from '../../../platform/ids.ts';
import { referenceSchema } from '../../../platform/reference-schema.ts';
import type { ClusterDeps } from '../../../swarm/clusters/deps.ts';
import { findCluster, listClustersInScope } from '../../../swarm/clusters/find.ts';
import { getStackName } from '../../../swarm/clusters/object-rules/stack-scope.ts';
import { requireOnlyCluster } from '../../../swarm/clusters/reference.ts';
import { listNodeIdsByHostname } from '../../../swarm/nodes/reference.ts';
import type { SwarmState } from '../../../swarm/services/state.ts';
import type { Silence, Silences } from './silences.ts';
import type { Problems } from './watch.ts';

export type SilenceDeps = Pick<ClusterDeps, 'clusters' | 'hosts' | 'scopeOf' | 'clock'> & {
  principals: Pick<Principals, 'authorize'>;
  state: SwarmState;
  problems: Pick<Problems, 'list'>;
  silences: Silences;
};

const maxSilences = 1_000;
/** One team must not use up the shared limit. */
const maxSilencesInStacks = 100;
const maxSeconds = 30 * 86_400;

/** The id of a problem contains names, and a stack is the value of a label, so both can be longer than a reference. */
const longReferenceSchema = optional(z.string().trim().min(1).max(500));
const inputSchema = z
  .object({
    problem: longReferenceSchema,
    cluster: optional(referenceSchema),
    node: optional(referenceSchema),
    stack: longReferenceSchema,
    seconds: z
      .number()
      .min(1, 'must be at least 1')
      .max(maxSeconds, `must be at most ${maxSeconds} (30 days)`),
  })
  .refine(
    ({ problem, cluster, node, stack }) =>
      [problem, node, stack].filter(Boolean).length === 1 || (cluster && !problem && !node && !stack),
    { path: ['problem'], message: 'name one problem, node or stack, or only a cluster' },
  );

const isInScope = (clusterId: string | null, scope: readonly string[] | null): boolean =>
  scope === null || (clusterId !== null && scope.includes(clusterId));

/** @throws Failure NOT_FOUND, AMBIGUOUS_REFERENCE */
const resolveSubject = (
  { clusters, hosts, scopeOf, state, problems }: SilenceDeps,
  { problem, cluster, node, stack }: z.infer<typeof inputSchema>,
  requester: Requester,
): Pick<Silence, 'kind' | 'subjectId' | 'subjectName' | 'clusterId' | 'stack' | 'maxSeverity'> => {
  const scope = scopeOf(requester);
  if (problem !== null) {
    const found = problems.list().find(({ id, clusterId }) => id === problem && isInScope(clusterId, scope));
    if (!found) throw new Failure('NOT_FOUND', `no problem ${problem}`, 'list their ids: skep problems -q');
    // A silenced warning must not hide the error that it turns into, such as a lost quorum.
    const { clusterId, what, severity, stack = null } = found;
    return {
      kind: 'PROBLEM',
      subjectId: problem,
      subjectName: what,
      clusterId,
      stack,
      maxSeverity: severity,
    };
  }
  const found =
    cluster === null
      ? requireOnlyCluster(listClustersInScope(clusters, scope))
      : findCluster(clusters, cluster, scopeOf, requester);
  const base = { clusterId: found.id, stack: null, maxSeverity: 'ERROR' as const };
  if (stack !== null) {
    if (!state.services(found.id).some((service) => getStackName(service) === stack))
      throw new Failure('NOT_FOUND', `no stack ${stack}`, 'list them: skep stack ls');
    return { ...base, kind: 'STACK', stack, subjectId: stack, subjectName: stack };
  }
  if (node === null) return { ...base, kind: 'CLUSTER', subjectId: found.id, subjectName: found.name };
  const [id, other] = found.nodes.has(node) ? [node] : listNodeIdsByHostname(hosts, [found], node);
  if (id === undefined) throw new Failure('NOT_FOUND', `no node ${node}`, 'list them: skep node ls');
  if (other) throw new Failure('AMBIGUOUS_REFERENCE', `${node} fits several nodes`, 'use the id');
  return { ...base, kind: 'NODE', subjectId: id, subjectName: found.nodes.get(id)?.hostname ?? id };
};

/** @throws Failure TOO_MANY */
const assertRoomForSilence = (
  { silences, principals }: SilenceDeps,
  actor: Actor,
  clusterId: string | null,
): void => {
  const tooMany = (message: string): Failure =>
    new Failure('TOO_MANY', `${message}, which is the limit`, 'delete one: skep silence rm SILENCE');
  const all = silences.list();
  if (all.length >= maxSilences) throw tooMany(`there are already ${maxSilences} silences`);
  const isAllowed = (place: Place): boolean => principals.authorize(actor, 'problem:silence', place);
  if (isAllowed(wholeCluster(clusterId))) return;
  const inStacks = all.filter(
    ({ clusterId: cluster, stack }) => stack !== null && isAllowed({ cluster, stack }),
  );
  if (inStacks.length >= maxSilencesInStacks)
    throw tooMany(`your stacks already have ${maxSilencesInStacks} silences`);
};

export const createSilenceMutation = defineMutation('createSilence', 'problem:silence', inputSchema);

export const createSilenceAction = (deps: SilenceDeps) =>
  defineAction({
    ...createSilenceMutation,
    traits: { stackAccess: 'self' },
    writes: null,
    writesServerData: true,
    resolve: async (input, requester) => {
      const subject = resolveSubject(deps, input, requester);
      const id = uuidv7();
      const until = new Date(deps.clock.now().getTime() + input.seconds * 1_000).toISOString();
      return {
        clusterId: subject.clusterId,
        stacks: [subject.stack],
        plan: { ...subject, id, until },
        targets: [{ kind: 'SILENCE', id, name: subject.subjectName }],
        locks: ['silences'],
      };
    },
    validate: async (_, { reason, dryRun, actor, clusterId }) => {
      if (reason === null && !dryRun)
        throw invalidInput('input.reason', 'a silence requires a reason', 'say why notifications are muted');
      assertRoomForSilence(deps, actor, clusterId);
    },
    execute: (run, plan) =>
      runSingleTarget<{ id: string }>(run, async () => {
        const { reason, actor, startedAt } = run.operation;
        await deps.silences.create({
          ...plan,
          until: new Date(plan.until),
          reason: reason ?? '',
          createdBy: actor.name,
          createdAt: startedAt,
        });
        run.changed(plan.id, [{ path: 'until', old: null, new: plan.until }]);
        return { id: plan.id };
      }),
  });

export const deleteSilenceMutation = defineMutation(
  'deleteSilence',
  'problem:silence',
  z.object({ id: referenceSchema }),
);

export const deleteSilenceAction = (deps: SilenceDeps) =>
  defineAction({
    ...deleteSilenceMutation,
    traits: { stackAccess: 'self' },
    writes: null,
    writesServerData: true,
    namedTargets: ({ id }) => [{ kind: 'SILENCE', name: id }],
    resolve: async ({ id }, requester) => {
      const scope = deps.scopeOf(requester);
      const found = deps.silences
        .list()
        .find((other) => other.id === id && isInScope(other.clusterId, scope));
      if (!found) throw new Failure('NOT_FOUND', `no silence ${id}`, 'list them: skep silence ls');
      return {
        clusterId: found.clusterId,
        stacks: [found.stack],
        plan: { id },
        targets: [{ kind: 'SILENCE', id, name: found.subjectName }],
        locks: ['silences'],
      };
    },
    execute: (run, { id }) => run.forEachTarget(() => deps.silences.remove(id)),
  });
