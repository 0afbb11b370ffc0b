// The composition root: every part is made here and given what it needs.
import { join } from 'node:path';
import { computePin } from '../shared/certificate-pin.ts';
import { type Clock, clockOf } from '../shared/clock.ts';
import { createAttempts, sourceKey } from './access/attempts.ts';
import { openAccess } from './access/open.ts';
import { certificateNames, openCertificate } from './api/certificate.ts';
import { createConsole } from './api/console.ts';
import { createSourceOf, type Listening, listen } from './api/listen.ts';
import type { SlowReaderLimits } from './api/live/slow-readers.ts';
import { publicNames, publicUrls } from './api/public-urls.ts';
import { createStandby } from './api/standby.ts';
import { createTransports } from './api/transports.ts';
import { createDenials } from './audit/denials.ts';
import { createHeads, type Heads } from './audit/heads.ts';
import { createHistoryLock } from './audit/history-lock.ts';
import { createAudit } from './audit/record.ts';
import { recordRestore } from './audit/restored.ts';
import { startRetention } from './audit/retention.ts';
import { createSealHistory } from './audit/seal-history.ts';
import { fetchSharedFiles } from './audit/shared-files.ts';
import { createVerifyAudit } from './audit/verify.ts';
import type { Config } from './config/config.ts';
import { openFeatures } from './features/open.ts';
import { createOpenShell } from './features/shell/open-shell.ts';
import { createStackLimits } from './features/stacks/stack-limits.ts';
import { type FirstStart, letOperatorIn } from './first-start.ts';
import type { Parts } from './graphql/context.ts';
import type { ScopeOf } from './hosts/actions.ts';
import { createLinks } from './hosts/agents/agent-connections.ts';
import { createChannels } from './hosts/agents/channels.ts';
import { createCommands } from './hosts/agents/commands.ts';
import { createAgentEndpoint } from './hosts/agents/endpoint.ts';
import { createWitnesses } from './hosts/agents/history-witness.ts';
import { createIdentityRule } from './hosts/agents/identity-rule.ts';
import { createAgentInstall } from './hosts/agents/install.ts';
import { createRejectedAgents } from './hosts/agents/rejected-agents.ts';
import { createBranches } from './hosts/agents/restored-server.ts';
import { keyProblem, openServerIdentity } from './hosts/agents/server-identity.ts';
import { createEnrolments } from './hosts/enrolments.ts';
import { createProbePorts } from './hosts/preflight/probe-ports.ts';
import { createHosts } from './hosts/registry.ts';
import { createOperations, type Operations } from './operations/operations.ts';
import { factOf, sharedKey, storeShared } from './platform/database/fact.ts';
import { openGeneration } from './platform/database/generation.ts';
import { createEvents } from './platform/events/events.ts';
import type { Log } from './platform/log.ts';
import { createSeal } from './platform/seal.ts';
import { noNetworks, readNetworks } from './swarm/networks/network.ts';
import { createNodeChangesSeen } from './swarm/nodes/changes-seen.ts';
import { openSwarm } from './swarm/open.ts';
import { forOlderAgents } from './swarm/services/for-older-agents.ts';
import { version } from './version.ts';
import { createActions } from './wiring/actions.ts';
import { openData } from './wiring/database.ts';
import { createNumbers } from './wiring/telemetry.ts';

export type App = {
  /** Where GraphQL is. */
  url: string;
  port: number;
  /** Reads are answered and not published while true (for tests). */
  pauseWatcher(paused: boolean): void;
  /** Reads the certificate's files again. @throws Error: they do not fit, and the old ones stay in use. */
  renewCertificate(): Promise<void>;
  close(): Promise<void>;
};

/**
 * @param migrations folder of the migrations; beside the sources, or beside the bundle.
 * @param web folder of the console as it was built; null: it was not.
 * @param slowReaderLimits when a peer that does not read is cut off; for tests, which do not wait half a minute.
 * @param clock @default the one that the configuration asks for
 * @param again called when the app has to be closed and made anew: the database was found to be restored.
 * @param onStandby called when another server is active, so that this one waits.
 * @param lost called when another server may be active now: this process has to end at once.
 * @param showFirstStart told the admin key of a new database, once, as soon as the server listens.
 */
