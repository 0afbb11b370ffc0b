// After a restart, the server presumes that problems persist until it knows better.
import { expect, it, onTestFinished } from 'vitest';
import { createEngineApi } from '../../../../support/engine-api.ts';
import { until } from '../../../../support/until.ts';
import { startReplacementFixture } from './fixture.ts';

it('keeps a likely replacement only until its new host has connected again', async () => {
  // At this speed, the 30 seconds in which hosts may reconnect outlast the wait below.
  const { system, problems, swapMachine } = await startReplacementFixture(1, {
    engines: { kind: 'simulated', version: '28.5', speed: 1 },
    hosts: 2,
  });
  onTestFinished(() => system.stop());
  const { fresh } = await swapMachine('m2');
  await problems.waitFor('HOST_REPLACED');
  await system.server.stop();
  await fresh.agent.stop();
  await createEngineApi(fresh.host).post('/swarm/init', {
    ListenAddr: '0.0.0.0:2377',
    AdvertiseAddr: fresh.host.address,
  });

  await system.server.start();
  expect(await problems.find('HOST_REPLACED')).toBeDefined();
  await fresh.agent.start();

  await until(async () => !(await problems.find('HOST_REPLACED')), 'the problem has ended', 15_000);
}, 180_000);
