// Follows the README and docs/start/tutorial.md on the demo, with simulated engines, and compares the responses.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { createRequester } from '../../../lab/client.ts';
import { at } from '../../support/at.ts';
import { startDemo } from '../../support/demo.ts';
import { readShellBlocks } from '../../support/doc-commands.ts';
import { createResponseChecker } from '../../support/graphql-examples.ts';
import { snippet } from '../../support/snippets.ts';
import { until } from '../../support/until.ts';
import { connect, type Subscriber, subscribe } from '../../support/ws-subscriber.ts';

/** Starts the demo with the options of a documented command, until the current test ends. */
const startDocumentedDemo = async (command: string) => {
  const dir = mkdtempSync(join(tmpdir(), 'skep-tutorial-'));
  const options = /^npm run demo -- (.*)/.exec(command)?.[1]?.split(' ') ?? [];
  const demo = startDemo(dir, options, { SKEP_ENGINES: 'simulated' });
  onTestFinished(async () => {
    await demo.end('SIGINT');
    rmSync(dir, { recursive: true, force: true });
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
  return { graphql, follow, waitForHistory };
};

const isLabelChange = ({ changes }: Record<string, any>): boolean => changes[0]?.path === 'labels.disk';

it('README.md', { timeout: 300_000 }, async () => {
  const { graphql, follow, waitForHistory } = await startDocumentedDemo(
    at(readShellBlocks('README.md', '## Try it'), 0),
  );
  const { run, check } = createResponseChecker('README.md');
  const subscription = snippet('README.md', 'Follow');
  const events = await follow(subscription);
  await run(graphql, snippet('README.md', 'Label'));
  check(subscription, { nodeChanged: await events.next(isLabelChange, 'the label') });
  await waitForHistory('disk=ssd');
  await run(graphql, snippet('README.md', 'WhoDidIt'));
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
  await run(graphql, snippet('docs/start/tutorial.md', 'WhoDidIt'));
});
