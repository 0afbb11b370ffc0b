// Follows the README and docs/start/tutorial.md on the demo, with simulated engines, and compares the responses.
import { execFile } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { createRequester } from '../../../lab/client.ts';
import { reservePort } from '../../../lab/processes.ts';
import { at } from '../../support/at.ts';
import { startDemo } from '../../support/demo.ts';
import { readShellBlocks } from '../../support/doc-commands.ts';
import { createResponseChecker } from '../../support/graphql-examples.ts';
import { readSnippets, snippet } from '../../support/snippets.ts';
import { answerIfAsked, spawnInTerminal } from '../../support/terminal.ts';
import { until } from '../../support/until.ts';
import { connect, type Subscriber, subscribe } from '../../support/ws-subscriber.ts';

/** Starts the demo with the options of a documented command, until the current test ends. */
const startDocumentedDemo = async (command: string) => {
  // The README names the demo's data folder, relative to the checkout.
  const checkout = mkdtempSync(join(tmpdir(), 'skep-tutorial-'));
  const options = /^npm run demo -- (.*)/.exec(command)?.[1]?.split(' ') ?? [];
  // Demos of other test files would race for the default port.
  const args = [...options, '--port', String(await reservePort())];
  const demo = startDemo(join(checkout, 'data'), args, { SKEP_ENGINES: 'simulated' });
  onTestFinished(async () => {
    await demo.end('SIGINT');
    rmSync(checkout, { recursive: true, force: true });
  });
  await demo.ready();
  const { url, adminKey } = demo.json();
  const graphql = createRequester(() => url, adminKey);
  // The cursor makes sure that the subscription misses nothing while it connects.
  const follow = async (request: string): Promise<Subscriber> => {
    const { eventCursor } = await graphql('{ eventCursor }');
    const socket = connect(url.replace('http', 'ws'), adminKey);
    onTestFinished(async () => void (await socket.dispose()));
    return subscribe(socket, request.replace('nodeChanged(', `nodeChanged(after: "${eventCursor}", `));
  };
  // The history is written when Skep observes a change, which can be just after the operation has ended.
  const waitForHistory = (summary: string): Promise<boolean> =>
    until(
      async () =>
        JSON.stringify(await graphql('{ nodeHistory { edges { node { summary } } } }')).includes(summary),
      `the history has "${summary}"`,
    );
  const runShell = (script: string): Promise<{ stdout: string; stderr: string }> =>
    promisify(execFile)('sh', ['-c', script], {
      cwd: checkout,
      env: { ...process.env, XDG_CONFIG_HOME: join(checkout, 'config') },
    });
  return { demo, checkout, graphql, follow, waitForHistory, runShell };
};

const isLabelChange = ({ changes }: Record<string, any>): boolean => changes[0]?.path === 'labels.disk';

