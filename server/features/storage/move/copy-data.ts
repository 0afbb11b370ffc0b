// The steps before the switch. None of them changes the source, so the caller can put everything back.
import type { VolumeContainer } from '../../../../protocol/results/volumes.ts';
import { formatBytes } from '../../../../shared/format-bytes.ts';
import type { ServiceSpec } from '../../../../shared/service-spec.ts';
import type { Run } from '../../../operations/action.ts';
import { waitFor } from '../../../operations/wait.ts';
import { failpoint } from '../../../platform/failpoints.ts';
import { Failure } from '../../../platform/failure.ts';
import type { ServiceRead } from '../../../swarm/services/read.ts';
import { hasNotEnded } from '../../../swarm/tasks/tasks.ts';
import { confirmSource, hasRunSinceStop, isReplaced, toStartKey } from './confirm-source.ts';
import type { MoveDeps } from './deps.ts';
import type { MoveNode } from './plan.ts';
import { createCopyReporter } from './progress.ts';
import { assertQuiesced, findUndoneStop, pauseNode, stopServices } from './quiesce.ts';
import type { MoveRecord } from './store.ts';
import { copyVolume } from './transfer/copy-volume.ts';
import { digestVolume } from './transfer/digest-volume.ts';
import { holdVolumes, inspectVolumes } from './transfer/volume-commands.ts';

const pollIntervalMs = 250;
/** In addition to the stop grace period of the services. */
const stopTimeoutMs = 60_000;
/** Agents reconnect after a restart of the server. */
const reconnectTimeoutMs = 60_000;

/** Returns also if they stay away. */
export const waitForAgents = async (
  { hosts }: MoveDeps,
  run: Pick<Run, 'clock' | 'signal'>,
  nodes: readonly MoveNode[],
): Promise<void> => {
  const areConnected = async (): Promise<true | null> =>
    nodes.every(({ hostId }) => hosts.find(hostId)?.status === 'CONNECTED') || null;
  await waitFor(run, areConnected, { timeoutMs: reconnectTimeoutMs });
};

const inspect = (deps: MoveDeps, { volumes }: MoveRecord, hostId: string) =>
  inspectVolumes(deps, hostId, { volumes: volumes.map(({ name }) => name) });

const listUsers = async (deps: MoveDeps, move: MoveRecord): Promise<VolumeContainer[]> =>
  (await inspect(deps, move, move.source.hostId)).volumes.flatMap(({ containers }) => containers);

const getGraceMs = ({ stored }: ServiceRead): number =>
  Number((stored.spec as ServiceSpec).TaskTemplate?.ContainerSpec?.StopGracePeriod ?? 0) / 1e6;

/**
 * The managers rule out a task that is about to start. Only the agent knows that no container runs.
 * @returns the stopped containers that refer to the volumes.
 */
const waitUntilUnused = async (
  deps: MoveDeps,
  run: Run,
  move: MoveRecord,
  signal: AbortSignal,
): Promise<VolumeContainer[]> => {
  const timeoutMs = stopTimeoutMs + Math.max(...(await assertQuiesced(deps, run, move)).map(getGraceMs));
  let user = '';
  const poll = async (): Promise<VolumeContainer[] | null> => {
    const reads = await assertQuiesced(deps, run, move);
    const containers = await listUsers(deps, move);
    const running = containers.find(({ isRunning }) => isRunning);
    // Another node that is down never reports the end of its tasks, and they cannot write to the source.
    const isLost = (nodeId: string): boolean =>
      nodeId !== move.source.nodeId &&
      deps.clusters.find(move.clusterId)?.nodes.get(nodeId)?.status.state === 'DOWN';
    const stopping = reads.find(({ tasks }) =>
      tasks.some((task) => task.nodeId !== null && hasNotEnded(task) && !isLost(task.nodeId)),
    );
    if (!running && !stopping) return containers;
    user = running ? `the container ${running.name}` : `a task of ${stopping?.service.name}`;
    return null;
  };
  const stopped = await waitFor({ clock: run.clock, signal }, poll, {
    timeoutMs,
    intervalMs: pollIntervalMs,
  });
  if (stopped) return stopped;
  throw new Failure(
    'IN_USE',
    `${user} did not stop on ${move.source.hostname}`,
    'stop it on that host, then try again',
  );
};

/** Returns only by throwing. The cache is cheap to poll, and a fresh read decides. */
const watchQuiescence = async (deps: MoveDeps, run: Run, move: MoveRecord): Promise<void> => {
  const { clusterId } = move;
  for (;;) {
    await run.clock.delay(pollIntervalMs, run.signal);
    run.signal.throwIfAborted();
    const suspicion = findUndoneStop(
      move,
      (id) => deps.state.service(clusterId, id),
      (id) => deps.clusters.find(clusterId)?.nodes.get(id),
    );
    if (suspicion !== null) await assertQuiesced(deps, run, move);
  }
};

/** The copy of a replaced volume would pass every other check. @param bytes the size that was copied. */
const assertNotReplaced = async (
  deps: MoveDeps,
  move: MoveRecord,
  volume: string,
  bytes: number,
): Promise<void> => {
  const { operationId, source } = move;
  const [found] = (await inspectVolumes(deps, source.hostId, { volumes: [volume] })).volumes;
  if (!isReplaced(move, { name: volume, heldBy: found?.heldBy ?? [], bytes })) return;
  await deps.moves.update(operationId, { lostVolumes: [volume] });
  throw new Failure('NOT_FOUND', `volume ${volume} on ${source.hostname} was replaced with an empty one`);
};

