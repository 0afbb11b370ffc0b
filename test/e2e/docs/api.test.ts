// docs/api.md, on SIMULATED engines: a key, a query by curl, a mutation, and the three jobs.
import { type Client, type ClientOptions, createClient } from 'graphql-ws';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { WebSocket } from 'ws';
import { at } from '../../support/at.ts';
import { createManualShell, readBashExamples } from '../../support/manual-shell.ts';
import { createPerform } from '../../support/perform.ts';
import { readSnippets, snippet } from '../../support/snippets.ts';
import { type System, startSystem } from '../../support/system.ts';
import { subscribe } from '../../support/ws-subscriber.ts';

describe('docs/api.md, on SIMULATED engines', () => {
  let system: System;

  beforeAll(async () => {
    system = await startSystem({ engines: { kind: 'simulated', version: '28.5', speed: 10 }, hosts: 2 });
    await system.formSwarm();
  });
  afterAll(async () => {
    await system?.stop();
  });

  it.each(readBashExamples('docs/api.md'))('%s prints the nodes', async (_, example) => {
    const here = example.replace('https://skep.example.org/graphql', system.server.url);
    const { code, output } = await createManualShell(system).paste(here);
    expect(code, output).toBe(0);
    const { hostname } = at(system.members, 0).host;
    expect(output).toContain(`{"hostname":"${hostname}","role":"MANAGER","status":{"state":"READY"}}`);
  });

  it('a label is set', async () => {
    const { updateNodeLabels } = await system.graphql(snippet('docs/api.md', 'Label'), {
      node: at(system.members, 0).host.hostname,
    });
    expect(updateNodeLabels).toMatchObject({ state: 'SUCCEEDED', failure: null });
  });

  it('the three jobs come first, in at most ten lines each, and work over the documented WebSocket', async () => {
    const jobs = [
      snippet('docs/api.md', 'ListNodes'),
      snippet('docs/api.md', 'WatchStatus'),
      snippet('docs/api.md', 'WhoChanged'),
    ] as const;
    expect([
      snippet('README.md', 'ListNodes'),
      snippet('README.md', 'WatchStatus'),
      snippet('README.md', 'WhoChanged'),
    ]).toEqual(jobs);
    const snippets = readSnippets('docs/api.md');
    expect(snippets.slice(0, 3).map(({ text }) => text)).toEqual(jobs);
    for (const text of jobs) expect(text.trim().split('\n').length).toBeLessThanOrEqual(10);

    const program = snippets.find(({ language }) => language === 'js')?.text ?? '';
    const body = program
      .replace(/^import .*/, '')
      .replace('export const socket =', 'return')
      .replace('wss://skep.example.org/graphql', system.server.url.replace('http', 'ws'));
    const socket: Client = new Function('createClient', 'process', body)(
      (options: ClientOptions) => createClient({ ...options, webSocketImpl: WebSocket }),
      { env: { SKEP_KEY: system.server.adminKey } },
    );
    onTestFinished(async () => void (await socket.dispose()));

    const { host } = at(system.members, 1);
    const { nodes } = await system.graphql(jobs[0]);
    expect(nodes.edges).toHaveLength(2);
    const perform = createPerform(system.server.url, system.server.adminKey);
    await perform('drainNodes', { nodes: [host.hostname], reason: 'new disk' });
    const events = subscribe(socket, jobs[1], { after: nodes.eventCursor });
    expect((await events.next(() => true, 'the drain', 60_000)).currentNode).toMatchObject({
      availability: 'DRAIN',
      health: { state: 'HEALTHY' },
    });
    await host.kill9();
    const isDown = ({ currentNode }: Record<string, any>): boolean => currentNode.health.state === 'DOWN';
    expect((await events.next(isDown, 'the node is down', 60_000)).currentNode).toMatchObject({
      hostname: host.hostname,
      health: { summary: `${host.hostname} is down: its engine does not respond.` },
    });
    expect((await system.graphql(jobs[2], { node: host.hostname })).node).toMatchObject({
      lastAvailabilityChange: { new: 'DRAIN', reason: 'new disk' },
      lastRoleChange: null,
    });
  });
});
