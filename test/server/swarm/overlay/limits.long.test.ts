// Where the network watcher must not blame a node, or must not probe at all.
import { describe, expect, it, onTestFinished } from 'vitest';
import { engines } from '../../../support/engines.ts';
import { startOverlaySwarm } from '../../../support/overlay-swarm.ts';
import { until } from '../../../support/until.ts';

const start = async (options: Parameters<typeof startOverlaySwarm>[0]) => {
  const swarm = await startOverlaySwarm(options);
  onTestFinished(() => swarm.system.stop());
  await swarm.deploy();
  return swarm;
};

describe.skipIf(engines.kind === 'real')('the network watcher', () => {
  it('blames neither node in a swarm of two', async () => {
    const swarm = await start({ hosts: 2 });
    const reopen = swarm.drop({ to: 'n2', port: 4_789 });
    expect((await swarm.problems.waitFor('DATA_PATH_BLOCKED')).cause).toBe(
      '4789/udp is blocked from n1 to n2',
    );
    reopen();
    swarm.drop({ to: 'n2', port: 7_946 });
    expect((await swarm.problems.waitFor('GOSSIP_BROKEN')).what).toBe(
      'overlay networks of test do not work between n2 and n1',
    );
    await swarm.waitForProbes('n1', 1);
    expect(await swarm.readCauses()).toEqual({});
  });

  it('blames only the two nodes that are cut off from the other five', async () => {
    const swarm = await start({ hosts: 7 });
    for (const from of ['n1', 'n2', 'n3', 'n4', 'n5'])
      for (const to of ['n6', 'n7']) swarm.drop({ from, to, port: 4_789 });
    await until(
      async () => {
        expect(await swarm.readCauses()).toEqual({ n6: 'DATA_PATH_BLOCKED', n7: 'DATA_PATH_BLOCKED' });
        return true;
      },
      'both are impaired',
      90_000,
    );
  });

  it('reports a node that is cut off altogether only as down', async () => {
    const swarm = await start({});
    await swarm.waitForProbes('n3', 1);
    await swarm.getMember('n3').host.cut();
    await swarm.problems.waitFor('NODE_DOWN');
    await swarm.waitForProbes('n2', 2);
    await swarm.getMember('n3').host.heal();
    await swarm.problems.waitForNone();
    expect((await swarm.problems.history()).map(({ kind }) => kind)).not.toContain('DATA_PATH_BLOCKED');
  });

  it('skips an agent that does not allow probes', async () => {
    const swarm = await start({
      agentEnv: ({ hostname }) => (hostname === 'n3' ? { SKEP_AGENT_ALLOW: 'reads,membership' } : {}),
    });
    await swarm.waitForProbes('n2', 3);
    expect(swarm.overlay.received.has(swarm.getAddress('n3'))).toBe(false);
    expect(await swarm.readCauses()).toEqual({});
  });

  it('sends no probes if they are off, and still follows gossip', async () => {
    const swarm = await start({ env: { SKEP_NETWORK_PROBES: 'off' } });
    swarm.drop({ to: 'n3', port: 7_946 });
    await swarm.problems.waitFor('GOSSIP_BROKEN');
    expect(swarm.overlay.received.size).toBe(0);
  });
});
