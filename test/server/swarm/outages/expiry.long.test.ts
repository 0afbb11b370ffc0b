// Health expires when the disk of the server is really full, and at once for an only manager that is drained.
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { postgresLacks } from '../../../support/database.ts';
import { engines } from '../../../support/engines.ts';
import type { Member } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';
import { connect, subscribe } from '../../../support/ws-subscriber.ts';
import { type OutageLab, startOutageLab } from './outage-lab.ts';

let lab: OutageLab;
let mountPoint: string | null = null;

const readHealth = async ({ host }: Member): Promise<string> => {
  const { node } = await lab.system.graphql(
    'query($ref: NodeRef!) { node(ref: $ref) { health { state cause } } }',
    {
      ref: host.hostname,
    },
  );
  return [node.health.state, node.health.cause].filter(Boolean).join(' ');
};
const waitForHealth = (member: Member, health: string): Promise<boolean> =>
  until(async () => (await readHealth(member)) === health, `${member.host.hostname} is ${health}`, 120_000);

beforeAll(async () => {
  lab = await startOutageLab({ engines, hosts: 2, managers: 1 });
});
afterAll(async () => {
  if (mountPoint)
    await lab.system.server.stop().then(() => execFileSync('umount', ['--lazy', `${mountPoint}`]));
  await lab?.system.stop();
});

it('ends the health of a drained only manager before that of its worker, until its engine is back', async () => {
  const [manager, worker] = [lab.member(0), lab.member(1)];
  await lab.succeed('setNodeAvailability', { nodes: [manager.host.hostname], availability: 'DRAIN' });
  await manager.agent.end();
  await manager.host.powerOff();
  await until(async () => (await readHealth(manager)).endsWith('AGENT_SILENT'), 'it is not healthy');
  expect(await readHealth(worker)).toBe('HEALTHY');
  await manager.agent.start();
  await waitForHealth(manager, 'DOWN ENGINE_DOWN');
  await manager.host.start();
  for (const member of [manager, worker]) await waitForHealth(member, 'HEALTHY');
});

it.runIf(process.getuid?.() === 0 && !postgresLacks('a local disk'))(
  'does not call a dead node healthy on a full disk, and stores its failure once there is space',
  async () => {
    const { server, dir } = lab.system;
    const [manager, worker] = [lab.member(0), lab.member(1)];
    const data = join(dir, 'data');
    await server.stop();
    renameSync(data, `${data}.old`);
    mkdirSync(data);
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=16m,mode=700', 'tmpfs', data]);
    mountPoint = data;
    cpSync(`${data}.old`, data, { recursive: true });
    await server.start();
    await until(async () => {
      const { nodes } = await lab.system.graphql('{ nodes { edges { node { stale isResponding } } } }');
      return nodes.edges.every(({ node }: any) => node.isResponding && !node.stale);
    }, 'the agents are back');

    const filler = join(data, 'filler');
    expect(() => writeFileSync(filler, Buffer.alloc(16 * 1_048_576))).toThrow('ENOSPC');
    await worker.agent.end();
    await worker.host.powerOff();
    await waitForHealth(worker, 'UNKNOWN NOT_RECORDED');
    rmSync(filler);
    await waitForHealth(worker, 'DOWN HOST_UNREACHABLE');
    await waitForHealth(manager, 'HEALTHY');
  },
);

it.runIf(process.getuid?.() === 0 && !postgresLacks('a local disk'))(
  'corrects the unknown health with an event if the server is restarted to free its disk',
  async () => {
    const { server, graphql } = lab.system;
    const manager = lab.member(0);
    const filler = join(mountPoint ?? expect.fail('the test before this one mounts the disk'), 'filler');
    expect(() => writeFileSync(filler, Buffer.alloc(16 * 1_048_576))).toThrow('ENOSPC');
    await lab.member(1).host.start();
    await waitForHealth(manager, 'UNKNOWN NOT_RECORDED');
    const { eventCursor: after } = await graphql('{ eventCursor }');
    await server.stop();
    rmSync(filler);
    await server.start();

    const client = connect(server.socketUrl, server.adminKey);
    onTestFinished(async () => void (await client.dispose()));
    const events = subscribe(
      client,
      'subscription($after: String) { nodeChanged(after: $after, fields: [HEALTH]) { node { hostname health { state } } } }',
      { after },
    );
    await events.next(
      ({ node }) => node.hostname === manager.host.hostname && node.health.state === 'HEALTHY',
      'the subscriber hears that the manager is healthy',
    );
    await until(
      () => !existsSync(join(filler, '../health-unrecorded')),
      'the next start sends no such events',
    );
  },
);
