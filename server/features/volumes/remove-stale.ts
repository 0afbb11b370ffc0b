// The removeStaleVolume action: deletes the outdated source of a volume that was moved.

import * as z from 'zod';
import { sh } from '../../../shared/shell-quote.ts';
import { toCommandFailure } from '../../hosts/agents/command-result.ts';
import { getUnreachableFailure, type Host } from '../../hosts/host.ts';
import { defineAction, type Run } from '../../operations/action.ts';
import { defineMutation } from '../../operations/mutation.ts';
import type { Guard, Warning } from '../../operations/operation.ts';
import { Failure, remedy } from '../../platform/failure.ts';
import { withMessage } from '../../platform/finding.ts';
import { formatNames } from '../../platform/format-names.ts';
import { nextStep } from '../../platform/next-step.ts';
import type { ClusterDeps } from '../../swarm/clusters/deps.ts';
import { findWritableCluster } from '../../swarm/clusters/find.ts';
import { readNodeResources } from '../../swarm/nodes/impact/read-resources.ts';
import { getServiceLock } from '../../swarm/services/deps.ts';
import { findCurrentCopy, isStaleCopy, type StaleCopy } from '../../swarm/services/inventory/stale-copies.ts';
import { checkDiskCommandAllowed } from '../usage/disk.ts';
import type { VolumeDeps } from './volumes.ts';

type Deps = VolumeDeps & Pick<ClusterDeps, 'scopeOf'>;
type Plan = { clusterId: string; hostId: string; volume: string };

const workTimeoutMs = 900_000;
const listStep = nextStep('List the stale copies', 'skep volume ls --filter stale=true');

export const removeStaleVolumeMutation = defineMutation(
  'removeStaleVolume',
  'host:prune',
  z.object({
    cluster: z.string().min(1),
    volume: z.string().trim().min(1).max(255),
    node: z.string().trim().min(1).nullish(),
  }),
);

