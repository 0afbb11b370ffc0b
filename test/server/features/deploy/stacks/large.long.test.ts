// Stacks with megabytes of configs, on every route, and who may send that much.
import { randomBytes } from 'node:crypto';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createClient } from 'graphql-ws';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import WebSocket from 'ws';
import { postGraphQL } from '../../../../../lab/client.ts';
import { at } from '../../../../support/at.ts';
import { createEngineApi } from '../../../../support/engine-api.ts';
import { engines } from '../../../../support/engines.ts';
import { oversizedFleetDocuments, oversizedStackFiles } from '../../../../support/oversized-input.ts';
import { createPerform, type Perform } from '../../../../support/perform.ts';
import { createAdminCli } from '../../../../support/skep.ts';
import { type System, startSystem } from '../../../../support/system.ts';

const planStack = 'query($input: PlanStackInput!) { planStack(input: $input) { steps { name } } }';
const content = randomBytes(1_000_000);
const stackFile = (configs: number): string =>
  `services: {web: {image: bb:1, configs: [c0], deploy: {replicas: 0}}}\nconfigs:\n${Array.from({ length: configs }, (_, n) => `  c${n}: {file: c${n}}`).join('\n')}`;

describe('a large stack', () => {
  let system: System;
  let perform: Perform;
  let cluster: string;
  let viewerKey: string;
  let folder: string;

  beforeAll(async () => {
    system = await startSystem({ engines, hosts: 1 });
    perform = createPerform(system.server.url, system.server.adminKey);
    cluster = await system.formSwarm();
    viewerKey = (await perform('createApiKey', { name: 'viewer', role: 'VIEWER' })).payload.key;
    folder = mkdtempSync(join(system.dir, 'stack-'));
    for (let n = 0; n < 17; n += 1) writeFileSync(join(folder, `c${n}`), content.subarray(n));
    for (const count of [10, 17]) writeFileSync(join(folder, `${count}.yml`), stackFile(count));
  });
  afterAll(() => system?.stop());

  const input = (stack: string, configs: number) => ({
    cluster,
    stack,
    files: [{ name: 'stack.yml', content: stackFile(configs) }],
    attachments: Array.from({ length: configs }, (_, n) => ({
      path: `c${n}`,
      content: content.subarray(n).toString('base64'),
      encoding: 'BASE64',
    })),
  });
  const expectDeployed = async (stack: string): Promise<void> => {
    const engine = createEngineApi(at(system.members, 0).host);
    for (let n = 0; n < 10; n += 1) {
      const { Spec } = await engine.get(`/configs/${stack}_c${n}`);
      expect(Buffer.from(Spec.Data, 'base64').equals(content.subarray(n))).toBe(true);
    }
    // The engine lists configs with their data, so leaving them would slow down the following tests.
    expect(await perform('removeStack', { cluster, stack })).toMatchObject({ state: 'SUCCEEDED' });
  };
  const writeFleet = (stacks: readonly string[]): string => {
    const { hostname } = at(system.members, 0).host;
    const path = join(folder, 'fleet.yml');
    const entries = stacks.map((name) => `{name: ${name}, files: [10.yml]}`);
    writeFileSync(
      path,
      `skepFleet: 1\ncluster: test\nnodes: [{host: ${hostname}, role: manager}]\nstacks: [${entries}]`,
    );
    return path;
  };
  /** @returns the result, or the errors or the close event that came in its place */
  const overSocket = async (key: string, query: string, variables: Record<string, unknown>) => {
    const client = createClient({
      url: system.server.socketUrl,
      webSocketImpl: WebSocket,
      connectionParams: { authorization: `Bearer ${key}` },
      retryAttempts: 0,
    });
    try {
      return (await client.iterate({ query, variables }).next()).value;
    } catch (error) {
      return error;
    } finally {
      await client.dispose();
    }
  };

  it('deploys with 10 MB of configs through skep', async () => {
    expect(
      await createAdminCli(system)(`stack deploy -c ${folder}/10.yml --resolve-image never cli`),
    ).toMatchObject({
      code: 0,
    });
    await expectDeployed('cli');
  });

  it('deploys with 10 MB of configs from a fleet document', async () => {
    expect(await createAdminCli(system)(`fleet apply ${writeFleet(['fleet'])}`)).toMatchObject({ code: 0 });
    await expectDeployed('fleet');
  });

  it('deploys with 10 MB of configs over a WebSocket', async () => {
    const mutation = 'mutation($input: DeployStackInput!) { deployStack(input: $input) { state } }';
    expect(
      await overSocket(system.server.adminKey, mutation, {
        input: { ...input('socket', 10), waitSeconds: 120 },
      }),
    ).toEqual({
      data: { deployStack: { state: 'SUCCEEDED' } },
    });
    await expectDeployed('socket');
  });

  it('is refused above the limit, with its largest files', async () => {
    const largest = /the limit is 16777216\. The largest are \S*c0 \(1000000 bytes\), \S*c1 \(999999 bytes\)/;
    expect((await perform.error('deployStack', input('more', 17))).message).toMatch(largest);
    expect((await createAdminCli(system)(`stack deploy -c ${folder}/17.yml more`)).err).toMatch(largest);
    expect((await createAdminCli(system)(`fleet plan ${writeFleet(['one', 'two'])}`)).err).toMatch(
      /larger than 25165824 bytes; the largest files are \S*c0 \(1000000 bytes\)/,
    );
  });

  it('cannot be sent without a key or without the permission', async () => {
    const variables = { input: input('denied', 1) };
    expect((await postGraphQL(system.server.url, null, planStack, variables)).status).toBe(401);
    expect(await postGraphQL(system.server.url, viewerKey, planStack, variables)).toMatchObject({
      status: 413,
      body: { errors: [{ message: 'the body is larger than 262144 bytes' }] },
    });
    expect(await overSocket(viewerKey, planStack, variables)).toMatchObject({ code: 1009 });
  });

  it('does not raise the limit of other requests', async () => {
    const { url, adminKey } = system.server;
    const query = '{ serverVersion }';
    expect((await postGraphQL(url, adminKey, query, { text: 'x'.repeat(2_000_000) })).status).toBe(413);
    expect((await postGraphQL(url, adminKey, planStack, { list: Array(1_000_000).fill(0) })).status).toBe(
      413,
    );
    expect(await overSocket(adminKey, query, { text: 'x'.repeat(300_000) })).toMatchObject([
      { message: 'the message is larger than 262144 bytes' },
    ]);
  });

  it('closes a socket without a key before its oversized message is complete', async () => {
    const socket = new WebSocket(system.server.socketUrl, 'graphql-transport-ws');
    socket.once('open', () => socket.send('x'.repeat(400_000), { fin: false }));
    expect(await new Promise((resolve) => socket.on('error', () => undefined).once('close', resolve))).toBe(
      1009,
    );
  });

  it('is refused by the server when it expands beyond a limit', async () => {
    const [stack, fleet] = [at(oversizedStackFiles, 0), at(oversizedFleetDocuments, 0)];
    const files = [{ name: 'stack.yml', content: stack.text }];
    await expect(system.graphql(planStack, { input: { cluster, stack: 'a', files } })).rejects.toThrow(
      stack.message,
    );
    expect((await perform.error('applyFleet', { document: fleet.text })).message).toMatch(fleet.message);
  });
});