export const createApp = async ({
  config,
  migrations,
  web,
  showFirstStart,
  slowReaderLimits,
  again = () => undefined,
  onStandby = () => undefined,
  lost = (error) => {
    throw error;
  },
  log,
  clock = clockOf(config.clockSpeed, log),
}: {
  config: Config;
  migrations: string;
  web: string | null;
  showFirstStart: (made: FirstStart) => void;
  slowReaderLimits?: SlowReaderLimits;
  again?: () => void;
  lost?: (error: Error) => void;
  onStandby?: () => void;
  clock?: Clock;
  log: Log;
}): Promise<App> => {
  const openTls = () =>
    openCertificate(config.tls, config.dataDir, certificateNames(config), publicNames(config));
  const standby = createStandby({ config, openTls, changed: onStandby, log });
  const keyFile = join(config.dataDir, 'server-key.pem');
  /** Other servers wait to take over. */
  const isShared = config.database !== null;
  let isTakeover = false;
  const db = await openData({
    folder: config.dataDir,
    postgres: config.database,
    migrations,
    waiting: (state) => {
      isTakeover = true;
      standby.waiting({ ...state, problem: state.problem ?? keyProblem(keyFile, state.publicKey) });
    },
    lost,
    log,
  }).finally(standby.end);
  let certificate = await openTls();
  const dataGeneration = await openGeneration({
    db,
    clock,
    takeOver: config.takeOver,
    folder: isShared ? null : config.dataDir,
  });
  const generation = dataGeneration.id;
  const events = await createEvents({
    db,
    clock,
    generation,
    advanced: dataGeneration.keep,
    keep: config.eventsKept,
  });
  const problem = isShared ? keyProblem(keyFile, await sharedKey(db)) : null;
  if (problem !== null) throw new Error(problem);
  const identity = openServerIdentity({
    id: await factOf(db, 'id'),
    file: keyFile,
  });
  // The head is made of what was appended: it hears of each record, and appends one itself.
  let heads: Heads | null = null;
  const numbers = await createNumbers(config, version, clock, log);
  const audit = createAudit({ clock, appended: (phase) => heads?.appended(phase) });
  events.reader.onCommitted(numbers.committed);
  const trail = { db, events, audit, clock, log };
  heads = await createHeads({ ...trail, sign: identity.sign, server: identity.id, generation });
  const denials = createDenials({ ...trail, sourceKey });
  const access = await openAccess({ ...trail, config, anew: dataGeneration.restored !== null });
  const { authorise, clustersOf } = access.holders;
  const scopeOf: ScopeOf = ({ actor }) => clustersOf(actor);

  const hosts = await createHosts(trail);
  if (identity.isNew && hosts.list().length > 0)
    log.error(
      `${keyFile} was missing, so the server made a new key, and enrolled agents refuse it. Stop the server, put the old file back from a backup, and start it again. Without a backup, enrol all agents again`,
    );
  const witnesses = await createWitnesses({ ...trail, heads, hosts, identity, generation });
  const sealed = join(config.dataDir, 'sealed');
  if (isShared) await fetchSharedFiles(db.read, sealed);
  const historyLock = createHistoryLock();
  const verifyAudit = createVerifyAudit({
    read: db.read,
    sql: db.sql,
    server: identity.id,
    publicKey: identity.publicKey,
    generation,
    sealed,
    testify: witnesses.testify,
  });
  const enrolments = createEnrolments({ ...trail, hosts, identity, attempts: createAttempts() });
  const rejectedAgents = createRejectedAgents(clock);
  const links = createLinks();
  const commands = createCommands({ db, links, onSent: numbers.onSent, clock });
  const channels = createChannels(links);
  const probePorts = createProbePorts({ commands, hosts });

  const swarm = await openSwarm({
    ...trail,
    config,
    hosts,
    links,
    commands,
    scopeOf,
    digestKey: identity.sign('skep: digests of environments'),
    seal: createSeal(identity.derive('registries')),
    openOperations: () => operations.open(),
    isTakeover,
  });
  const features = await openFeatures({
    ...trail,
    config,
    swarm,
    hosts,
    commands,
    channels,
    scopeOf,
    authorise,
    holders: access.holders,
    identity,
    rejectedAgents,
  });
  const installation = { server: identity.id, generation, publicKey: identity.publicKey };
  const sealHistory = createSealHistory({
    ...trail,
    folder: sealed,
    isShared,
    about: installation,
    sign: identity.sign,
    historyLock,
  });
  /** What both actions and resolvers use. */
  const world = { ...access, ...swarm, ...features, hosts, links, enrolments, commands, scopeOf, clock };
  const operations: Operations = createOperations({
    limitsOf: createStackLimits({ ...world, operations: () => operations }),
    actions: createActions({
      ...world,
      db,
      operations: () => operations,
      authorise,
      sealHistory,
      find: swarm.findNodes,
      agentProgram: () => agentInstall.program(),
      probePorts,
      networksOf: async (clusterId) =>
        (await readNetworks({ ...swarm, commands }, clusterId, true).catch(noNetworks)).networks,
    }),
    ...trail,
    authorise,
    denials,
    inputHashKey: identity.sign('skep: hashes of inputs'),
    onRecorded: features.recorded,
    waitForAgents: swarm.waitForAgents,
    changesSeen: createNodeChangesSeen(db.sql),
    ...numbers.ofOperations,
  });

  let listening: Listening | null = null;
  const urls = () => publicUrls(config, listening?.url ?? 'http://localhost');
  const agentUrl = (): string => urls().agent;
  const agentInstall = createAgentInstall({ ...config, agentUrl, shown: () => certificate, identity, log });
  const parts: Parts = {
    db,
    events,
    operations,
    ...world,
    rejectedAgents,
    denials,
    historyLock,
    ...numbers.ofCallers,
    heads,
    witnesses,
    verifyAudit: numbers.verifying(() => historyLock.reading(verifyAudit)),
    version,
    consoleUrl: () => urls().console,
    agentUrl,
    agentInstall,
    sourceOf: createSourceOf(config.behindProxy),
  };
  const callers = createTransports({
    parts,
    config,
    audit,
    scrape: numbers.scrapeOf(parts),
    server: installation,
    openShell: createOpenShell({ ...world, channels }),
    slowReaderLimits,
    log,
  });
  const agents = createAgentEndpoint({
    identity,
    hosts,
    links,
    enrolments,
    rejectedAgents,
    commands,
    channels,
    witnesses,
    identityRule: createIdentityRule({ ...trail, hosts, links, commands }),
    denials,
    branches: createBranches({ ...trail, heads, hosts, identity, dataGeneration, onOlder: again }),
    notice: swarm.notice,
    usage: features.usage.heard,
    generation,
    term: db.term,
    traces: numbers.traces,
    behindProxy: config.behindProxy,
    sourceOf: parts.sourceOf,
    forOlderAgents,
    clock,
    log,
  });
  await recordRestore({ dataGeneration, events, audit, log });
  await operations.recover(dataGeneration.restored !== null);
  if (dataGeneration.restored) await dataGeneration.settle();
  const stopFeatures = await features.watch(operations);
  const retention = startRetention({ sealHistory, days: config.auditRetentionDays, clock, log });
  listening = await listen({
    ...config,
    certificate,
    answers: new Map([...callers.answers, ...agentInstall.answers]),
    page: createConsole(web),
    upgrades: { ...callers.upgrades, '/agent': agents.upgrade },
    ready: async () => {
      // PostgreSQL is asked each second anyway, and this must be answered when it is silent.
      const problem = db.problem();
      const isReady = db.term === null ? (await db.read.setting.count()) > 0 : (problem?.canRead ?? true);
      return { isReady, problem: problem?.why ?? null };
    },
  });
  const pin =
    certificate && config.tls?.kind === 'self-signed' && !config.behindProxy
      ? computePin(certificate.cert)
      : null;
  const stopLocal = await letOperatorIn({ ...parts, audit, config, pin, show: showFirstStart, log });
  if (isShared) await storeShared(db, { activeUrl: parts.consoleUrl(), publicKey: identity.publicKey });
  log.info(
    { url: listening.url, console: parts.consoleUrl(), pin, socket: config.socket, version },
    'listening',
  );

  const { url, port, renew, close } = listening;
  return {
    url,
    port,
    pauseWatcher: swarm.read.pause,
    renewCertificate: async () => {
      certificate = await openTls();
      if (certificate) renew(certificate);
    },
    close: async () => {
      stopLocal();
      swarm.stop();
      // Told first and awaited last: what waits for an agent ends when the agents' links do.
      const stopped = Promise.all([operations.stop(), stopFeatures()]);
      await Promise.all([callers.close(), agents.close()]);
      await stopped;
      await close();
      await retention.stop();
      await denials.stop();
      await heads.stop();
      await numbers.stop();
      await db.close();
      dataGeneration.close();
    },
  };
};
