// Implements `npm run demo`: starts four machines, creates and manages a swarm of three through the API, and
// leaves everything running until Ctrl-C.
import { renameSync, rmSync, writeFileSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { startDashboard } from '../lab/dashboard.ts';
import { createLifetime, type Lifetime } from '../lab/lifetime.ts';
import { reservePort } from '../lab/processes.ts';
import { stopOnSignals } from '../lab/stop-on-signals.ts';
import { createDemoAccount } from './account.ts';
import { exitWithParentEnv } from './child-process.ts';
import { claimDemo } from './claim.ts';
import { createDemoCommands, writeCommandScripts } from './commands.ts';
import { startVite } from './dev/vite.ts';
import { type DemoOptions, parseDemoOptions, usage } from './options.ts';
import { choosePort } from './port.ts';
import { servePowerRequests } from './power.ts';
import { runScenario } from './scenario.ts';
import { type DemoSystem, startDemoSystem } from './system.ts';

const checkout = resolve(import.meta.dirname, '..');
const dataDir = resolve(process.env.SKEP_DEMO_DATA || join(checkout, 'data'));
const demoJsonPath = join(dataDir, 'demo.json');
const print = (line: string): void => console.log(line);
const toDisplayPath = (path: string): string => {
  const relativePath = relative(process.cwd(), path);
  return relativePath.startsWith('..') ? path : relativePath;
};

/**
 * Writes demo.json for scripts that use the running demo. The write is atomic, because they wait for the file
 * to appear.
 */
const writeDemoJson = ({ url, console, adminKey, engines, hosts }: DemoSystem): void => {
  const entries = hosts.map(({ id, machine }) => ({
    id,
    hostname: machine.hostname,
    dockerHost: `unix://${machine.socketPath}`,
  }));
  const tempPath = `${demoJsonPath}.part`;
  rmSync(tempPath, { force: true });
  writeFileSync(
    tempPath,
    `${JSON.stringify({ url, console, adminKey, engines, hosts: entries }, null, 2)}\n`,
    {
      mode: 0o600,
    },
  );
  renameSync(tempPath, demoJsonPath);
};

const formatSuggestions = ({ hosts }: DemoSystem, isIdle: boolean): string[] => {
  const names = hosts.map(({ machine }) => machine.hostname);
  const powerHost = names.at(isIdle ? -1 : -2);
  const swarmSuggestions = [
    ['skep problems', 'find out why the service shop has no tasks'],
    [`skep swarm join --host ${names.at(-1)}`, 'join the spare host'],
  ];
  return [
    ...(isIdle ? [['skep host ls', 'list the hosts']] : swarmSuggestions),
    [`demo-power off ${powerHost}`, `switch a host off; to bring it back: demo-power on ${powerHost}`],
    ['demo-link', 'print a new link to the console'],
  ].map(([command = '', description]) => `  ${command.padEnd(30)} ${description}`);
};

const printNextSteps = async ({
  system,
  dir,
  cluster,
  cursor,
  dashboardUrl,
  powerSocket,
  viteOrigin,
}: {
  system: DemoSystem;
  dir: string;
  cluster: string | null;
  cursor: string;
  dashboardUrl: string;
  powerSocket: string;
  viteOrigin: string | undefined;
}): Promise<void> => {
  const { name, password } = await createDemoAccount(system.request, 'demo', 'for the example dashboard');
  const { createSignInLink } = await system.request(
    'mutation { createSignInLink(input: { reason: "the demo invites" }) { link } }',
  );
  const examplesPath = join(dir, 'curl.txt');
  const commands = createDemoCommands(system, demoJsonPath, cluster, cursor);
  writeFileSync(
    examplesPath,
    commands.map(({ description, command }) => `# ${description}\n${command}\n`).join('\n'),
  );
  const lines = [
    cluster === null ? 'Ready.' : '\nReady.',
    `GraphiQL: ${viteOrigin ? `${viteOrigin}/graphiql` : system.url}; curl examples: ${toDisplayPath(examplesPath)}`,
    `Example dashboard: ${dashboardUrl} (name: ${name}, password: ${password})`,
    'Console (the link works once, for five minutes):',
    `  ${createSignInLink.link.replace(system.console, viteOrigin ?? system.console)}`,
    'For commands, run this in another terminal:',
    `  ${writeCommandScripts({ url: system.url, adminKey: system.adminKey, dir, cluster, powerSocket, demoJsonPath })}`,
    'Then try:',
    ...formatSuggestions(system, cluster === null),
  ];
  // A single write ensures that a script waiting for "Ready." also receives the lines that follow it.
  print(lines.join('\n'));
};

const run = async (options: DemoOptions, lifetime: Lifetime): Promise<void> => {
  const claim = await lifetime.manage(
    () => claimDemo(join(dataDir, 'demo.lock')),
    ({ release }) => release(),
  );
  if (claim.removedLeftovers) print('removed leftovers of killed demos');
  const dir = join(dataDir, 'demo');
  if (!options.keep) rmSync(dir, { recursive: true, force: true, maxRetries: 5 });
  await lifetime.manage(
    async () => rmSync(demoJsonPath, { force: true }),
    () => rmSync(demoJsonPath, { force: true }),
  );
  const port = await choosePort('server', options.port ?? 4_000, claim.removedLeftovers ? 3_000 : 0, print);
  const dashboardPort = await reservePort();
  const dashboardUrl = `http://localhost:${dashboardPort}/`;
  const reloader = options.watch
    ? await lifetime.manage(
        // The import is lazy, because only this mode needs the bundler.
        async () => (await import('./dev/server-reloader.ts')).startServerReloader(print),
        ({ stop }) => stop(),
      )
    : null;
  const system = await startDemoSystem({
    dir,
    // The last host is the spare one.
    count: options.idle ? options.hosts : options.hosts + 1,
    port,
    serverEntry: reloader?.entry,
    dashboardUrl,
    lifetime,
    registerFolder: claim.registerFolder,
    print,
  });
  await lifetime.manage(
    () => startDashboard({ serverUrl: system.console, port: dashboardPort, env: exitWithParentEnv }),
    ({ stop }) => stop(),
  );
  const vite = options.watch
    ? await lifetime.manage(
        async () =>
          startVite(system.console, await choosePort('console', 5_173, 0, print), join(dir, 'vite.log')),
        ({ stop }) => stop(),
      )
    : null;
  const powerSocket = join(system.socketFolder, 'power.sock');
  await lifetime.manage(
    () => servePowerRequests(powerSocket, system.hosts),
    (close) => close(),
  );
  writeDemoJson(system);
  print(`running until Ctrl-C; admin key: ${toDisplayPath(demoJsonPath)}; logs: ${toDisplayPath(dir)}\n`);
  const { eventCursor } = await system.request('{ eventCursor }');
  const cluster = options.idle ? null : await runScenario(system, print);
  await printNextSteps({
    system,
    dir,
    cluster,
    cursor: eventCursor,
    dashboardUrl,
    powerSocket,
    viteOrigin: vite?.origin,
  });
  reloader?.attach(system.server);
};

const main = async (): Promise<void> => {
  const options = parseDemoOptions(process.argv.slice(2));
  if (options.help) return print(usage);
  const lifetime = createLifetime();
  stopOnSignals(lifetime);
  try {
    await run(options, lifetime);
  } catch (error) {
    // Work in progress fails during shutdown. The signal handler reports the result and exits.
    if (lifetime.isEnding()) return;
    console.error(`demo: ${error instanceof Error ? error.message : String(error)}`);
    await lifetime.end();
    process.exit(1);
  }
};

main().catch((error: unknown) => {
  console.error(`demo: ${error instanceof Error ? error.message : String(error)}\n\n${usage}`);
  process.exitCode = 64;
});