export const removeStaleVolumeAction = (deps: Deps) => {
  const { hosts, commands, dataTracker } = deps;

  const listCopies = (clusterId: string, volume: string): StaleCopy[] =>
    dataTracker
      .listInCluster(clusterId)
      .filter(isStaleCopy)
      .filter(({ kind, source }) => kind === 'VOLUME' && source === volume);

  /** The host counts, because the machine may have left the swarm. */
  const findHost = (clusterId: string, volume: string, ref: string | null): Host => {
    const copies = listCopies(clusterId, volume);
    const isNamed = ({ nodeId, hostname, hostId }: StaleCopy): boolean =>
      [nodeId, hostname, hostId, hosts.find(hostId ?? '')?.name].some(
        (name) => name?.toLowerCase() === ref?.toLowerCase(),
      );
    const matches = ref === null ? copies : copies.filter(isNamed);
    const [first] = matches;
    if (!first)
      throw new Failure(
        'NOT_FOUND',
        `there is no stale copy of the volume ${volume}${ref === null ? '' : ` on ${ref}`}`,
        remedy(
          'only the source of a move can be removed this way; pruneHosts removes any unused volume',
          listStep,
          nextStep(
            'Or remove any unused volume while you prune its host',
            sh`skep host prune HOST --volumes ${volume}`,
          ),
        ),
      );
    if (matches.some(({ nodeId }) => nodeId !== first.nodeId))
      throw new Failure(
        'AMBIGUOUS_REFERENCE',
        `${volume} has stale copies on ${formatNames([...new Set(matches.map(({ hostname }) => hostname))].sort())}`,
        remedy('name the node', nextStep('Name the node', sh`skep volume rm ${volume} --node NODE`)),
      );
    const host = hosts.find(first.hostId ?? '');
    if (!host)
      throw new Failure('HOST_OFFLINE', `node ${first.hostname} has no agent`, 'add its host: skep host add');
    return host;
  };

  /** Returns the names of the ended tasks' containers, which keep the engine from deleting the volume. Null if it is gone. */
  const readHolders = async ({ hostId, volume }: Plan, hostname: string): Promise<string[] | null> => {
    const { volumes } = await commands.read(hostId, { kind: 'ReadVolumes' });
    const containers = volumes.find(({ name }) => name === volume)?.containers;
    const user = containers?.find(({ isRunning, serviceId }) => isRunning !== false || serviceId === null);
    if (user)
      throw new Failure(
        'IN_USE',
        `the container ${user.name} uses ${volume} on ${hostname}`,
        user.serviceId
          ? 'see: skep problems'
          : sh`if it is not needed, run on ${hostname}: docker rm ${user.name}`,
      );
    return containers?.map(({ name }) => name) ?? null;
  };

  const requireCopy = ({ clusterId, hostId, volume }: Plan): StaleCopy => {
    const copy = listCopies(clusterId, volume).find((record) => record.hostId === hostId);
    if (!copy)
      throw new Failure(
        'NOT_FOUND',
        `${volume} is no longer a stale copy`,
        remedy('list the volumes', listStep),
      );
    return copy;
  };

  /** The stale copy may be all that is left of the data. */
  const checkCurrentCopy = async ({ clusterId, volume }: Plan, copy: StaleCopy): Promise<Guard[]> => {
    const current = findCurrentCopy(dataTracker.listInCluster(clusterId), copy);
    const resources =
      current &&
      (await readNodeResources(deps, current.nodeId, { volumes: [volume], paths: [], images: [] }));
    if (resources?.volumes.some(({ name }) => name === volume)) return [];
    const title = !current
      ? `Skep knows no current copy of ${volume}, so the one on ${copy.hostname} may be the last`
      : resources
        ? `${current.hostname} no longer has ${volume}, so the copy on ${copy.hostname} may be the last`
        : `Skep cannot confirm that ${current.hostname} still has the current copy of ${volume}`;
    return [
      withMessage({
        guard: 'LOCAL_DATA',
        title,
        nextSteps: [nextStep('See where the volume is', sh`skep volume ls --filter ${`name=${volume}`}`)],
      }),
    ];
  };

  const warnAboutDeletion = ({ source, hostname, hostId, serviceName, stale }: StaleCopy): Warning => {
    const title = stale.isModified
      ? `${serviceName} has run on the stale copy of ${source} on ${hostname}, and what it wrote there cannot be restored`
      : `the stale copy of ${source} on ${hostname} cannot be restored`;
    return { code: 'LOCAL_DATA', target: hostId, title, message: title };
  };

  const remove = async (run: Run, plan: Plan): Promise<void> => {
    const { clusterId, hostId, volume } = plan;
    const hostname = hosts.find(hostId)?.name ?? hostId;
    const containers = await readHolders(plan, hostname);
    if (containers) {
      requireCopy(plan);
      await run.step('remove', hostId, async () => {
        const response = await commands.execute({
          run,
          hostId,
          step: 'remove',
          body: { kind: 'FreeDisk', containers, images: [], volumes: [volume], buildCache: 'none' },
          workTimeoutMs,
        });
        if (response.outcome !== 'DONE') throw toCommandFailure(response);
        const kept = response.result.kept.find(({ name }) => name === volume);
        if (kept) throw new Failure('IN_USE', `${volume} stays on ${hostname}: ${kept.reason}`, 'try again');
      });
    }
    const startedAt = run.clock.now();
    if (await readHolders(plan, hostname))
      throw new Failure('NOT_OBSERVED', `${volume} is still on ${hostname}`, 'run it again');
    run.observed(startedAt);
    await dataTracker.forgetStaleCopy(clusterId, hostId, volume);
    run.changed(hostId, [{ path: `volumes.${volume}`, old: true, new: false }]);
  };

  return defineAction({
    ...removeStaleVolumeMutation,
    affectsTasks: false,
    resolve: async ({ cluster, volume, node }, requester) => {
      const { id: clusterId } = findWritableCluster(deps, cluster, requester);
      const { id: hostId, name } = findHost(clusterId, volume, node ?? null);
      const serviceIds = listCopies(clusterId, volume).flatMap(({ serviceId }) => serviceId ?? []);
      return {
        clusterId,
        plan: { clusterId, hostId, volume },
        targets: [{ kind: 'HOST', id: hostId, name }],
        // A move or an accepted copy would make this volume the current one.
        locks: [`disk:${hostId}`, ...serviceIds.map(getServiceLock)],
      };
    },
    isReachable: async ({ hostId }) => deps.agentConnections.get(hostId) !== null,
    validate: async (plan) => {
      const copy = requireCopy(plan);
      const host = hosts.find(plan.hostId);
      if (!host) throw new Failure('NOT_FOUND', `no host ${plan.hostId}`);
      const refusal =
        getUnreachableFailure(host, deps.agentConnections.get(host.id) !== null) ??
        checkDiskCommandAllowed(deps.agentConnections, host, 'FreeDisk');
      if (refusal) throw refusal;
      if (!(await readHolders(plan, host.name))) return {};
      return { guards: await checkCurrentCopy(plan, copy), warnings: [warnAboutDeletion(copy)] };
    },
    execute: (run, plan) => run.forEachTarget(() => remove(run, plan)),
  });
};