const copyVolumes = async (
  deps: MoveDeps,
  run: Run,
  move: MoveRecord,
  signal: AbortSignal,
): Promise<void> => {
  const { operationId, source, target, volumes } = move;
  const createOnProgress = createCopyReporter(run, volumes);
  const verifiedCopies: MoveRecord['verifiedCopies'][number][] = [];
  const sizes = new Map<string, number | null>(volumes.map(({ name }) => [name, null]));
  for (const { name: volume } of volumes) {
    const options = {
      sourceHostId: source.hostId,
      targetHostId: target.hostId,
      volume,
      sizes,
      operationId,
      signal,
    };
    const { digest, bytes } = await run.step(
      'copy',
      null,
      (updateStep) => copyVolume(deps, { ...options, onProgress: createOnProgress(volume, updateStep) }),
      (summary) => `copied and checked ${volume}: ${formatBytes(summary.bytes, 3)}`,
    );
    if (bytes === 0) await assertNotReplaced(deps, move, volume, bytes);
    verifiedCopies.push({ name: volume, digest });
    await deps.moves.update(operationId, { verifiedCopies: [...verifiedCopies] });
    await failpoint('move.volumeCopied');
  }
  // A container may have written to an earlier volume while the later ones were copied, and been removed since.
  for (const { name: volume, digest: copied } of verifiedCopies.slice(0, -1)) {
    const { digest } = await digestVolume(deps, { hostId: source.hostId, volume, signal });
    if (digest !== copied)
      throw new Failure(
        'VOLUME_CHANGED',
        `volume ${volume} on ${source.hostname} changed after it was copied`,
        'stop what writes to it, then try again',
      );
  }
};

/** Aborts the copy as soon as another client starts a service or activates a node. */
const copyWhileQuiesced = async (
  deps: MoveDeps,
  run: Run,
  move: MoveRecord,
  signal: AbortSignal,
): Promise<void> => {
  const ended = new AbortController();
  const combined = AbortSignal.any([signal, ended.signal]);
  const watching = watchQuiescence(deps, { ...run, signal: combined }, move).catch((error) =>
    ended.abort(error),
  );
  try {
    await copyVolumes(deps, run, move, combined);
  } finally {
    ended.abort();
    await watching;
  }
};

const assertUntouched = async (deps: MoveDeps, move: MoveRecord): Promise<void> => {
  const { source, target, volumes, operationId } = move;
  const user = (await listUsers(deps, move)).find((container) => hasRunSinceStop(move, container));
  if (user)
    throw new Failure(
      'IN_USE',
      `the container ${user.name} used the data on ${source.hostname} during the move`,
      'keep it from starting, then try again',
    );
  const [created] = (await inspectVolumes(deps, source.hostId, { volumes: move.missingVolumes })).volumes;
  if (created)
    throw new Failure(
      'VOLUME_CHANGED',
      `a task created the volume ${created.name} on ${source.hostname} after the move was planned`,
      'try again',
    );
  const copies = (await inspect(deps, move, target.hostId)).volumes;
  for (const { name } of volumes) {
    const copy = copies.find((other) => other.name === name && other.copiedBy === operationId);
    const [container] = copy?.containers ?? [];
    if (copy && !container) continue;
    const event = container ? `the container ${container.name} used` : 'something outside Skep removed';
    throw new Failure('COPY_DAMAGED', `${event} the copy of ${name} on ${target.hostname}`, 'try again');
  }
};

/**
 * Returns when the target has a checked copy of data that nobody has used since. After a restart it starts over.
 * @param signal ends it early, for a cancellation, the deadline, or a server that stops.
 */
export const copyData = async (deps: MoveDeps, run: Run, signal: AbortSignal): Promise<void> => {
  const move = deps.moves.get(run.operation.id);
  const { clusterId, operationId, source, target } = move;
  if (run.resumed) await waitForAgents(deps, { clock: run.clock, signal }, [source, target]);
  signal.throwIfAborted();
  if (!move.isStopped) {
    const volumes = move.volumes.map(({ name }) => name);
    await holdVolumes(deps, { hostId: source.hostId, volumes, operationId });
    // The stop comes first: a task that failed on a paused source would be replaced on a third node.
    await run.step('stop', null, () => stopServices(deps, run, move));
    await failpoint('move.stopped');
    signal.throwIfAborted();
    for (const node of [target, source]) await pauseNode(deps, run, clusterId, node);
    await deps.moves.update(operationId, { isStopped: true });
  }
  await failpoint('move.paused');
  const stopped = await run.step('await stop', null, (updateStep) => {
    const waitReason = `waits until nothing uses the data on ${source.hostname}`;
    updateStep(waitReason, { waitReason });
    return waitUntilUnused(deps, run, move, signal);
  });
  await failpoint('move.unused');
  signal.throwIfAborted();
  // The new copy replaces the one from before the restart.
  if (move.isCopyStarted && !(await confirmSource(deps, operationId, signal)))
    throw new Failure(
      'CHANGED_BY_OTHERS',
      `Skep could not confirm after its restart that the data on ${source.hostname} is unchanged`,
      'see: skep problems',
    );
  await deps.moves.update(operationId, {
    isCopyStarted: move.volumes.length > 0,
    knownStarts: stopped.map(toStartKey),
    verifiedCopies: [],
  });
  await copyWhileQuiesced(deps, run, move, signal);
  await failpoint('move.copied');
  await run.step('confirm', null, async () => {
    await assertQuiesced(deps, run, move);
    await assertUntouched(deps, deps.moves.get(operationId));
  });
  await failpoint('move.confirmed');
  signal.throwIfAborted();
};
