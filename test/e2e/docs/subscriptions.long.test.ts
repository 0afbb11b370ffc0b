// Every subscription of the manual continues after a restart of the server that takes a minute.
import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { expect, it, onTestFinished } from 'vitest';
import { at } from '../../support/at.ts';
import { browserSkipReason, openBrowser, openBrowserSession, signIn } from '../../support/browser.ts';
import { changeNode } from '../../support/docker.ts';
import { installExamples } from '../../support/examples.ts';
import { runGraphiqlExample } from '../../support/graphiql.ts';
import { prepare, startManualSwarm } from '../../support/manual-shell.ts';
import { waitForAgents } from '../../support/operations.ts';
import { readSnippets } from '../../support/snippets.ts';
import { until } from '../../support/until.ts';

const pages = [
  'README.md',
  'docs/start/tutorial.md',
  'docs/api/nodes.md',
  'docs/apps/services.md',
  'docs/nodes/fleet.md',
];
const examples = [
  'bash curl.sh',
  'node fetch.mjs',
  'python3 skep.py',
  'node typed-client.mts',
  'node urql.mjs',
  'node apollo.mjs',
  'node relay/main.js',
];
const outageMs = 60_000;

it('the examples, the socket, skep api and GraphiQL continue', { timeout: 400_000 }, async () => {
  const { system, shell } = await startManualSwarm({
    engines: { kind: 'simulated', version: '28.5', speed: 1 },
  });
  const { url, adminKey } = system.server;
  shell.save(
    'fleet.yaml',
    'skepFleet: 1\ncluster: production\nnodes:\n  - host: web-1\n    role: manager\n  - host: web-3\n    role: worker\n    labels: { zone: a }\n',
  );
  await prepare(shell, 'skep fleet apply fleet.yaml --yes');
  const folder = (await prepare(shell, 'pwd')).trim();
  await installExamples(folder);
  writeFileSync(
    join(folder, 'use-socket.mjs'),
    `import { socket } from './socket.mjs';
    const query = 'subscription { nodeChanged { changes { new } } }';
    socket.subscribe({ query }, { next: (event) => console.log(JSON.stringify(event)), error: console.error });`,
  );
  const documents = pages.flatMap(readSnippets).filter(({ text }) => text.startsWith('subscription'));
  for (const [index, { text }] of documents.entries()) writeFileSync(join(folder, `${index}.graphql`), text);

  const commands = [
    ...examples.map((command) => `${command} web-2`),
    'node use-socket.mjs',
    ...documents.map((_, index) => `skep api @${index}.graphql`),
  ];
  const path = `${join(folder, 'bin')}:${dirname(process.execPath)}:${process.env.PATH}`;
  const env = { PATH: path, HOME: folder, SKEP_URL: url, SKEP_SERVER: url, SKEP_KEY: adminKey };
  const outputs = new Map(commands.map((command) => [command, '']));
  for (const command of commands) {
    const child = spawn('bash', ['-c', command], {
      cwd: folder,
      env,
      detached: true,
      stdio: ['ignore', 'pipe', 'ignore'],
    });
    onTestFinished(() => {
      if (child.pid !== undefined && child.exitCode === null) process.kill(-child.pid, 'SIGKILL');
    });
    child.stdout.on('data', (text) => outputs.set(command, `${outputs.get(command)}${text}`));
  }

  const browser = browserSkipReason === null ? await openBrowser() : null;
  onTestFinished(() => browser?.close());
  const page = browser && (await openBrowserSession(browser)).page;
  if (page) {
    await signIn(page, new URL('/', url).href, adminKey);
    await page.goto(new URL('/graphiql', url).href);
    await runGraphiqlExample(page, 'WatchNodes');
  }
  const result = page?.getByRole('region', { name: 'Result Window' });

  const { id } = (await system.graphql('{ node(ref: "web-3") { id } }')).node;
  const { host } = at(system.members, 0);
  const listSilent = (): string[] =>
    commands.filter((command) => !/PAUSE|ACTIVE|zone|probe/.test(outputs.get(command) ?? ''));
  // No program says when it has subscribed, so the changes are repeated until each has received one.
  let round = 0;
  const changeUntilReceived = async (): Promise<void> => {
    for (const command of commands) outputs.set(command, '');
    await until(
      async () => {
        round += 1;
        await changeNode(host, id, () => ({
          Labels: { zone: `z${round}` },
          Availability: round % 2 ? 'pause' : 'active',
        }));
        await prepare(
          shell,
          `skep service create --detach --name probe${round} --replicas 0 nginx:1.27-alpine`,
        ).catch(() => null);
        return listSilent().length === 0 || expect.fail(listSilent().join());
      },
      'every subscriber has received an event',
      90_000,
    );
  };
  await until(() => outputs.get('node apollo.mjs web-2'), 'the programs run', 90_000);
  await changeUntilReceived();
  await changeUntilReceived();
  await result?.getByText('web-3').first().waitFor();

  await system.server.stop();
  await setTimeout(outageMs);
  await system.server.start();
  await waitForAgents(system.graphql);
  await changeNode(host, id, () => ({ Availability: 'drain' }));
  // Those with a cursor also get a change that precedes their new connection.
  for (const command of examples)
    await until(() => /DRAIN/.test(outputs.get(`${command} web-2`) ?? ''), command, 60_000);
  await result?.getByText('DRAIN').first().waitFor();
  await changeUntilReceived();
});
