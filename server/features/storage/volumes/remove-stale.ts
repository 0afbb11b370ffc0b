// The removeStaleVolume action: deletes a copy of a volume that is not the current one.

import * as z from 'zod';
import type { CommandBodyOf } from '../../../../protocol/commands.ts';
import { sh } from '../../../../shared/shell-quote.ts';
import { toCommandFailure } from '../../../hosts/agents/command-result.ts';
import { allowsVolumes } from '../../../hosts/agents/volume-access.ts';
import { getUnreachableFailure, type Host } from '../../../hosts/host.ts';
import { defineAction, type Run } from '../../../operations/action.ts';
import { defineMutation } from '../../../operations/mutation.ts';
import { Failure } from '../../../platform/failure.ts';
import { referenceSchema } from '../../../platform/reference-schema.ts';
import type { ClusterDeps } from '../../../swarm/clusters/deps.ts';
import { findWritableCluster } from '../../../swarm/clusters/find.ts';
import { getStackName } from '../../../swarm/clusters/object-rules/stack-scope.ts';
import { listNodeIdsByName } from '../../../swarm/nodes/reference.ts';
import type { DataRecord } from '../../../swarm/services/data/inventory/record.ts';
import { findStackOfRemovedService } from '../../../swarm/services/data/pins/resolve.ts';
import { getServiceLock, type ServicesDeps } from '../../../swarm/services/deps.ts';
import { hasNotEnded } from '../../../swarm/tasks/tasks.ts';
import { checkDiskCommandAllowed } from '../../inspect/usage/disk.ts';
import { checkLastCopy } from './check-last-copy.ts';
import {
  findHostWithCopy,
  listRecords,
  listRemovableCopies,
  type VolumeRef,
  warnAboutDeletion,
} from './removable-copies.ts';
import type { VolumeDeps } from './volumes.ts';

type Plan = VolumeRef & { hostId: string };
type Container = { name: string; serviceId: string | null };

const workTimeoutMs = 900_000;

export const removeStaleVolumeMutation = defineMutation(
  'removeStaleVolume',
  'host:prune',
  z.object({
    cluster: referenceSchema,
    volume: referenceSchema,
    node: referenceSchema.nullish(),
  }),
);

