// Moves a service between the oldest and the newest engine, with agents that run as the install command runs them: under
// systemd's sandbox, and in a container without capabilities.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../support/at.ts';
import { getSystemdSkipReason } from '../../support/booted-machine.ts';
import { startContainerAgent } from '../../support/container-agent.ts';
import { createEngineApi } from '../../support/engine-api.ts';
import { type System, startSystem } from '../../support/system.ts';
import { startUnitAgent } from '../../support/unit-agent.ts';
import { startVolumeService } from '../../support/volume-service.ts';
import { createVolumeTree, readVolumeTree } from '../../support/volume-tree.ts';

describe.skipIf(getSystemdSkipReason() !== null).each([
  {
    agents: 'systemd on 20.10, a container on the newest',
    oldest: startUnitAgent,
    newest: startContainerAgent,
  },
  {
    agents: 'a container on 20.10, systemd on the newest',
    oldest: startContainerAgent,
    newest: startUnitAgent,
  },
])('with $agents', ({ oldest, newest }) => {
  let system: System;
  let cluster: string;

  beforeAll(async () => {
    system = await startSystem({
      engines: { kind: 'real', version: '20.10' },
      hosts: 1,
      launchAgent: oldest,
      agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services,volumes' }),
    });
    await system.enrol(await system.machines.addHost('newest'), newest);
    await Promise.all(system.members.map(({ host }) => host.importImage?.()));
    cluster = await system.formSwarm();
  }, 600_000);
  afterAll(() => system?.stop());

  it.each([
    { name: 'upwards', from: 0, to: 1 },
    { name: 'downwards', from: 1, to: 0 },
  ])('the copy equals its source on disk, $name', { timeout: 300_000 }, async ({ name, from, to }) => {
    const [source, target] = [at(system.members, from), at(system.members, to)];
    await createVolumeTree(source.host, name);
    const before = await readVolumeTree(source.host, name);
    await (await startVolumeService(system, { name, cluster, source, target })).move();
    expect(await readVolumeTree(target.host, name)).toEqual(before);
    expect(await readVolumeTree(source.host, name)).toEqual(before);
    for (const { host } of [source, target])
      expect(JSON.stringify(await createEngineApi(host).get('/images/json'))).not.toContain('holder');
  });
});
