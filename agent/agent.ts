// Assembles the agent from its engine client, journal, commands, reports, event watcher and server
// connection.
import type { Clock } from '../shared/clock.ts';
import { getErrorMessage } from '../shared/error-message.ts';
import { createClockFromSpec } from '../shared/fast-clock.ts';
import { createCommands } from './commands/commands.ts';
import { createExecute } from './commands/executors.ts';
import { openJournal } from './commands/journal.ts';
import type { ProbeListener } from './commands/probe-listen.ts';
import { createServiceRules } from './commands/service-rules.ts';
import type { AgentConfig } from './config.ts';
import { createEngine } from './engine/engine.ts';
import { createEngineTrace } from './engine/engine-trace.ts';
import { createNodeCache, type NodeCache } from './engine/node-cache.ts';
import { lockFolder } from './folder-lock.ts';
import { createLeaveListener } from './leave/leave-socket.ts';
import { createRequestLeave, defaultDeadlineSeconds } from './leave/request-leave.ts';
import { openAuditHeadStore } from './link/audit-heads.ts';
import { createWitness } from './link/audit-witness.ts';
import { maintainConnection, type Session } from './link/connection-loop.ts';
import { createRecordStatus } from './link/connection-status.ts';
import type { PendingConnection } from './link/dial.ts';
import { openIdentity } from './link/identity.ts';
import { openRevokedSecret } from './link/revoked-secret.ts';
import type { Log } from './log.ts';
import { createEngineStartObserver } from './observe/engine-start.ts';
import { type HostNetwork, systemNetwork } from './observe/host-network.ts';
import { createInfoReader } from './observe/info-reader.ts';
import { createHostObserver, readBootId } from './observe/observe.ts';
import { createOverlayObserver } from './observe/overlay.ts';
import { createReporter } from './observe/report.ts';
import { createReadUsage } from './observe/usage.ts';
import type { Statfs } from './observe/usage-disks.ts';
import { createUsageReporter } from './observe/usage-report.ts';
import { watchEvents } from './observe/watch.ts';
import { openOverlapStore } from './overlaps/store.ts';
import { createOverlapWatcher } from './overlaps/watch.ts';
import { openPinHolds } from './pins/open.ts';
import { createChannels } from './streams/channels.ts';
import { readLogs } from './streams/read-logs.ts';
import { runInTask } from './streams/run-in-task.ts';
import { createUpdateAgent } from './update.ts';
import type { VolumeDeps } from './volumes/deps.ts';
import { digestVolume, exportVolume } from './volumes/export-volume.ts';
import { createHolders } from './volumes/holders.ts';
import { importVolume } from './volumes/import-volume.ts';

/** A running agent. */
export interface Agent {
  /** Waits up to `graceMs` for running effects to finish, then releases all resources. */
  stop(graceMs: number): Promise<void>;
  isEphemeral(): boolean;
  /** Takes an ephemeral host out of its cluster, and does nothing on any other. It never rejects. */
  prepareForShutdown(): Promise<void>;
}

/**
 * Starts the agent. Later failures of the server, engine or network are retried. It rejects only if the state
 * folder is unusable or in use by another agent.
 *
 * @param dialled - a connection opened early, with the host id that the state folder had at that time
 */
