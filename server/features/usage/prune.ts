// pruneHosts: frees the disks of hosts. What is removed is chosen first, and a dry run shows it; nothing else is removed.

import * as z from 'zod';
import { findHost } from '../../hosts/actions.ts';
import { toCommandFailure } from '../../hosts/agents/commands.ts';
import { getHostClusterId, getUnreachableFailure, type Host } from '../../hosts/host.ts';
import type { Action, Run } from '../../operations/action.ts';
import { optional } from '../../operations/input.ts';
import { Failure } from '../../platform/failure.ts';
import type { ClusterDeps } from '../../swarm/clusters/deps.ts';
import type { ReadWorkload } from '../../swarm/nodes/workload.ts';
import type { ReadServices } from '../../swarm/services/read.ts';
import { whyNotDisk } from './disk.ts';
import { type Chosen, chooseRemovable, type Needed, readRemovable } from './removable.ts';

export type PruneDeps = Pick<ClusterDeps, 'hosts' | 'links' | 'commands' | 'scopeOf'> & {
  workload: Pick<ReadWorkload, 'ofNode'>;
  services: Pick<ReadServices, 'all'>;
};

const input = z.object({
  hosts: z.array(z.string().min(1)).min(1).max(100),
  allImages: optional(z.boolean(), false),
  volumes: optional(z.array(z.string().min(1).max(255)).max(1_000), []),
});
type Input = z.infer<typeof input>;

/** What is removed of one host. */
export type HostPrune = Chosen & {
  host: string;
  volumes: string[];
  /** Those that no container has, and nobody named: they stay. */
  unusedVolumes: string[];
  /** Null: the engine cannot tell it. */
  buildCacheBytes: number | null;
  /** Why more stays than has to; null: it does not. */
  note: string | null;
};
export type PrunePlan = { allImages: boolean; hosts: HostPrune[] };

/** The engine deletes file by file; other changes of the host wait for one command at most. */
const atOnce = 10;
const workTimeoutMs = 900_000;

const whyNot = ({ links }: PruneDeps, host: Host): Failure | null =>
  getUnreachableFailure(host, links.get(host.id) !== null) ?? whyNotDisk(links, host, 'FreeDisk');

const neededOn = async ({ workload, services }: PruneDeps, host: Host): Promise<Needed> => {
  const cluster = getHostClusterId(host);
  const nodeId = host.report?.swarm?.nodeId;
  if (cluster === null || !nodeId) return { tasks: new Set(), images: [] };
  const [tasks, all] = await Promise.all([workload.ofNode(cluster, nodeId), services.all(cluster)]);
  return {
    tasks: new Set(tasks.map(({ id }) => id)),
    // The previous one too: a rollback needs it.
    images: [...all, ...all.map(({ previous }) => previous), ...tasks].flatMap((one) => one?.image ?? []),
  };
};

const choose = async (deps: PruneDeps, host: Host, { allImages, volumes }: Input): Promise<HostPrune> => {
  const refusal = whyNot(deps, host);
  if (refusal) throw refusal;
  // First the disk: the container of a task that begins now is not in it yet.
  const found = await readRemovable(deps.commands, host.id);
  let note: string | null = null;
  const needed = await neededOn(deps, host).catch((error: unknown) => {
    if (!(error instanceof Failure)) throw error;
    note = `containers of tasks and images with a name stay, because the cluster does not answer: ${error.message}`;
    return null;
  });
  const { containers, images } = chooseRemovable(found, needed, allImages);
  // Only the containerd image store has this driver. Its shared sizes can leave out the compressed layers.
  const hasContainerdStore = host.report?.engine?.storageDriver === 'overlayfs';
  return {
    host: host.id,
    containers,
    images: hasContainerdStore ? images.map((image) => ({ ...image, includesSharedLayers: true })) : images,
    volumes: found.volumes.filter((name) => volumes.includes(name)),
    unusedVolumes: found.volumes.filter((name) => !volumes.includes(name)),
    buildCacheBytes: found.buildCacheBytes,
    note,
  };
};

