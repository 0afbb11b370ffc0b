// `npm run demo`: three machines, a swarm formed and managed through the API, and all of it left running until Ctrl-C.
import { renameSync, rmSync, writeFileSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { createLifetime, type Lifetime } from '../lab/lifetime.ts';
import { claimDemo } from './claim.ts';
import { demoCommands, writeSkepScript } from './commands.ts';
import { type DemoOptions, readOptions, usage } from './options.ts';
import { choosePort } from './port.ts';
import { playScenario } from './scenario.ts';
import { type DemoSystem, startDemoSystem } from './system.ts';

const checkout = resolve(import.meta.dirname, '..');
const data = resolve(process.env.SKEP_DEMO_DATA || join(checkout, 'data'));
const demoJson = join(data, 'demo.json');
const say = (line: string): void => console.log(line);
const shown = (path: string): string => {
  const short = relative(process.cwd(), path);
  return short.startsWith('..') ? path : short;
};

/** For scripts that go on from here. Whole at once: they wait for it to appear. */
const writeDemoJson = ({ url, console, adminKey, engines, hosts }: DemoSystem): void => {
  const entries = hosts.map(({ id, machine }) => ({
    id,
    hostname: machine.hostname,
    dockerHost: `unix://${machine.socketPath}`,
  }));
  const part = `${demoJson}.part`;
  rmSync(part, { force: true });
  writeFileSync(part, `${JSON.stringify({ url, console, adminKey, engines, hosts: entries }, null, 2)}\n`, {
    mode: 0o600,
  });
  renameSync(part, demoJson);
};

const invite = async (
  system: DemoSystem,
  dir: string,
  cluster: string | null,
  cursor: string,
): Promise<void> => {
  const { createSignInLink } = await system.ask(
    'mutation { createSignInLink(input: { reason: "the demo invites" }) { link } }',
  );
  const examples = join(dir, 'curl.txt');
  const commands = demoCommands(system, demoJson, cluster, cursor);
  writeFileSync(examples, commands.map(({ what, command }) => `# ${what}\n${command}\n`).join('\n'));
  const lines = [
    cluster === null ? 'Ready.' : '\nReady.',
    `GraphiQL: ${system.url}; curl examples: ${shown(examples)}`,
    'Console (the link works once, for five minutes):',
    `  ${createSignInLink.link}`,
    cluster === null
      ? 'Next, in another terminal:'
      : 'The service shop has no tasks. Find out why, in another terminal:',
    `  ${writeSkepScript(system, dir, cluster)}`,
    cluster === null ? '  skep host ls' : '  skep problems',
  ];
  // A script that waits for "Ready." gets the lines after it in the same write.
  say(lines.join('\n'));
};

const run = async (options: DemoOptions, lifetime: Lifetime): Promise<void> => {
  const claim = await lifetime.own(
    () => claimDemo(join(data, 'demo.lock')),
    ({ release }) => release(),
  );
  if (claim.swept) say('removed leftovers of killed demos');
  const dir = join(data, 'demo');
  if (!options.keep) rmSync(dir, { recursive: true, force: true, maxRetries: 5 });
  await lifetime.own(
    async () => rmSync(demoJson, { force: true }),
    () => rmSync(demoJson, { force: true }),
  );
  const port = await choosePort(options.port, claim.swept ? 3_000 : 0, say);
  const system = await startDemoSystem({
    dir,
    count: options.hosts,
    port,
    lifetime,
    noteFolder: claim.note,
    say,
  });
  writeDemoJson(system);
  say(`running until Ctrl-C; admin key: ${shown(demoJson)}; logs: ${shown(dir)}\n`);
  const { eventCursor } = await system.ask('{ eventCursor }');
  const cluster = options.idle ? null : await playScenario(system, say);
  await invite(system, dir, cluster, eventCursor);
};

/** Ends everything on the first signal, and just this process on the second. */
const endOnSignals = (lifetime: Lifetime): void => {
  let firstAt: number | null = null;
  const onSignal = (signal: NodeJS.Signals): void => {
    // npm passes a terminal's Ctrl-C on once more: that one is not a second.
    if (firstAt !== null && performance.now() - firstAt < 500) return;
    if (firstAt !== null) {
      say('forced: what is left of engines is removed at the next start');
      process.exit(1);
    }
    firstAt = performance.now();
    say('\nstopping agents, server and engines … (press Ctrl-C again to force)');
    lifetime.end().then(
      () => {
        say('stopped');
        process.exit(signal === 'SIGINT' ? 130 : 143);
      },
      (error: unknown) => {
        console.error('could not stop everything:', error);
        process.exit(1);
      },
    );
  };
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, onSignal);
  // A reader that went away (`npm run demo | head`) is no reason to leave engines behind.
  process.stdout.on('error', () => undefined);
};

const main = async (): Promise<void> => {
  const options = readOptions(process.argv.slice(2));
  if (options.help) return say(usage);
  const lifetime = createLifetime();
  endOnSignals(lifetime);
  try {
    await run(options, lifetime);
  } catch (error) {
    // While all is ending, whatever was under way fails: the signal's handler has the word.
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
