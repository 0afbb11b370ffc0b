// Checks that a cluster still protects its data and knows an impaired node after an upgrade. Both need a manager, so
// the one that the release recorded connects again.
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { expect, onTestFinished } from 'vitest';
import { createRequester } from '../../../lab/client.ts';
import { getAgentPaths, type ServerProcess, startAgent } from '../../../lab/processes.ts';
import { startFakeEngine } from '../../agent/fake-engine.ts';
import type { RecordedManager } from '../../fixtures/record-manager.ts';
import { createPerform } from '../../support/perform.ts';
import { getReleaseFile, readReleaseInfo } from '../../support/releases.ts';
import { until } from '../../support/until.ts';
import { waitForProblem } from '../../support/wait-for-problem.ts';

type Options = {
  /** The fixture's folder. */
  name: string;
  server: ServerProcess;
  dir: string;
  /** Gives the agent the clock of the server. */
  clockEnv: NodeJS.ProcessEnv;
};

/** Runs the current agent on the release's state folder, until the test ends. Its engine cannot be changed. */
const replayManager = async ({ name, server, dir, clockEnv }: Options): Promise<void> => {
  const { hostname, address, responses }: RecordedManager = JSON.parse(
    gunzipSync(readFileSync(getReleaseFile(name, 'manager.json.gz'))).toString(),
  );
  const engine = await startFakeEngine(join(dir, 'engine.sock'), {
    apiVersion: Object(responses['/version']).ApiVersion,
  });
  onTestFinished(engine.close);
  for (const [path, body] of Object.entries(responses)) {
    engine.responses[`GET ${path}`] = { body };
    for (const item of Array.isArray(body) ? body : [])
      engine.responses[`GET ${path}/${item.ID ?? item.Id}`] = { body: item };
  }
  const host = { hostname, address, socketPath: engine.socketPath };
  const { stateDir } = getAgentPaths(dir, host);
  mkdirSync(stateDir, { mode: 0o700 });
  execFileSync('tar', ['xzf', getReleaseFile(name, 'agent.tar.gz'), '--no-same-owner', '-C', stateDir]);
  const agent = await startAgent({ dir, host, server: server.agentUrl, env: clockEnv });
  onTestFinished(agent.end);
};

export const expectDataProtected = async (options: Options): Promise<void> => {
  const { adminKey, cluster, data, impairedNode } = readReleaseInfo(options.name);
  const { url } = options.server;
  const graphql = createRequester(() => url, adminKey);
  await replayManager(options);
  await until(
    async () => !(await graphql('{ clusters { watcher { stale } } }')).clusters[0].watcher.stale,
    'the server has read the cluster',
  );
  // Only the level FULL adds pins and refuses to stop a service.
  const isFull = data?.automaticallyPinnedService !== undefined;
  expect(await graphql('{ clusters { protection } }')).toEqual({
    clusters: [{ protection: isFull ? 'FULL' : 'DATA' }],
  });
  if (impairedNode) {
    // The node has no agent here, which hides its fault from its health, but not from the problems.
    const query = `{ node(ref: "${impairedNode.id}") { health { cause } } }`;
    await until(
      async () => (await graphql(query)).node.health.cause === 'AGENT_SILENT',
      'the node is diagnosed',
    );
    const { what } = await waitForProblem({ graphql }, 'TASKS_REJECTED');
    expect(what).toBe(`${impairedNode.hostname} rejects tasks of ${impairedNode.services.join(', ')}`);
  }
  // The maintenance of the release is still open.
  const override = ['CONCURRENT_DRAIN', ...(isFull ? ['PROTECTED_SERVICE'] : [])];
  const drain = { cluster, nodes: [data?.source.hostname], dryRun: true, override, reason: 'a test' };
  const perform = createPerform(url, adminKey);
  expect((await perform('drainNodes', drain)).failure).toMatchObject({
    code: 'PROTECTED_DATA',
    message: expect.stringContaining(`${data?.unpinnedService}`),
  });
  const overridden = await perform('drainNodes', { ...drain, override: [...override, 'PROTECTED_DATA'] });
  expect(overridden.failure).toBeNull();
  if (isFull)
    expect(
      (await perform('drainNodes', { ...drain, override: ['CONCURRENT_DRAIN', 'PROTECTED_DATA'] })).failure,
    ).toMatchObject({
      code: 'PROTECTED_SERVICE',
      message: expect.stringContaining(`${data?.automaticallyPinnedService}`),
    });
};