const free = async (deps: PruneDeps, run: Run, plan: HostPrune, allImages: boolean): Promise<void> => {
  const { host, containers, images, volumes } = plan;
  const things = [
    ...containers.map(({ id, name }) => ({ kind: 'containers' as const, ref: id, name })),
    ...images.flatMap(({ refs, name }) => refs.map((ref) => ({ kind: 'images' as const, ref, name }))),
    ...volumes.map((name) => ({ kind: 'volumes' as const, ref: name, name })),
  ];
  const kept = new Set<string>();
  for (let at = 0; at === 0 || at < things.length; at += atOnce) {
    if (run.cancel.aborted) break;
    const part = things.slice(at, at + atOnce);
    const of = (kind: string): string[] => part.filter((one) => one.kind === kind).map(({ ref }) => ref);
    const isLast = at + atOnce >= things.length;
    const step = `free ${at / atOnce + 1}`;
    await run.step(step, host, async () => {
      const ended = await deps.commands.execute({
        run,
        hostId: host,
        step: `${host} ${step}`,
        body: {
          kind: 'FreeDisk',
          containers: of('containers'),
          images: of('images'),
          volumes: of('volumes'),
          buildCache: !isLast ? 'none' : allImages ? 'all' : 'unused',
        },
        workTimeoutMs,
      });
      if (ended.outcome !== 'DONE') throw toCommandFailure(ended);
      for (const { name, reason } of ended.result.kept) {
        kept.add(name);
        run.warn({ code: 'STAYS', message: `${name} stays: ${reason}`, target: host });
      }
    });
  }
  const began = run.clock.now();
  const left = await readRemovable(deps.commands, host);
  const still = new Set([...left.containers.map(({ id }) => id), ...left.volumes]);
  for (const { tags, digests, id } of left.images)
    for (const ref of [...tags, ...digests, id]) still.add(ref);
  const unexpected = things.filter(({ ref }) => still.has(ref) && !kept.has(ref));
  if (unexpected.length > 0 && !run.cancel.aborted)
    throw new Failure(
      'NOT_OBSERVED',
      `still there: ${unexpected.map(({ name }) => name).join(', ')}`,
      'run it again',
    );
  run.observed(began);
  run.changed(
    host,
    things
      .filter(({ ref }) => !still.has(ref))
      .map(({ kind, name }) => ({ path: `${kind}.${name}`, old: true, new: false })),
  );
};

export const pruneHostsAction = (deps: PruneDeps): Action<Input, PrunePlan> => ({
  name: 'pruneHosts',
  permission: 'host:prune',
  input: input as z.ZodType<Input>,
  namedTargets: ({ hosts }) => hosts.map((name) => ({ kind: 'HOST', name })),
  resolve: async (asked, requester) => {
    const scope = deps.scopeOf(requester);
    const found = [...new Set(asked.hosts)].map((id) => findHost(deps.hosts, id, scope));
    const hosts = await Promise.all(found.map((host) => choose(deps, host, asked)));
    const missing = asked.volumes.filter((name) => !hosts.some(({ volumes }) => volumes.includes(name)));
    if (missing.length > 0)
      throw new Failure(
        'NOT_FOUND',
        `no unused volume ${missing.join(', ')} on ${found.map(({ name }) => name).join(', ')}`,
        'skep host df HOST lists the volumes and says which are in use',
      );
    const clusters = new Set(found.map(getHostClusterId));
    return {
      clusterId: clusters.size === 1 ? ([...clusters][0] ?? null) : null,
      plan: { allImages: asked.allImages, hosts },
      targets: found.map(({ id, name }) => ({ kind: 'HOST', id, name })),
      locks: found.map(({ id }) => `disk:${id}`),
    };
  },
  isReachable: async ({ hosts }) => hosts.every(({ host }) => deps.links.get(host) !== null),
  validate: async ({ hosts }) => {
    for (const { host: id } of hosts) {
      const host = deps.hosts.find(id);
      const refusal = host ? whyNot(deps, host) : new Failure('NOT_FOUND', `no host ${id}`);
      if (refusal) throw refusal;
    }
    const warnings = hosts.flatMap(({ host, note }) =>
      note === null ? [] : [{ code: 'CLUSTER_NOT_ASKED', message: note, target: host }],
    );
    return { warnings };
  },
  execute: (run, plan) =>
    run.forEachTarget(
      async ({ id }) => {
        const own = plan.hosts.find(({ host }) => host === id);
        if (own) await free(deps, run, own, plan.allImages);
      },
      { parallel: true },
    ),
});
