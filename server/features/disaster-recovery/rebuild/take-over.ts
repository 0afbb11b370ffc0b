// Gives the new cluster everything that refers to the lost one. It comes last, because pipelines and syncs would
// otherwise create services without their data. Each part can be repeated.
import { isDeepStrictEqual } from 'node:util';
import type { Grants } from '../../../access/grants.ts';
import type { Run } from '../../../operations/action.ts';
import { markDissolved } from '../../../swarm/membership/dissolve.ts';
import { pauseSource } from '../../deploy/git/follow/pause.ts';
import type { GitSource } from '../../deploy/git/follow/source.ts';
import { listLostHosts } from '../recovery/lost-hosts.ts';
import { type RebuildContext, replaceIds } from './context.ts';
import type { RebuildDeps } from './deps.ts';
import { getConstraints, listFollowUps, pauseReason } from './follow-ups.ts';
import { moveJoinLines } from './join-lines.ts';
import { movePins } from './pins.ts';

/**
 * Returns the followed stacks that will differ from their files.
 * @param placed the names of the services that are about to get other constraints or empty volumes.
 */
export const listSourcesToPause = (
  { gitSources }: RebuildDeps,
  { from, lost, current, options }: RebuildContext,
  placed: readonly string[] = [],
): GitSource[] => {
  const differing = lost.services.filter((service) => {
    const { name, obstacle } = service;
    const existing = current.services.find((other) => other.name === name);
    if (existing) return !isDeepStrictEqual(getConstraints(existing), getConstraints(service));
    return obstacle !== null || options.skip.includes(name) || placed.includes(name);
  });
  return gitSources
    .list(from.id)
    .filter((source) => !source.pause && differing.some(({ stack }) => stack === source.stack));
};

const moveGrants = async (
  { apiKeys, accounts, users }: RebuildDeps,
  run: Run,
  { from, into }: RebuildContext,
): Promise<void> => {
  const holders = [
    ...apiKeys.list().map((key) => ({ ...key, save: apiKeys.setGrants })),
    ...accounts.list().map((account) => ({
      ...account,
      save: (id: string, grants: Grants) => accounts.change(id, { grants }),
    })),
    ...users.list().map((user) => ({ ...user, save: users.setGrants })),
  ];
  for (const { id, grants, save } of holders) {
    if (!grants.some(({ clusters }) => clusters?.includes(from.id))) continue;
    await save(
      id,
      grants.map((grant) => ({
        ...grant,
        clusters: grant.clusters && [
          ...new Set(grant.clusters.map((item) => (item === from.id ? into.id : item))),
        ],
      })),
    );
    run.changed(id, [{ path: 'grants.clusters', old: from.id, new: into.id }]);
  }
};

/** A channel keeps the old cluster too, so that it learns of the end of its problems. */
const extendWebhooks = async (
  { webhooks }: RebuildDeps,
  run: Run,
  { from, into }: RebuildContext,
): Promise<void> => {
  for (const { id, clusters } of webhooks.list()) {
    if (!clusters?.includes(from.id) || clusters.includes(into.id)) continue;
    await webhooks.change(id, (before) => before.clusters && { clusters: [...before.clusters, into.id] });
    run.changed(id, [{ path: 'clusters', old: clusters, new: [...clusters, into.id] }]);
  }
};

const moveApprovals = async (
  { approvals }: RebuildDeps,
  { from, into, newIds }: RebuildContext,
): Promise<void> => {
  const old = approvals.list(from.id);
  const moved = old.map((approval) => ({
    ...approval,
    clusterId: into.id,
    objectId: newIds.get(approval.objectId ?? '') ?? approval.objectId,
  }));
  if (old.length > 0)
    await approvals.replace(
      old.map(({ id }) => id),
      moved,
    );
};

const moveRepositories = async (deps: RebuildDeps, run: Run, context: RebuildContext): Promise<void> => {
  const { repositories, gitSources } = deps;
  const { from, into } = context;
  for (const { id } of listSourcesToPause(deps, context)) await pauseSource(gitSources, id, run, pauseReason);
  for (const repository of repositories.listStored(from.id)) {
    await repositories.save({ ...repository, clusterId: into.id });
    repositories.fetchInBackground(repository.id);
  }
  for (const { id, stack } of gitSources.list(from.id))
    if (!gitSources.find(into.id, stack)) await gitSources.update(id, () => ({ clusterId: into.id }));
};

const takeName = async (
  { clusters, rebuilds }: RebuildDeps,
  run: Run,
  { from, into }: RebuildContext,
): Promise<void> => {
  const record = rebuilds.find(from.id);
  if (!record || record.isTakenOver) return;
  const { name } = record;
  const isTaken = (candidate: string): boolean =>
    clusters.list().some((cluster) => cluster.name === candidate);
  let formerName = `${name}-lost`;
  for (let number = 2; isTaken(formerName); number += 1) formerName = `${name}-lost-${number}`;
  if (from.name === name) await clusters.change(from.id, () => ({ name: formerName }), run.operation.id);
  if (!isTaken(name)) await clusters.change(into.id, () => ({ name }), run.operation.id);
  run.changed(into.id, [{ path: 'name', old: into.name, new: name }]);
};

/** The silence of a retired host is no alarm. */
const retireLostHosts = async (deps: RebuildDeps, run: Run, { from }: RebuildContext): Promise<void> => {
  const record = deps.rebuilds.find(from.id);
  for (const { id, retiredAt } of record ? listLostHosts(deps, record) : [])
    if (!retiredAt) await deps.hosts.change(id, { retiredAt: deps.clock.now() }, run.operation.id);
};

export const takeOver = async (deps: RebuildDeps, run: Run, context: RebuildContext): Promise<void> => {
  const { from, into, newIds } = context;
  await markDissolved(deps, run, from.id);
  await retireLostHosts(deps, run, context);
  await deps.versions.move(from.id, into.id, (json) => JSON.stringify(replaceIds(json, newIds)));
  await deps.boundVolumes.copy(from.id, into.id);
  await moveApprovals(deps, context);
  await movePins(deps, run, context);
  await extendWebhooks(deps, run, context);
  await moveRepositories(deps, run, context);
  await moveJoinLines(deps, context);
  await takeName(deps, run, context);
  // Subscribers reconnect as soon as their grants change, and must find the new cluster under the old name.
  await moveGrants(deps, run, context);
  await deps.rebuilds.update(
    from.id,
    (record) => record && { ...record, isTakenOver: true, followUps: listFollowUps(deps, context, record) },
  );
};
