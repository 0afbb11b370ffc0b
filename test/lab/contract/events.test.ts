// The event stream: what it reports about a node, on which engines, and what it omits.
import { expect, test } from 'vitest';
import { describeContract } from './describe-contract.ts';
import type { EventStream } from './engine-client.ts';
import { getNodeId, initSwarm, joinSwarm, promoteNode, until, updateNodeSpec } from './swarm-steps.ts';

const attributesOf = (stream: EventStream, id: string) =>
  stream.events.filter((event) => event.Actor.ID === id).map((event) => event.Actor.Attributes);

describeContract('events', (lab) => {
  test('reports a join, with the hostname last', async () => {
    const manager = lab.member(1);
    await initSwarm(manager);
    const stream = await manager.api.watchNodes();
    const id = await joinSwarm(lab.member(2), manager, 'Worker');
    await until(() => {
      expect(attributesOf(stream, id).at(-1)).toEqual({
        name: 'ct2',
        'state.new': 'ready',
        'state.old': 'unknown',
      });
    });
    const own = stream.events.filter((event) => event.Actor.ID === id);
    expect(own[0]).toMatchObject({ Action: 'create', Actor: { Attributes: { name: '' } } });
    await joinSwarm(lab.member(3), manager, 'Worker');
    stream.close();
  });

  test('reports the old and new availability, but for labels only that something changed', async () => {
    const manager = lab.member(1);
    const id = await getNodeId(lab.member(2));
    const stream = await manager.api.watchNodes();
    await updateNodeSpec(manager, id, { Labels: { zone: 'a' } });
    await until(() => expect(attributesOf(stream, id)).toContainEqual({ name: 'ct2' }));
    await updateNodeSpec(manager, id, { Availability: 'pause', Labels: { zone: 'b' } });
    await until(() => {
      expect(attributesOf(stream, id)).toContainEqual({
        name: 'ct2',
        'availability.new': 'pause',
        'availability.old': 'active',
      });
    });
    await updateNodeSpec(manager, id, { Availability: 'active', Name: 'nick' });
    await until(() => expect(attributesOf(stream, id).at(-1)).toMatchObject({ name: 'nick' }));
    await updateNodeSpec(manager, id, { Name: '' });
    stream.close();
  });

  test('has the same timestamp on every manager, and comes from no worker', async () => {
    const [first, second, third] = [lab.member(1), lab.member(2), lab.member(3)];
    await promoteNode(first, second);
    const id = await getNodeId(third);
    // A new manager reports past changes while it catches up with the Raft log, so wait until it reports a new one.
    const catchingUp = await second.api.watchNodes();
    await updateNodeSpec(first, id, { Name: 'caught-up' });
    await until(() => expect(attributesOf(catchingUp, id).at(-1)).toMatchObject({ name: 'caught-up' }));
    catchingUp.close();
    const streams = await Promise.all([first, second, third].map(({ api }) => api.watchNodes()));
    const [onFirst, onSecond, onThird] = streams;
    for (const zone of ['a', 'b', 'c']) await updateNodeSpec(second, id, { Name: '', Labels: { zone } });
    const keys = (stream: EventStream | undefined) =>
      stream?.events
        .filter(({ Actor }) => Actor.ID === id && Actor.Attributes.name !== 'caught-up')
        .map((event) => event.timeNano);
    await until(() => {
      expect(keys(onFirst)?.length).toBeGreaterThanOrEqual(3);
      expect(keys(onSecond)).toEqual(keys(onFirst));
    });
    expect(onThird?.events).toEqual([]);
    for (const stream of streams) stream.close();
  });

  test('goes silent on a demoted manager, without closing', async () => {
    const [first, second] = [lab.member(1), lab.member(2)];
    const id = await getNodeId(second);
    const onFirst = await first.api.watchNodes();
    const onSecond = await second.api.watchNodes();
    await updateNodeSpec(first, id, { Role: 'worker' });
    await until(() => {
      expect(attributesOf(onFirst, id)).toContainEqual({
        name: 'ct2',
        'role.new': 'worker',
        'role.old': 'manager',
      });
    });
    await until(async () => expect((await second.api.info()).Swarm.ControlAvailable).toBe(false));
    const eventCount = onSecond.events.length;
    const target = await getNodeId(lab.member(3));
    await updateNodeSpec(first, target, { Labels: { after: 'demotion' } });
    await until(() => expect(attributesOf(onFirst, target)).not.toEqual([]));
    expect(attributesOf(onSecond, target)).toEqual([]);
    expect(onSecond.events.length).toBe(eventCount);
    expect(onSecond.isEnded()).toBe(false);
    onFirst.close();
    onSecond.close();
  });

  test('replays the events that the daemon retains since a time, and continues after a restart', async () => {
    const manager = lab.member(1);
    const id = await getNodeId(lab.member(3));
    const live = await manager.api.watchNodes();
    await updateNodeSpec(manager, id, { Labels: { replay: 'me' } });
    const event = await until(() => {
      const [found] = live.events.filter(({ Actor }) => Actor.ID === id);
      expect(found).toBeDefined();
      return found;
    });
    const since = `${event?.timeNano.slice(0, -9)}.${event?.timeNano.slice(-9)}`;
    const replayed = await manager.api.watchNodes(`since=${since}`);
    await until(() => expect(replayed.events).toContainEqual(event));
    replayed.close();
    await manager.host.kill9();
    await until(() => expect(live.isEnded()).toBe(true));
    await manager.host.start();
    await until(async () => expect((await manager.api.call('GET', '/nodes')).status).toBe(200));
    const afterRestart = await manager.api.watchNodes('since=1');
    await updateNodeSpec(manager, id, { Labels: {}, Availability: 'pause' });
    // It need not be the last event, because other nodes reconnect to the restarted manager too.
    await until(() =>
      expect(attributesOf(afterRestart, id)).toContainEqual(
        expect.objectContaining({ 'availability.new': expect.any(String) }),
      ),
    );
    afterRestart.close();
  });

  test('ends after the retained events if `until` has passed, and dates an update as the node does', async () => {
    const manager = lab.member(1);
    const id = await getNodeId(lab.member(3));
    await updateNodeSpec(manager, id, { Availability: 'drain' });
    const { UpdatedAt } = await manager.api.node(id);
    const [, seconds = '', fraction = ''] = /^(.*?)(?:\.(\d+))?Z$/.exec(UpdatedAt) ?? [];
    const time = `${Date.parse(`${seconds}Z`) / 1_000}.${fraction.padEnd(9, '0')}`;
    await until(async () => {
      const past = await manager.api.watchNodes(`since=1&until=${time}`);
      await until(() => expect(past.isEnded()).toBe(true));
      expect(past.events.map(({ timeNano }) => timeNano)).toContain(time.replace('.', ''));
      expect(attributesOf(past, id)).toContainEqual(
        expect.objectContaining({ 'availability.old': 'pause', 'availability.new': 'drain' }),
      );
    });
  });

  test('reports a removal', async () => {
    const manager = lab.member(1);
    const id = await getNodeId(lab.member(3));
    const stream = await manager.api.watchNodes();
    expect((await manager.api.call('DELETE', `/nodes/${id}?force=1`)).status).toBe(200);
    await until(() => {
      const [removal] = stream.events.filter(({ Action }) => Action === 'remove');
      expect(removal).toMatchObject({ Actor: { ID: id, Attributes: { name: 'ct3' } } });
    });
    stream.close();
  });
});