export const removeStaleVolumeAction = (
  deps: VolumeDeps & Pick<ClusterDeps, 'scopeOf'> & Pick<ServicesDeps, 'versions'>,
) => {
  const { hosts, commands, agentConnections, dataTracker } = deps;

  /** @throws Failure NOT_FOUND, HOST_OFFLINE, NOT_ALLOWED */
  const requireHost = ({ hostId }: Plan): Host => {
    const host = hosts.find(hostId);
    if (!host) throw new Failure('NOT_FOUND', `no host ${hostId}`);
    const refusal =
      getUnreachableFailure(host, agentConnections.get(hostId) !== null) ??
      checkDiskCommandAllowed(agentConnections, host, allowsVolumes(host) ? 'ReadDisk' : 'FreeDisk');
    if (refusal) throw refusal;
    return host;
  };

  const requireCopy = (plan: Plan): DataRecord => {
    const copy = listRemovableCopies(deps, plan).find(({ hostId }) => hostId === plan.hostId);
    if (!copy)
      throw new Failure('NOT_FOUND', `${plan.volume} is no longer a stale copy`, 'see: skep volume ls');
    return copy;
  };

  /**
   * Returns the containers of ended tasks, which keep the engine from deleting the volume. Null if the volume is gone.
   * @throws Failure IN_USE
   */
  const readEndedContainers = async (
    { id, name: hostName }: Host,
    volume: string,
  ): Promise<Container[] | null> => {
    const { volumes } = await commands.read(id, { kind: 'ReadVolumes' });
    const containers = volumes.find(({ name }) => name === volume)?.containers;
    const user = containers?.find(({ isRunning, serviceId }) => isRunning !== false || serviceId === null);
    if (user)
      throw new Failure(
        'IN_USE',
        `the container ${user.name} uses ${volume} on ${hostName}`,
        user.serviceId
          ? 'see: skep problems'
          : sh`if it is not needed, run on ${hostName}: docker rm ${user.name}`,
      );
    return containers ?? null;
  };

  /** Docker names a container after its task. */
  const hasTaskEnded = (clusterId: string, { name, serviceId }: Container): boolean =>
    deps.state
      .tasks(clusterId, serviceId ?? '')
      .some((task) => name.endsWith(`.${task.id}`) && !hasNotEnded(task));

  const deleteVolume = async (run: Run, host: Host, plan: Plan, containers: Container[]): Promise<void> => {
    const { clusterId, volume } = plan;
    const execute = async (
      step: string,
      body: CommandBodyOf<'FreeDisk'> | CommandBodyOf<'RemoveVolume'>,
    ): Promise<void> => {
      const response = await commands.execute({ run, hostId: host.id, step, workTimeoutMs, body });
      if (response.outcome !== 'DONE') throw toCommandFailure(response);
    };
    const freeDisk = (step: string, removed: Container[], volumes: string[]): Promise<void> =>
      execute(step, {
        kind: 'FreeDisk',
        containers: removed.map(({ name }) => name),
        images: [],
        volumes,
        buildCache: 'none',
      });
    // A copy made by hand needs no agent that allows `volumes`, and so neither does the removal of its source.
    if (!allowsVolumes(host)) return freeDisk('remove', containers, [volume]);
    // The agent takes a container that never ran for one that is about to start. A crash loop leaves one behind, and
    // only the managers know that its task has ended.
    const ended = containers.filter((container) => hasTaskEnded(clusterId, container));
    if (ended.length > 0 && !checkDiskCommandAllowed(agentConnections, host, 'FreeDisk'))
      await freeDisk('remove containers', ended, []);
    await execute('remove', { kind: 'RemoveVolume', volume });
  };

  const remove = async (run: Run, plan: Plan): Promise<void> => {
    const { hostId, volume } = plan;
    const host = requireHost(plan);
    const containers = await readEndedContainers(host, volume);
    if (containers) {
      requireCopy(plan);
      await run.step('remove', hostId, () => deleteVolume(run, host, plan, containers));
    }
    const startedAt = run.clock.now();
    if (await readEndedContainers(host, volume))
      throw new Failure('NOT_OBSERVED', `${volume} is still on ${host.name}`, 'run it again');
    run.observed(startedAt);
    await dataTracker.forgetVolumes(hostId, [volume]);
    run.changed(hostId, [{ path: `volumes.${volume}`, old: true, new: false }]);
  };

  /** Returns the stacks of the services that use or used the volume. */
  const listStacks = (ref: VolumeRef): Promise<(string | null)[]> =>
    Promise.all(
      listRecords(deps, ref).flatMap(({ serviceId, serviceName }) => {
        const service = deps.state.service(ref.clusterId, serviceId ?? '');
        if (service) return Promise.resolve(getStackName(service));
        return serviceName === null
          ? []
          : findStackOfRemovedService(deps.versions, ref.clusterId, serviceName);
      }),
    );

  return defineAction({
    ...removeStaleVolumeMutation,
    traits: { stackAccess: 'none' },
    writes: null,
    resolve: async ({ cluster: clusterRef, volume, node }, requester) => {
      const cluster = findWritableCluster(deps, clusterRef, requester);
      const ref = { clusterId: cluster.id, volume };
      const nodeIds = new Set(node ? [node, ...listNodeIdsByName(hosts, [cluster], node)] : []);
      await dataTracker.refresh(
        cluster.id,
        [...nodeIds].flatMap((id) => cluster.nodes.get(id) ?? []),
        () => false,
      );
      const { id: hostId, name } = findHostWithCopy(deps, ref, node ?? null);
      const serviceIds = new Set(listRecords(deps, ref).flatMap(({ serviceId }) => serviceId ?? []));
      return {
        clusterId: cluster.id,
        affectedStacks: await listStacks(ref),
        plan: { ...ref, hostId },
        targets: [{ kind: 'HOST', id: hostId, name }],
        // A move or an accepted copy would make this volume the current one.
        locks: [`disk:${hostId}`, ...[...serviceIds].map(getServiceLock)],
      };
    },
    isReachable: async ({ hostId }) => agentConnections.get(hostId) !== null,
    validate: async (plan) => {
      const copy = requireCopy(plan);
      const host = requireHost(plan);
      if (!(await readEndedContainers(host, plan.volume))) return {};
      return { guards: await checkLastCopy(deps, host, copy), warnings: [warnAboutDeletion(copy)] };
    },
    execute: (run, plan) => run.forEachTarget(() => remove(run, plan)),
  });
};
