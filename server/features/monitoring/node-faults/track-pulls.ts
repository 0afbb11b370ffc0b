// Follows the tasks of one cluster that wait for their image, and derives the faults of the nodes whose pull has stalled.
import type { ResultOf } from '../../../../protocol/results.ts';
import { ignoreFailure } from '../../../platform/failure.ts';
import type { Cluster, ObservedNode } from '../../../swarm/clusters/cluster.ts';
import type { ClusterDeps } from '../../../swarm/clusters/deps.ts';
import type { PullFault } from '../../../swarm/clusters/health/node-faults.ts';
import type { SwarmState } from '../../../swarm/services/state.ts';
import type { Task } from '../../../swarm/tasks/tasks.ts';
import type { Usage } from '../../inspect/usage/usage.ts';
import {
  addSample,
  assessProgress,
  isMinorityWaiting,
  isQuickPull,
  listPulls,
  type Pull,
  type PullSample,
} from './pulls.ts';
import type { RegistryTester } from './test-registry.ts';

/** Most pulls end before the first check. The engine keeps only 256 events, so a witness must not be asked much later. */
const firstCheckMs = 6_000;
const checkIntervalMs = 10_000;
const readTimeoutMs = 15_000;
const maxConcurrentChecks = 20;
const maxWitnessesPerCheck = 3;

export type PullDeps = Pick<ClusterDeps, 'hosts' | 'commands' | 'clock' | 'log'> & {
  state: SwarmState;
  usage: Pick<Usage, 'getLiveHostUsage'>;
  registryTester: RegistryTester;
};

/** One node's wait for one image. */
type Wait = {
  checkAtMs: number;
  samples: PullSample[];
  /** The nodes that did not pull the image at once. */
  excludedIds: Set<string>;
  witnessId: string | null;
  fault: PullFault | null;
};

type PullReport = NonNullable<ResultOf<'ReadLocalResources'>['pulls']>;

export type PullTracker = ReturnType<typeof createPullTracker>;

export const createPullTracker = ({
  hosts,
  commands,
  state,
  usage,
  registryTester,
  clock,
  log,
}: PullDeps) => {
  let pulls = new Map<string, Pull>();
  /** By node id and image. */
  let waits = new Map<string, Wait>();
  const checking = new Set<Wait>();
  let hasChanges = true;

  /** Returns null if the node has no agent that can report its pulls. */
  const readPull = async (nodeId: string, image: string): Promise<PullReport | null> => {
    const host = hosts.findByMember(nodeId);
    if (host?.status !== 'CONNECTED' || !host.report?.allow.includes('ReadLocalResources')) return null;
    const body = { kind: 'ReadLocalResources' as const, volumes: [], paths: [], images: [], pulls: [image] };
    return (await commands.read(host.id, body, readTimeoutMs).catch(ignoreFailure))?.pulls ?? null;
  };

  const findWitness = async (wait: Wait, image: string, pull: Pull, task: Task): Promise<string | null> => {
    const candidates = [...pull.finished]
      .filter(([id]) => id !== task.nodeId && !wait.excludedIds.has(id))
      .sort(([, a], [, b]) => Date.parse(b.createdAt) - Date.parse(a.createdAt));
    for (const [id, finished] of candidates.slice(0, maxWitnessesPerCheck)) {
      const pulledAtMs = (await readPull(id, image))?.images[0]?.pulledAtMs ?? null;
      if (isQuickPull(finished, pulledAtMs, task)) return id;
      wait.excludedIds.add(id);
    }
    return null;
  };

  const takeSample = async (wait: Wait, nodeId: string, image: string): Promise<void> => {
    const report = await readPull(nodeId, image);
    const hostUsage = usage.getLiveHostUsage(hosts.findByMember(nodeId)?.id ?? '');
    const isPresent = report?.images[0]?.isPresent;
    // A task whose image has arrived waits for something else.
    if (isPresent) wait.fault = null;
    wait.samples =
      report && !isPresent
        ? addSample(wait.samples, {
            atMs: clock.monotonicMs(),
            freeBytes: report.freeBytes,
            receivedBytesPerSecond: hostUsage?.receivedBytesPerSecond ?? null,
          })
        : [];
  };

  const check = async (
    { nodes }: Cluster,
    wait: Wait,
    image: string,
    pull: Pull,
    task: Task,
  ): Promise<void> => {
    wait.witnessId ??= await findWitness(wait, image, pull, task);
    const witness = nodes.get(wait.witnessId ?? '');
    if (!witness && !wait.fault) return;
    await takeSample(wait, task.nodeId ?? '', image);
    const progress = assessProgress(wait.samples);
    if (progress === 'PROGRESSING') wait.fault = null;
    if (progress !== 'STALLED' || wait.fault || !witness || !isMinorityWaiting(pull)) return;
    // The registry may have failed for all nodes since the witness pulled.
    if (await registryTester.isUnreachable(witness.id, image)) return;
    wait.fault = {
      cause: 'PULL_STALLED',
      // A later start would keep the problem from explaining that of the waiting service.
      since: new Date(task.stateAt).toISOString(),
      image,
      witness: witness.hostname,
    };
  };

  /** A check can take most of a minute, so nothing waits for it. */
  const startCheck = (cluster: Cluster, wait: Wait, image: string, pull: Pull, task: Task): void => {
    if (clock.monotonicMs() < wait.checkAtMs || checking.has(wait) || checking.size >= maxConcurrentChecks)
      return;
    checking.add(wait);
    void check(cluster, wait, image, pull, task)
      .catch((err: unknown) => log.error({ err, node: task.nodeId }, 'a pull could not be checked'))
      .finally(() => {
        wait.checkAtMs = clock.monotonicMs() + checkIntervalMs;
        checking.delete(wait);
      });
  };

  /** It continues the fault that an earlier process stored. */
  const createWait = ({ faults }: ObservedNode, image: string): Wait => ({
    checkAtMs: clock.monotonicMs() + firstCheckMs,
    samples: [],
    excludedIds: new Set(),
    witnessId: null,
    fault: faults?.pull?.image === image ? faults.pull : null,
  });

  return {
    noteChange: (): void => {
      hasChanges = true;
    },
    /** Returns the faults that last or have ended, by node id. */
    update: (cluster: Cluster): Map<string, PullFault | null> => {
      const faults = new Map<string, PullFault | null>();
      if (state.readAt(cluster.id).tasks === null) return faults;
      if (hasChanges)
        pulls = listPulls(state.services(cluster.id).flatMap(({ id }) => state.tasks(cluster.id, id)));
      hasChanges = false;
      for (const node of cluster.nodes.values()) if (node.faults?.pull) faults.set(node.id, null);
      const previous = waits;
      waits = new Map();
      for (const [image, pull] of pulls)
        for (const [nodeId, task] of pull.waiting) {
          const [node, key] = [cluster.nodes.get(nodeId), `${nodeId} ${image}`];
          // The state of a task on a Down node is outdated, and a full disk has its own problem.
          if (!node || node.status.state === 'DOWN' || node.faults?.disk) continue;
          const wait = previous.get(key) ?? createWait(node, image);
          waits.set(key, wait);
          startCheck(cluster, wait, image, pull, task);
          if (wait.fault && (!faults.get(nodeId) || node.faults?.pull?.image === image))
            faults.set(nodeId, wait.fault);
        }
      return faults;
    },
  };
};