export async function startAgent({
  config,
  version,
  log,
  dialled,
  clock = createClockFromSpec(config.clockSpeed, log),
  lastRead = createNodeCache(),
  network = systemNetwork,
  probeListener,
  statfs,
}: {
  config: AgentConfig;
  version: string;
  log: Log;
  dialled?: PendingConnection | undefined;
  clock?: Clock;
  lastRead?: NodeCache;
  network?: HostNetwork;
  probeListener?: ProbeListener;
  statfs?: Statfs;
}): Promise<Agent> {
  const lock = await lockFolder(config.stateFolder);
  const identity = openIdentity(config.stateFolder);
  const journal = openJournal({
    folder: config.stateFolder,
    now: () => clock.now().getTime(),
    onCompactionError: (error) =>
      log.warn({ error: getErrorMessage(error) }, 'the journal could not be compacted'),
  });
  const heads = openAuditHeadStore({
    folder: config.stateFolder,
    serverKey: () => identity.membership()?.serverKey,
  });
  const witness = createWitness({ heads, log });
  const engineTrace = createEngineTrace();
  const engine = createEngine({ socketPath: config.dockerSocket, called: engineTrace.recordCall });
  const engineStart = createEngineStartObserver({ engine, socketPath: config.dockerSocket, clock });
  const pinHolds = openPinHolds({
    folder: config.stateFolder,
    isAllowed: config.allow.has('HoldPins'),
    engine,
    clock,
    log,
  });
  const observe = createHostObserver({
    engine,
    readInfo: createInfoReader({ engine, clock }),
    agentVersion: version,
    allow: [
      ...config.allow,
      ...(config.allowsPrivileged ? ['services:privileged'] : []),
      ...(config.allowsEngine ? ['services:engine'] : []),
    ].sort(),
    servers: config.servers.map(({ url }) => url),
    extraAddresses: config.extraAddresses,
    interfaces: config.interfaces,
    hostname: config.hostname,
    observeOverlay: createOverlayObserver({ engine, network, clock }),
    observeEngineStart: engineStart.observe,
    getPinHoldNodeId: pinHolds.getNodeId,
    bootId: config.bootId,
  });
  const serviceRules = createServiceRules({
    allowsPrivileged: config.allowsPrivileged,
    allowsEngine: config.allowsEngine,
    agentPaths: [config.dockerSocket, config.stateFolder],
  });
  const reporter = createReporter({ observe, clock, log });
  const usageReporter = createUsageReporter({
    read: createReadUsage({ engine, hostRoot: config.hostRoot, statfs }),
    clock,
    log,
  });
  const holders = createHolders({ engine, clock });
  const { hostRoot, stateFolder } = config;
  const volumeDeps: VolumeDeps = { engine, holders, hostRoot, stateFolder, clock };
  const commands = createCommands({
    journal,
    execute: createExecute({
      engine,
      hostRoot: config.hostRoot,
      lastRead,
      serviceRules,
      update: createUpdateAgent(config),
      startPinHolds: pinHolds.start,
      sendReport: reporter.flush,
      clock,
      volumeDeps,
      network,
      probeListener,
    }),
    allow: config.allow,
    traced: engineTrace.trace,
    clock,
    log,
    onEffect: (isOfNode) => (isOfNode ? reporter.pollSoon() : reporter.poll()),
  });
  const channels = createChannels({
    serve: (body, channel) => {
      switch (body.kind) {
        case 'ReadLogs':
          return readLogs(engine, body, channel, clock);
        case 'RunInTask':
          return runInTask({ engine, serviceRules, log }, body, channel);
        case 'ExportVolume':
          return exportVolume(volumeDeps, body, channel);
        case 'ImportVolume':
          return importVolume(volumeDeps, body, channel);
        case 'DigestVolume':
          return digestVolume(volumeDeps, body, channel);
      }
    },
    allow: config.allow,
    log,
  });
  const stopping = new AbortController();
  const overlapWatcher = createOverlapWatcher({
    engine,
    store: openOverlapStore({ folder: stateFolder, log }),
    bootId: config.bootId ?? readBootId(),
    clock,
    log,
    signal: stopping.signal,
  });
  /** The order determines which component sends first after attaching. */
  const components = [reporter, pinHolds, commands, witness, usageReporter, overlapWatcher, channels];

  let session: Session | undefined;
  const isEphemeral = (): boolean => identity.membership()?.isEphemeral === true;
  const requestLeave = createRequestLeave(() => session);
  const leaveListener = createLeaveListener(stateFolder, requestLeave, log);
  if (isEphemeral()) leaveListener.open();

  const connectionLoop = maintainConnection({
    servers: config.servers,
    identity,
    enrolment: config.enrolment,
    revokedSecret: openRevokedSecret({ folder: stateFolder, secret: config.enrolment?.secret, log }),
    version,
    dialled,
    log,
    signal: stopping.signal,
    clock,
    describe: async () => {
      const report = await observe();
      return { hostname: report.hostname, bootId: report.bootId, engineId: report.engine?.id ?? null };
    },
    newestHead: () => heads.all().at(-1) ?? null,
    listJournaled: () => journal.all(),
    onAttached: async (next) => {
      session = next;
      if (isEphemeral()) leaveListener.open();
      for (const component of components) await component.attached(next);
    },
    recordStatus: createRecordStatus({ folder: config.stateFolder, log }),
    onCommand: commands.receive,
    onHead: witness.receive,
    onChannel: channels.receive,
    onRefused: pinHolds.onRefused,
    onDetached: () => {
      session = undefined;
      for (const component of components) component.detached();
    },
  });
  // Started after the connection, so that connecting proceeds while the engine client loads.
  const eventLoop = watchEvents({
    engine,
    log,
    signal: stopping.signal,
    clock,
    lastRead,
    onOpen: (ended) => {
      pinHolds.onGap();
      void engineStart.onEventStreamOpen(ended);
      overlapWatcher.onEventStreamOpen();
      // The agent or its engine has just started, perhaps after a crash in the middle of a copy.
      if (config.allow.has('RemoveVolumeCopy')) void holders.removeOrphans().catch(() => {});
    },
    onEvent: (event) => {
      pinHolds.onEvent(event);
      overlapWatcher.onEvent(event);
    },
    onBreak: reporter.onEventStreamEnd,
    onNotice: async (notice) => {
      // Without a connection the notice is dropped, because the server reads everything again on reconnect.
      const noticeSent = session?.ask('notice', notice).catch(() => {});
      if (notice.seen?.length) reporter.pollSoon();
      else if (notice.gap || notice.nodes.length > 0) reporter.poll();
      await noticeSent;
    },
  });

  const stop = async (graceMs: number): Promise<void> => {
    await Promise.race([commands.stop(), new Promise((resolve) => setTimeout(resolve, graceMs).unref())]);
    pinHolds.stop();
    reporter.stop();
    stopping.abort();
    // Wait for the channels, so that no program in a task outlives the agent that can terminate it.
    await Promise.all([eventLoop, connectionLoop, channels.stopped()]);
    journal.close();
    leaveListener.close();
    await lock.release();
  };
  let stopped: Promise<void> | undefined;
  return {
    stop: (graceMs) => {
      stopped ??= stop(graceMs);
      return stopped;
    },
    isEphemeral,
    prepareForShutdown: async () => {
      if (!isEphemeral()) return;
      log.info({}, 'the host shuts down: asking the server to remove it');
      const { hasLeft, message } = await requestLeave(defaultDeadlineSeconds);
      log[hasLeft ? 'info' : 'warn']({}, message);
    },
  };
}
