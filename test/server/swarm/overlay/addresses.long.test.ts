// A host that has lost its address or got it late, on a simulated swarm: the printed steps repair it and keep its data.
import { describe, expect, it, onTestFinished } from 'vitest';
import { at } from '../../../support/at.ts';
import { startDataSwarm } from '../../../support/data-swarm.ts';
import { callDocker } from '../../../support/docker.ts';
import { engines } from '../../../support/engines.ts';
import { startOverlaySwarm } from '../../../support/overlay-swarm.ts';
import { toPinConstraint } from '../../../support/pin-fixture.ts';
import { createProblemLog } from '../../../support/problem-log.ts';
import { listTasks } from '../../../support/services.ts';
import { createAdminCli } from '../../../support/skep.ts';
import { until } from '../../../support/until.ts';
import { readVolume } from '../../../support/volumes.ts';

const oldAddress = '10.99.200.1';

/** The last host is a worker that has joined with `oldAddress`, has the label disk=ssd, and runs a database. */
const startWithDatabase = async (protection: string) => {
  const envs = new Map<string, Record<string, string>>();
  const swarm = await startDataSwarm({
    hosts: 3,
    hasOverlay: true,
    agentEnv: ({ hostname }) => {
      const env = envs.get(hostname) ?? { SKEP_AGENT_ALLOW: 'default,services,volumes' };
      envs.set(hostname, env);
      return env;
    },
  });
  const { system } = swarm;
  onTestFinished(() => system.stop());
  const home = at(system.members, 2);
  const setAddress = async (address: string): Promise<void> => {
    Object.assign(envs.get(home.host.hostname) ?? {}, { SKEP_AGENT_ADDRESSES: address });
    await home.agent.stop();
    await home.agent.start();
    await until(async () => {
      const { host } = await system.graphql(
        `{ host(id: "${home.hostId}") { status addresses { address } } }`,
      );
      return host.status === 'CONNECTED' && host.addresses[0]?.address === address;
    }, 'the agent reports the address');
  };
  await swarm.succeed('decommissionNodes', { nodes: [home.host.hostname] });
  await setAddress(oldAddress);
  const labels = [{ key: 'disk', value: 'ssd' }];
  await swarm.succeed('joinHosts', { hosts: [{ host: home.hostId, advertiseAddr: oldAddress, labels }] });
  await swarm.createDatabase('db', home);
  await swarm.succeed('updateCluster', { protection });
  const skep = createAdminCli(system);
  return { swarm, home, skep, problems: createProblemLog(system, skep), setAddress };
};

describe.skipIf(engines.kind === 'real')('the address of a node', () => {
  it.each(['FULL', 'DATA'])(
    'changes in a cluster with the protection %s, and the host joins again',
    async (level) => {
      const { swarm, home, skep, problems, setAddress } = await startWithDatabase(level);
      const { hostname, address } = home.host;
      const manager = at(swarm.system.members, 0).host;
      const hosts = { hosts: [home.hostId], cluster: undefined, dryRun: true };
      if (level === 'FULL') {
        await until(
          async () => (await swarm.readConstraints('db')).includes(toPinConstraint('db')),
          'db is pinned',
        );
        expect(await swarm.perform('leaveSwarm', hosts)).toMatchObject({
          failure: { code: 'PROTECTED_DATA' },
        });
      } else
        expect(await swarm.perform('leaveSwarm', { ...hosts, temporary: true })).toMatchObject({
          failure: { code: 'LOCAL_DATA' },
        });
      expect(await problems.find('ADDRESS_CHANGED')).toBeUndefined();

      await setAddress(address);
      expect(await problems.waitFor('ADDRESS_CHANGED')).toMatchObject({
        subject: { name: hostname },
        cause: expect.stringContaining(`from ${oldAddress} to ${address}`),
        nextStep: { command: 'systemctl restart docker' },
      });
      await home.host.stop();
      await home.host.start();
      const command = await until(async () => {
        const printed = (await problems.find('ADDRESS_CHANGED'))?.nextStep.command;
        return printed?.startsWith('skep') && printed;
      }, 'the step is a new join');

      const homeIds = new Set<string>();
      const collectHomeIds = async (): Promise<void> => {
        for (const node of await callDocker<any[]>(manager, 'GET', '/nodes'))
          if (node.Description.Hostname === hostname) homeIds.add(node.ID);
      };
      for (const line of command.split(' && ')) {
        await collectHomeIds();
        const { code, err } = await skep(line.replace(/^skep /, ''));
        expect(code, `${line}\n${err}`).toBe(0);
        const placed = (await listTasks(manager)).filter(({ NodeID }) => NodeID);
        await collectHomeIds();
        expect(placed.filter(({ NodeID }) => !homeIds.has(NodeID ?? ''))).toEqual([]);
      }
      await swarm.waitForTasks('db', home);
      expect(homeIds.size).toBe(2);
      expect(await swarm.readConstraints('db')).toContain(toPinConstraint('db'));
      expect(readVolume(home.host, 'db_data')).toEqual({ rows: 'rows of db' });
      const { node, service } = await swarm.system.graphql(
        `{ node(ref: "${hostname}") { health { state } labels { key } } service(id: "db") { data { hostname movedTo } } }`,
      );
      expect(node).toMatchObject({
        health: { state: 'HEALTHY' },
        labels: expect.arrayContaining([{ key: 'disk' }]),
      });
      expect(service.data).toEqual([{ hostname, movedTo: null }]);
      await problems.waitForNone();
    },
  );

  it('gets its labels back by the printed step, if the host has only left', async () => {
    const { swarm, home, skep, problems } = await startWithDatabase('FULL');
    await until(
      async () => (await swarm.readConstraints('db')).includes(toPinConstraint('db')),
      'db is pinned',
    );
    expect(await skep(`swarm leave --temporary --host ${home.hostId}`)).toMatchObject({ code: 0 });
    const { what, nextStep } = await problems.waitFor('PIN_HOST_GONE');
    expect(what).toContain('has left');
    expect(await skep(nextStep.command?.replace(/^skep /, '') ?? '')).toMatchObject({ code: 0 });
    await swarm.waitForTasks('db', home);
    const { host } = await swarm.system.graphql(`{ host(id: "${home.hostId}") { node { labels { key } } } }`);
    expect(host.node.labels).toContainEqual({ key: 'disk' });
  });

  it('appears after Docker has started, which impairs the node until Docker restarts', async () => {
    const swarm = await startOverlaySwarm();
    onTestFinished(() => swarm.system.stop());
    const { host } = swarm.getMember('n2');
    await swarm.deploy();
    await host.stop();
    swarm.overlay.withoutListener.add(host.address);
    await host.start();
    const problem = await swarm.problems.waitFor('OVERLAY_NOT_STARTED');
    expect(problem).toMatchObject({
      cause: expect.stringContaining(`the address ${host.address} is still missing`),
      nextStep: { command: 'systemctl restart docker' },
    });
    await until(async () => (await swarm.readCauses()).n2 === 'OVERLAY_NOT_STARTED', 'the node is impaired');
    await host.stop();
    swarm.overlay.withoutListener.clear();
    await host.start();
    await swarm.problems.waitForNone();
    await until(async () => Object.keys(await swarm.readCauses()).length === 0, 'the node is healthy');
    expect((await swarm.problems.history()).map(({ kind }) => kind)).not.toContain('GOSSIP_BROKEN');
  });
});
