// The agent put together: engine, journal, commands, report, events and the link to the server.
import { type Clock, createClockFromSpec } from '../shared/clock.ts';
import { createCommands } from './commands/commands.ts';
import { createExecute } from './commands/executors.ts';
import { openJournal } from './commands/journal.ts';
import { createServiceRules } from './commands/service-rules.ts';
import type { Config } from './config.ts';
import { createEngine } from './engine/engine.ts';
import { createEngineTrace } from './engine/engine-trace.ts';
import { createLastRead, type LastRead } from './engine/last-read.ts';
import { lockFolder } from './folder-lock.ts';
import { createRecordStatus } from './link/connection-status.ts';
import type { Dialled } from './link/dial.ts';
import { openHeads } from './link/history-heads.ts';
import { createWitness } from './link/history-witness.ts';
import { openIdentity } from './link/identity.ts';
import { runLink, type Session } from './link/link.ts';
import type { Log } from './log.ts';
import { createObserve } from './observe/observe.ts';
import { createReporter } from './observe/report.ts';
import { createReadUsage } from './observe/usage.ts';
import { createTellUsage } from './observe/usage-report.ts';
import { watchEvents } from './observe/watch.ts';
import { createChannels } from './streams/channels.ts';
import { readLogs } from './streams/read-logs.ts';
import { runInTask } from './streams/run-in-task.ts';
import { createUpdateAgent } from './update.ts';

/** A running agent. */
export interface Agent {
  /** Lets the running effect end for at most `graceMs`, then lets go of everything. */
  stop(graceMs: number): Promise<void>;
}

/**
 * Starts the agent. Whatever fails later (server, engine, network) is tried again; only a state folder that cannot be
 * used, or is used by another agent, rejects.
 *
 * @param dialled - under the host id that the state folder had then
 */
export async function startAgent({
  config,
  version,
  log,
  dialled,
  clock = createClockFromSpec(config.clockSpeed, log),
  lastRead = createLastRead(),
}: {
  config: Config;
  version: string;
  log: Log;
  dialled?: Dialled | undefined;
  clock?: Clock;
  lastRead?: LastRead;
}): Promise<Agent> {
  const lock = await lockFolder(config.stateFolder);
  const identity = openIdentity(config.stateFolder);
  const journal = openJournal({ folder: config.stateFolder, now: () => clock.now().getTime() });
  const heads = openHeads({
    folder: config.stateFolder,
    serverKey: () => identity.membership()?.serverKey,
  });
  const witness = createWitness({ heads, log });
  const engineTrace = createEngineTrace();
  const engine = createEngine({ socketPath: config.dockerSocket, called: engineTrace.called });
  const observe = createObserve({
    engine,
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
    bootId: config.bootId,
  });
  const serviceRules = createServiceRules({
    allowsPrivileged: config.allowsPrivileged,
    allowsEngine: config.allowsEngine,
    own: [config.dockerSocket, config.stateFolder],
  });
  const reporter = createReporter({ observe, clock, log });
  const tellUsage = createTellUsage({
    read: createReadUsage({ engine, hostRoot: config.hostRoot }),
    clock,
    log,
  });
  const commands = createCommands({
    journal,
    execute: createExecute({ engine, lastRead, serviceRules, update: createUpdateAgent(config) }),
    allow: config.allow,
    traced: engineTrace.during,
    clock,
    log,
    onEffect: (isOfNode) => (isOfNode ? reporter.lookSoon() : reporter.look()),
  });
  const channels = createChannels({
    serve: (body, channel) =>
      body.kind === 'ReadLogs'
        ? readLogs(engine, body, channel, clock)
        : runInTask({ engine, serviceRules, log }, body, channel),
    allow: config.allow,
    log,
  });
  /** In the order in which they speak. */
  const attachable = [reporter, commands, witness, tellUsage, channels];

  const stopping = new AbortController();
  let session: Session | undefined;

  const linking = runLink({
    servers: config.servers,
    identity,
    enrolment: config.enrolment,
    version,
    dialled,
    log,
    signal: stopping.signal,
    clock,
    describe: async () => {
      const seen = await observe();
      return { hostname: seen.hostname, bootId: seen.bootId, engineId: seen.engine?.id ?? null };
    },
    newestHead: () => heads.all().at(-1) ?? null,
    remembered: () => journal.all(),
    onAttached: async (next) => {
      session = next;
      for (const part of attachable) await part.attached(next);
    },
    recordStatus: createRecordStatus({ folder: config.stateFolder, log }),
    onCommand: commands.receive,
    onHead: witness.receive,
    onChannel: channels.receive,
    onDetached: () => {
      session = undefined;
      for (const part of attachable) part.detached();
    },
  });
  // After the link, which is under way while this loads what speaks to the engine.
  const watching = watchEvents({
    engine,
    log,
    signal: stopping.signal,
    clock,
    lastRead,
    onBreak: reporter.broke,
    onNotice: async (notice) => {
      // Lost without a connection: the server reads everything anew when there is one again.
      const told = session?.ask('notice', notice).catch(() => {});
      if (notice.seen?.length) reporter.lookSoon();
      else if (notice.gap || notice.nodes.length > 0) reporter.look();
      await told;
    },
  });

  const stop = async (graceMs: number): Promise<void> => {
    await Promise.race([commands.stop(), new Promise((resolve) => setTimeout(resolve, graceMs).unref())]);
    reporter.stop();
    stopping.abort();
    // A program in a task must not outlive who can end it.
    await Promise.all([watching, linking, channels.stopped()]);
    journal.close();
    await lock.release();
  };
  let stopped: Promise<void> | undefined;
  return {
    stop: (graceMs) => {
      stopped ??= stop(graceMs);
      return stopped;
    },
  };
}