it('README.md', { timeout: 300_000 }, async () => {
  const blocks = readShellBlocks('README.md', '## Try it');
  const { demo, checkout, graphql, follow, waitForHistory, runShell } = await startDocumentedDemo(
    at(blocks, 0),
  );
  const [setPath, problems, joinSpare, drain] = at(blocks, 1).split('\n');
  const runCommand = (command = '') => runShell(`${setPath}\n${command}`);
  const readme = readFileSync(new URL('../../../README.md', import.meta.url), 'utf8');
  const runInlineCommand = (command: string) => {
    expect(readme).toContain(`\`${command}\``);
    return runCommand(command);
  };

  await expect(runCommand(problems)).rejects.toMatchObject({
    stdout: expect.stringContaining('shop has 0 of 2 tasks'),
  });
  await expect(runCommand('skep drain web-4')).rejects.toMatchObject({
    stderr: expect.stringMatching(/has not joined a swarm.*skep swarm join --host web-4/s),
  });
  await expect(runCommand('skep swarm join web-4')).rejects.toMatchObject({
    code: 2,
    stderr: expect.stringContaining('Hint: Use skep swarm join --host web-4\n'),
  });
  expect((await runCommand(joinSpare)).stderr).toBe('');
  await expect(runCommand(drain)).rejects.toMatchObject({
    code: 3,
    stderr: expect.stringMatching(
      /blog_db would stop.*stays down: no node can run it, because it is pinned/s,
    ),
  });

  // On a terminal, the demo's skep asks as an installed skep does, whatever the user's own settings are.
  const userConfig = join(checkout, 'config');
  const userEnv = {
    PATH: process.env.PATH,
    HOME: checkout,
    XDG_CONFIG_HOME: userConfig,
    SKEP_CONTEXT: 'own',
    SKEP_KEY: 'own',
  };
  const answerNo = (command = '') =>
    answerIfAsked(spawnInTerminal(['sh', '-c', `cd '${checkout}'\n${setPath}\n${command}`], userEnv), 'n\r');
  expect(await answerNo(drain)).toMatchObject({
    code: 3,
    wasAsked: false,
    output: expect.stringContaining('blog_db would stop'),
  });
  expect(await answerNo('skep service move blog_db --to web-4')).toMatchObject({ code: 3, wasAsked: true });
  for (const [command, question] of [
    ['skep maintenance roll web-1 --graceful', 'This stops blog_db. Continue?'],
    ['skep stack rm blog', 'This stops blog_db, blog_web. Continue?'],
  ] as const)
    expect(await answerNo(command)).toMatchObject({ code: 3, output: expect.stringContaining(question) });
  expect(existsSync(userConfig)).toBe(false);

  const { origin, hash } = new URL((await runInlineCommand('demo-link')).stdout);
  const session = await fetch(`${origin}/session`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', origin },
    body: JSON.stringify({ ticket: hash.replace('#ticket=', '') }),
  });
  const cookie = session.headers.get('set-cookie')?.split(';')[0] ?? '';
  const asVisitor = createRequester(() => demo.json().url, { cookie });

  const [subscription, mutation, , event, query] = readSnippets('README.md')
    .filter(({ language }) => language === 'graphql' || language === 'json')
    .map(({ text }) => text);
  expect([subscription, mutation, query]).toEqual([
    snippet('README.md', 'Follow'),
    snippet('README.md', 'Label'),
    snippet('README.md', 'WhoDidIt'),
  ]);
  const { run } = createResponseChecker('README.md');
  const events = await follow(snippet('README.md', 'Follow'));
  await run(asVisitor, snippet('README.md', 'Label'));
  expect({ nodeChanged: await events.next(isLabelChange, 'the label') }).toEqual(JSON.parse(event ?? ''));

  const waitForHealth = (state: string) =>
    events.next(({ node }) => node.hostname === 'web-3' && node.health.state === state, state, 60_000);
  expect(demo.output()).toContain('to bring it back: demo-power on web-3');
  expect((await runInlineCommand('demo-power off web-3')).stdout).toContain('demo-power on web-3');
  await waitForHealth('DOWN');
  events.received.length = 0;
  await runInlineCommand('demo-power on web-3');
  await waitForHealth('HEALTHY');

  await waitForHistory('disk=ssd');
  await run(graphql, snippet('README.md', 'WhoDidIt'));
  const { operations } = await graphql(
    '{ operations(filter: { action: "drainNodes" }) { edges { node { actor { kind name } } } } }',
  );
  expect(operations.edges).toContainEqual({ node: { actor: { kind: 'PERSON', name: 'maria' } } });
});

it('docs/start/tutorial.md', { timeout: 300_000 }, async () => {
  const { graphql, follow, waitForHistory } = await startDocumentedDemo(
    at(readShellBlocks('docs/start/tutorial.md', '# Tutorial: manage a swarm with GraphQL'), 0),
  );
  const { run, check } = createResponseChecker('docs/start/tutorial.md');
  await run(graphql, snippet('docs/start/tutorial.md', 'CreateSwarm'));
  await run(graphql, snippet('docs/start/tutorial.md', 'Join'));
  const label = snippet('docs/start/tutorial.md', 'Label');
  await run(graphql, label);
  await run(graphql, snippet('docs/start/tutorial.md', 'CreateDatabase'));
  await run(graphql, snippet('docs/start/tutorial.md', 'Promote'));
  await run(graphql, snippet('docs/start/tutorial.md', 'ListNodes'));

  const subscription = snippet('docs/start/tutorial.md', 'Follow');
  const events = await follow(subscription);
  await graphql(label.replace('web-4', 'web-3'));
  check(subscription, { nodeChanged: await events.next(isLabelChange, 'the label') });

  const drain = snippet('docs/start/tutorial.md', 'Drain');
  await run(graphql, drain);
  await run(graphql, snippet('docs/start/tutorial.md', 'Move'));
  expect((await graphql(drain)).drainNodes).toEqual({ state: 'SUCCEEDED', failure: null });
  await events.next(({ changes }) => changes[0]?.new === 'DRAIN', 'the drain');
  const { leaveSwarm } = await run(graphql, snippet('docs/start/tutorial.md', 'Leave'));
  expect(leaveSwarm.state).toBe('SUCCEEDED');
  await waitForHistory('made web-4 leave');
  await run(graphql, snippet('docs/start/tutorial.md', 'Remove'));
  await run(graphql, snippet('docs/start/tutorial.md', 'WhoDidIt'));
  await until(async () => {
    const { problems } = await graphql('{ problems { severity what } }');
    expect(problems.filter(({ severity }: any) => severity !== 'NOTE')).toEqual([]);
    return true;
  }, 'no problem is left');
});
