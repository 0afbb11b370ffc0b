// Implements `npm run demo`: starts three machines, creates and manages a swarm through the API, and leaves
// everything running until Ctrl-C.
import { renameSync, rmSync, writeFileSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { startDashboard } from '../lab/dashboard.ts';
import { createLifetime, type Lifetime } from '../lab/lifetime.ts';
import { reservePort } from '../lab/processes.ts';
import { stopOnSignals } from '../lab/stop-on-signals.ts';
import { createDemoAccount } from './account.ts';
import { claimDemo } from './claim.ts';
import { createDemoCommands, writeSkepScript } from './commands.ts';
import { type DemoOptions, parseDemoOptions, usage } from './options.ts';
import { choosePort } from './port.ts';
import { runScenario } from './scenario.ts';
import { type DemoSystem, exitWithParentEnv, startDemoSystem } from './system.ts';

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

const printNextSteps = async (
  system: DemoSystem,
  dir: string,
  cluster: string | null,
  cursor: string,
  dashboardUrl: string,
): Promise<void> => {
  const { name, password } = await createDemoAccount(system.request);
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
    `GraphiQL: ${system.url}; curl examples: ${toDisplayPath(examplesPath)}`,
    `Example dashboard: ${dashboardUrl} (name: ${name}, password: ${password})`,
    'Console (the link works once, for five minutes):',
    `  ${createSignInLink.link}`,
    cluster === null
      ? 'Next, in another terminal:'
      : 'The service shop has no tasks. Find out why, in another terminal:',
    `  ${writeSkepScript(system, dir, cluster)}`,
    cluster === null ? '  skep host ls' : '  skep problems',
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
  const port = await choosePort(options.port, claim.removedLeftovers ? 3_000 : 0, print);
  const dashboardPort = await reservePort();
  const dashboardUrl = `http://localhost:${dashboardPort}/`;
  const system = await startDemoSystem({
    dir,
    count: options.hosts,
    port,
    dashboardUrl,
    lifetime,
    registerFolder: claim.registerFolder,
    print,
  });
  await lifetime.manage(
    () => startDashboard({ serverUrl: system.console, port: dashboardPort, env: exitWithParentEnv }),
    ({ stop }) => stop(),
  );
  writeDemoJson(system);
  print(`running until Ctrl-C; admin key: ${toDisplayPath(demoJsonPath)}; logs: ${toDisplayPath(dir)}\n`);
  const { eventCursor } = await system.request('{ eventCursor }');
  const cluster = options.idle ? null : await runScenario(system, print);
  await printNextSteps(system, dir, cluster, eventCursor, dashboardUrl);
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
