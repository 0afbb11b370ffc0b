// Checks the layout rules of docs/development/code.md against the imports of the sources.

import { existsSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { describe, expect, it } from 'vitest';
import { type Import, readSources } from './source-imports.ts';

/** Both the groups and the features of each are in the order of their imports. */
const featureGroups = {
  admin: ['backup', 'key-rotation', 'startup'],
  inspect: ['usage', 'logs', 'shell'],
  deploy: ['stacks', 'versions', 'git', 'undo'],
  storage: ['volumes', 'move', 'automatic-pins', 'pin-holds'],
  machines: [
    'adoption',
    'decommission',
    'auto-join',
    'fleet',
    'rebalance',
    'maintenance',
    'replacement',
    'ephemeral',
  ],
  'disaster-recovery': ['what-if', 'recovery', 'rebuild'],
  monitoring: ['node-faults', 'overlaps', 'problems', 'webhooks', 'notifications', 'metrics', 'tracing'],
  people: ['offboarding'],
};

/** The folders of server/ in a line: each imports only from those before it. */
const slices = [
  'platform',
  'audit',
  'operations',
  'access',
  'hosts',
  'swarm/clusters',
  'swarm/tokens',
  'swarm/tasks',
  'swarm/approvals',
  'swarm/versions',
  'swarm/nodes',
  'swarm/membership',
  'swarm/outages',
  'swarm/secrets',
  'swarm/networks',
  'swarm/registries',
  'swarm/services',
  'swarm/overlay',
  'swarm/last-known',
  'swarm/drain',
  'swarm/objects',
  'swarm/child-operations',
  'swarm',
  'features/deps.ts',
  ...Object.entries(featureGroups).flatMap(([group, features]) => [
    ...features.map((feature) => `features/${group}/${feature}`),
    `features/${group}`,
  ]),
  'features',
];

/**
 * What they limit or measure is as fast as this machine, whatever the clock says: sockets, the database, turns of the event
 * loop, answers of agents and receivers, certificates.
 */
const inRealTime = [
  'agent/agent.ts',
  'agent/commands/swarm-networks.ts',
  'agent/commands/commands.ts',
  'agent/commands/estimate-log-size.ts',
  'agent/leave/request-leave.ts',
  'agent/leave/watch-shutdown.ts',
  'agent/link/connection.ts',
  'agent/link/local-address.ts',
  'agent/engine/engine-call.ts',
  'agent/engine/engine-trace.ts',
  'agent/engine/engine.ts',
  'agent/commands/membership.ts',
  'agent/commands/node-events.ts',
  'agent/commands/image-pulls.ts',
  'agent/commands/probes.ts',
  'agent/commands/data-path.ts',
  'agent/observe/host-network.ts',
  'agent/observe/source-address.ts',
  'agent/commands/journal.ts',
  'agent/engine/node-cache.ts',
  'agent/engine/service-cache.ts',
  'agent/engine/retry-on-conflict.ts',
  'agent/overlaps/watch.ts',
  'agent/pins/node-checker.ts',
  'agent/main.ts',
  'agent/commands/probe-listen.ts',
  'agent/commands/probe-send.ts',
  'agent/streams/terminate-program.ts',
  'agent/streams/log-source.ts',
  'agent/streams/read-output.ts',
  'agent/streams/run-in-task.ts',
  'agent/update.ts',
  'agent/volumes/flush.ts',
  'agent/observe/watch.ts',
  'server/api/certificate.ts',
  'server/swarm/clusters/managers/query-manager.ts',
  'server/backup-commands.ts',
  'server/commands.ts',
  'server/install/install.ts',
  'server/install/wait-until-ready.ts',
  'server/main.ts',
  'server/features/storage/move/check-source.ts',
  'server/api/live/slow-readers.ts',
  'server/api/upload-timeout.ts',
  'server/hosts/agents/agent-session.ts',
  'server/hosts/agents/connection-log.ts',
  'server/hosts/agents/commands.ts',
  'server/hosts/agents/socket.ts',
  'server/hosts/agents/handshake-queue.ts',
  'server/hosts/preflight/probe-ports.ts',
  'server/hosts/preflight/check-data-paths.ts',
  'server/hosts/agents/audit-witnesses.ts',
  'server/features/machines/maintenance/hooks.ts',
  'server/features/inspect/shell/endpoint.ts',
  'server/features/monitoring/metrics/commands.ts',
  'server/operations/operation-runner.ts',
  'server/operations/save-operation.ts',
  'server/platform/database/apply-migrations.ts',
  'server/platform/time-sliced-queue.ts',
  'server/platform/events/followers.ts',
  'server/platform/database/database.ts',
  'server/platform/batcher.ts',
  'server/platform/keep-alive.ts',
  'server/platform/database/migration-history.ts',
  'server/operations/database-stall.ts',
  'server/platform/database/postgres/connection-errors.ts',
  'server/platform/database/postgres/connect.ts',
  'server/platform/database/postgres/lease.ts',
  'server/platform/database/postgres/migrations.ts',
  'server/platform/database/postgres/warnings.ts',
  'server/platform/read-body-bytes.ts',
  'server/platform/time-slices.ts',
  'server/platform/worker-queue.ts',
  'server/platform/database/sqlite-transaction.ts',
  'server/platform/database/write-queue.ts',
  'server/features/monitoring/tracing/otlp.ts',
  'server/features/monitoring/tracing/tracing.ts',
  'server/features/monitoring/webhooks/post.ts',
  'server/features/monitoring/notifications/send-mail.ts',
];

const server = readSources('server');
const agent = readSources('agent');
/** What server and agent have in common. */
const protocol = [...readSources('protocol'), ...readSources('shared')];
/** What reads stack files, for the server, the command line and the console. */
const stackFile = readSources('stack-file');
const others = ['cli', 'client', 'lab', 'demo', 'web/src'].flatMap((folder) => readSources(folder));
const web = readSources('web/src');
const written = (folder: string) =>
  existsSync(folder) ? readSources(folder).filter(({ path }) => !path.includes('/generated/')) : [];
/** The package that callers take, and who takes it. */
const client = written('client');
const cli = written('cli');
const imports = [...server, ...agent].flatMap((source) => source.imports);

/** The folder of server/ that a file belongs to, null for the top: app.ts, main.ts … */
const sliceOf = (path: string): string | null =>
  path === 'server/features/deps.ts'
    ? 'features/deps.ts'
    : (/^server\/((?:swarm\/|features\/(?:[^/]+\/)?)?[^/]+)\//.exec(path)?.[1] ?? null);
/** A slice's `schema.ts` and the files of the folder `schema/` beside it, which lie no deeper. */
const isSchema = (path: string): boolean =>
  slices.includes(sliceOf(path) ?? '') &&
  /^server\/(?:swarm\/|features\/[^/]+\/)?[^/]+\/schema(\/[^/]+)?\.ts$/.test(path);

/** Agents of before 0.2 speak GraphQL. */
const isOlderAgents = (path: string): boolean => path.startsWith('server/hosts/agents/older-agents/');

/**
 * The layers of server/, lowest first. Resolvers can use every slice through the context, so the
 * schemas of all slices lie above graphql/, which lies above the rest of the slices' code.
 */
const layers = [
  ...slices,
  'config',
  'graphql',
  ...slices.map((slice) => `${slice}/schema`),
  'api',
  'wiring',
  'install',
  'top',
];
const layerOf = (path: string): string => `${sliceOf(path) ?? 'top'}${isSchema(path) ? '/schema' : ''}`;
const rankOf = (path: string): number => layers.indexOf(layerOf(path));
const mayUseGraphql = (path: string): boolean =>
  rankOf(path) >= layers.indexOf('graphql') || isOlderAgents(path);

const shown = (found: readonly Import[]): string[] => found.map(({ from, to }) => `${from} imports ${to}`);

describe('the layout', () => {
  it('finds imports between the source files', () => {
    expect(server.length).toBeGreaterThan(40);
    expect(agent.length).toBeGreaterThan(5);
    expect(shown(imports)).toContain('server/app.ts imports server/wiring/api.ts');
    expect(shown(imports)).toContain('server/main.ts imports server/app.ts');
    const targets = new Set([...server, ...agent, ...protocol, ...stackFile].map(({ path }) => path));
    const generated = (to: string) => to.includes('/generated/');
    const unknown = imports.filter(
      ({ to }) => to.endsWith('.ts') && to.includes('/') && !targets.has(to) && !generated(to),
    );
    expect(shown(unknown)).toEqual([]);
  });

  it('assigns every file of server/ to a layer', () => {
    expect(server.map(({ path }) => path).filter((path) => rankOf(path) === -1)).toEqual([]);
  });

  it('never imports from a higher layer of server/, not even types', () => {
    const wrong = imports.filter(({ from, to }) => to.startsWith('server/') && rankOf(to) > rankOf(from));
    expect(shown(wrong)).toEqual([]);
  });

  it('keeps the schema of a slice from importing later slices', () => {
    const position = (path: string): number => slices.indexOf(sliceOf(path) ?? '');
    const wrong = imports.filter(({ from, to }) => isSchema(from) && position(to) > position(from));
    expect(shown(wrong)).toEqual([]);
  });

  it('keeps GraphQL packages out of the layers below graphql/', () => {
    const isGraphql = ({ to }: Import) => /^(graphql|graphql-.*|@pothos\/.*)(\/|$)/.test(to);
    const wrong = imports.filter(
      (each) => each.from.startsWith('server/') && isGraphql(each) && !mayUseGraphql(each.from),
    );
    expect(shown(wrong)).toEqual([]);
  });

  it('keeps each schema.ts thin: it imports every file of its schema/ folder and nothing else', () => {
    const thin = slices.map((slice) => `server/${slice}/schema`);
    const wrong = thin.flatMap((stem) => {
      const folder = server.map(({ path }) => path).filter((path) => path.startsWith(`${stem}/`));
      const own = server.find(({ path }) => path === `${stem}.ts`)?.imports.map(({ to }) => to) ?? [];
      const left = own.filter((to) => !folder.includes(to));
      return [...left, ...folder.filter((path) => !own.includes(path))].map((to) => `${stem}.ts: ${to}`);
    });
    expect(wrong).toEqual([]);
  });

  it('keeps server/ and agent/ apart, and both from lab/, test/, web/, bench/, client/ and cli/', () => {
    const top = (path: string): string => path.split('/', 1)[0] ?? '';
    const others = ['server', 'agent', 'lab', 'demo', 'scripts', 'test', 'web', 'bench', 'client', 'cli'];
    const wrong = [...imports, ...protocol.flatMap((source) => source.imports)].filter(
      ({ from, to }) => others.includes(top(to)) && top(to) !== top(from),
    );
    expect(shown(wrong)).toEqual([]);
  });

  it('keeps the console from importing the other programs', () => {
    const outside = web
      .flatMap((source) => source.imports)
      .filter(({ to }) => /^(server|agent|lab|demo|scripts|test|bench|prisma|protocol|cli)\//.test(to));
    expect(shown(outside)).toEqual([]);
    expect(web.length).toBeGreaterThan(50);
  });

  it('lets the console import only shared code that runs in a browser', () => {
    const sources = new Map([...protocol, ...stackFile, ...client].map((source) => [source.path, source]));
    // A Set also iterates over the entries that are added meanwhile, so this follows imports transitively.
    const reached = new Set(web.flatMap((source) => source.imports));
    for (const { to, isTypeOnly } of reached)
      if (!isTypeOnly) for (const next of sources.get(to)?.imports ?? []) reached.add(next);
    const browserPackages = ['graphql', 'graphql-ws/client', 'yaml'];
    const forbidden = [...reached].filter(
      ({ from, to, isTypeOnly }) =>
        !isTypeOnly &&
        (isBuiltin(to) || (sources.has(from) && !sources.has(to) && !browserPackages.includes(to))),
    );
    expect(shown(forbidden)).toEqual([]);
    expect([...reached].map(({ to }) => to)).toContain('shared/json.ts');
  });

  it('keeps the client self-contained, and lets the CLI import no other program', () => {
    const outside = (own: string, sources: typeof client, allowed: readonly string[]) =>
      sources
        .flatMap((source) => source.imports)
        .filter(({ to }) => {
          const [top = '', below] = to.split('/');
          const isOurs = below !== undefined && existsSync(top) && top !== 'node_modules';
          return isOurs && top !== own && !allowed.includes(top);
        });
    expect(shown(outside('client', client, []))).toEqual([]);
    expect(shown(outside('cli', cli, ['client', 'shared', 'stack-file']))).toEqual([]);
    expect(cli.length).toBeGreaterThan(50);
    const packages = client
      .flatMap((source) => source.imports)
      .map(({ to }) => to)
      .filter((to) => !to.startsWith('client/'));
    // What a browser has no use for would come along.
    expect([...new Set(packages)].sort()).toEqual(['graphql', 'graphql-ws/client', 'ws']);
  });

  it('keeps the stack file parser portable: it imports only the YAML library and the JSON helpers', () => {
    const others = stackFile
      .flatMap((source) => source.imports)
      .filter(({ to }) => !to.startsWith('stack-file/') && !['yaml', 'shared/json.ts'].includes(to));
    expect(shown(others)).toEqual([]);
  });

  it('reads the time from the clock, except for timeouts on real work', () => {
    const own = [...server, ...agent].filter(({ readsTime }) => readsTime).map(({ path }) => path);
    expect(own.toSorted()).toEqual(inRealTime.toSorted());
  });

  it('runs the background loops of the server with createLoop', () => {
    expect(server.filter(({ hasOwnLoop }) => hasOwnLoop).map(({ path }) => path)).toEqual([
      // This timer runs only during one fetch.
      'server/features/deploy/git/repository/cache.ts',
      // This timer only deletes entries of a map.
      'server/features/inspect/usage/usage.ts',
      // This timer runs only while one operation is queued.
      'server/operations/interrupt.ts',
    ]);
  });

  it('has no file longer than 400 lines', () => {
    const long = [...server, ...agent, ...web, ...client, ...cli, ...stackFile]
      .filter(({ lineCount }) => lineCount > 400)
      .map(({ path, lineCount }) => `${path}: ${lineCount}`);
    expect(long).toEqual([]);
  });

  it('has no circular imports, including type imports', () => {
    const targets = new Map(
      [...server, ...agent, ...protocol, ...stackFile, ...others].map(({ path, imports: own }) => [
        path,
        own,
      ]),
    );
    const done = new Set<string>();
    const circles: string[] = [];
    const walk = (path: string, way: readonly string[]): void => {
      if (way.includes(path)) circles.push([...way.slice(way.indexOf(path)), path].join(' → '));
      if (done.has(path) || way.includes(path)) return;
      for (const { to } of targets.get(path) ?? []) walk(to, [...way, path]);
      done.add(path);
    };
    for (const path of targets.keys()) walk(path, []);
    expect(circles).toEqual([]);
  });
});
