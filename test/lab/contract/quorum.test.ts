// The Raft group when managers are lost: a new leader, no leader, and reinitialization.
import { expect, test } from 'vitest';
import { toEngineFailure } from '../../../agent/engine/engine-failures.ts';
import { describeContract } from './describe-contract.ts';
import { getNodeId, initSwarm, joinSwarm, until } from './swarm-steps.ts';

const LIMIT_MS = 180_000;
/** This is shorter than the test timeout, so that a failure names what it waited for. */
const PART_MS = 85_000;
const NO_LEADER =
  "rpc error: code = Unknown desc = The swarm does not have a leader. It's possible that too few managers are online. Make sure more than half of the managers are online.";

describeContract('quorum', (lab) => {
  test('shows a follower that dies as unreachable, then Down, then back', async () => {
    const [first, second, third] = [lab.member(1), lab.member(2), lab.member(3)];
    await initSwarm(first);
    await joinSwarm(second, first, 'Manager');
    await joinSwarm(third, first, 'Manager');
    const id = await getNodeId(third);
    await third.host.kill9();
    await until(async () => {
      expect((await first.api.node(id)).ManagerStatus?.Reachability).toBe('unreachable');
    });
    await until(async () => expect((await first.api.node(id)).Status.State).toBe('down'), LIMIT_MS);
    await third.host.start();
    await until(async () => {
      expect(await first.api.node(id)).toMatchObject({
        Status: { State: 'ready' },
        ManagerStatus: { Reachability: 'reachable' },
      });
    }, LIMIT_MS);
  });

  test('elects a new leader when the leader dies', async () => {
    const [first, second] = [lab.member(1), lab.member(2)];
    const old = await getNodeId(first);
    await first.host.kill9();
    await until(async () => {
      const nodes = await second.api.nodes();
      const leader = nodes.find((node) => node.ManagerStatus?.Leader);
      expect(leader).toBeDefined();
      expect(leader?.ID).not.toBe(old);
      expect(nodes.find((node) => node.ID === old)?.ManagerStatus?.Reachability).toBe('unreachable');
    }, PART_MS);
    await first.host.start();
    // All are in the raft group again. Real engines of every version now and then leave one of them Down for minutes
    // after an election, until its engine is started anew: that is theirs, and shown as it is.
    await until(async () => {
      const nodes = await first.api.nodes();
      for (const node of nodes) expect(node).toMatchObject({ ManagerStatus: { Reachability: 'reachable' } });
      expect(nodes.filter(({ Status }) => Status.State === 'ready').length).toBeGreaterThanOrEqual(2);
    }, PART_MS);
  });

  test('blocks a call, then reports that there is no leader', async () => {
    const [first, second, third] = [lab.member(1), lab.member(2), lab.member(3)];
    const id = await getNodeId(third);
    await Promise.all([first.host.kill9(), second.host.kill9()]);
    let infoDurationMs = 0;
    const errorReported = until(async () => {
      const began = performance.now();
      const { Swarm } = await third.api.info();
      infoDurationMs = performance.now() - began;
      expect(Swarm.Error).not.toBe('');
    }, LIMIT_MS);
    const waited = await until(async () => {
      const response = await third.api.call('GET', '/nodes');
      expect(response.status).toBe(500);
      return response;
    }, LIMIT_MS);
    // By gRPC's words, and they differ by where the call was when time was up: what the agent makes of them is what counts.
    expect(toEngineFailure('read', waited.status, waited.message).code, waited.message).toBe('NO_LEADER');
    await until(async () => {
      expect(await third.api.call('GET', '/nodes')).toMatchObject({ status: 500, message: NO_LEADER });
    }, LIMIT_MS);
    // GET /info waited for a leader too, for 20 s of real engines.
    await errorReported;
    expect(infoDurationMs).toBeGreaterThan(1_000);
    const { Swarm } = await third.api.info();
    expect(Swarm).toMatchObject({
      NodeID: id,
      LocalNodeState: 'active',
      ControlAvailable: true,
      Error: NO_LEADER,
    });
    expect(Swarm.Nodes).toBeUndefined();
    expect(await third.api.call('POST', '/swarm/leave')).toMatchObject({
      status: 503,
      message: expect.stringMatching(
        /a swarm that has lost consensus is to reinitialize it with `--force-new-cluster`\. Use `--force` to suppress this message\.$/,
      ),
    });
  });

  test('reinitializes from one manager, keeping its id and tokens', async () => {
    const [first, , third] = [lab.member(1), lab.member(2), lab.member(3)];
    const id = await getNodeId(third);
    const body = { ListenAddr: '0.0.0.0:2377', ForceNewCluster: true };
    const response = await third.api.call('POST', '/swarm/init', body);
    expect(response).toMatchObject({ status: 200, text: `${JSON.stringify(id)}\n` });
    await until(async () => {
      expect(await third.api.node(id)).toMatchObject({
        Status: { State: 'ready' },
        ManagerStatus: { Leader: true, Reachability: 'reachable' },
      });
    }, LIMIT_MS);
    const nodes = await third.api.nodes();
    expect(nodes).toHaveLength(3);
    for (const node of nodes.filter((other) => other.ID !== id)) {
      expect(node.Spec.Role).toBe('manager');
      expect(node.ManagerStatus).toBeUndefined();
    }
    await first.host.start();
    expect((await first.api.call('POST', '/swarm/leave?force=1')).status).toBe(200);
    const again = await joinSwarm(first, third, 'Manager');
    await until(async () => {
      expect((await third.api.node(again)).ManagerStatus?.Reachability).toBe('reachable');
    });
  });
});
