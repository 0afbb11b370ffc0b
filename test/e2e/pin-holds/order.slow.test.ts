// Which agents hold and release pins: that depends on their allow list, and on whether the server accepts them.
import { cpSync, mkdtempSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { allowWithoutHolds } from '../../support/allow-without-holds.ts';
import { at } from '../../support/at.ts';
import { readAudit } from '../../support/audit-log.ts';
import { startInProcessAgent } from '../../support/in-process.ts';
import { waitForAgents } from '../../support/operations.ts';
import { type PinHoldSwarm, startPinHoldSwarm } from '../../support/pin-hold-swarm.ts';
import type { Member } from '../../support/system.ts';
import { until } from '../../support/until.ts';

const allowAllButHolds = allowWithoutHolds('services').SKEP_AGENT_ALLOW;

const startWithDatabase = async (env: NodeJS.ProcessEnv = {}) => {
  const swarm = await startPinHoldSwarm({ hosts: 2, agentEnv: () => env });
  onTestFinished(() => swarm.system.stop());
  const worker = at(swarm.system.members, 1);
  await swarm.createDatabase('db', worker);
  return { swarm, worker };
};

const expectNoHold = async (swarm: PinHoldSwarm, worker: Member): Promise<void> => {
  const earlierCount = swarm.listOverlaps('db').length;
  const allowStops = swarm.outages.blockStops('db');
  await swarm.outages.cut(worker.host.hostname);
  await swarm.passModelTime(5_000);
  expect(swarm.outages.readPinLabel('db', worker.host.hostname)).toBe('true');
  await swarm.outages.restore(worker.host.hostname);
  await until(() => swarm.listOverlaps('db').length > earlierCount, 'db overlaps');
  allowStops();
  await swarm.waitUntilRunning('db', worker);
};

const waitForRefusal = ({ agent }: Member, refusal: string) =>
  until(
    () => JSON.parse(readFileSync(join(agent.stateDir, 'pin-hold-order.json'), 'utf8')).refusal === refusal,
    'the agent has stored its refusal',
  );

it('holds existing pins from when the agent allows it, and until it no longer does', async () => {
  const env = { SKEP_AGENT_ALLOW: allowAllButHolds };
  const { swarm, worker } = await startWithDatabase(env);
  const restartAgent = async (allow: string): Promise<void> => {
    await swarm.manager.agent.stop();
    env.SKEP_AGENT_ALLOW = allow;
    await swarm.manager.agent.start();
    await waitForAgents(swarm.system.graphql);
  };
  await expectNoHold(swarm, worker);
  expect(await readAudit(swarm.system.graphql, { action: 'orderPinHolds' })).toEqual([]);

  await restartAgent('default,services');
  await swarm.waitForOrders();
  (await swarm.holdOnReadyNode('db', worker))();
  await swarm.waitForLabel('db', worker, 'true');
  await swarm.waitUntilRunning('db', worker);
  expect(swarm.listOverlaps('db')).toHaveLength(1);

  await restartAgent(allowAllButHolds);
  await expectNoHold(swarm, worker);
});

it('only releases once its host is revoked', async () => {
  const { swarm, worker } = await startWithDatabase();
  await swarm.waitForOrders();
  const allowStops = await swarm.holdOnReadyNode('db', worker);
  await swarm.succeed('revokeHost', { id: swarm.manager.hostId });
  await waitForRefusal(swarm.manager, 'refused');
  allowStops();
  await swarm.expectRecovery('db', worker);
  await expectNoHold(swarm, worker);
});

it('neither holds nor releases while its host is in quarantine', async () => {
  const { swarm, worker } = await startWithDatabase();
  const { system, manager, outages } = swarm;
  await swarm.waitForOrders();
  const allowStops = await swarm.holdOnReadyNode('db', worker);
  await swarm.createDatabase('cache', worker);

  const dir = mkdtempSync(join(system.dir, 'clone-'));
  cpSync(manager.agent.stateDir, join(dir, basename(manager.agent.stateDir)), { recursive: true });
  const env = { ...system.machines.clockEnv, SKEP_AGENT_BOOT_ID: 'another boot' };
  const clone = await startInProcessAgent({ dir, host: manager.host, server: system.server.agentUrl, env });
  await waitForRefusal(manager, 'clone').finally(clone.end);

  allowStops();
  await until(() => outages.listRunningContainers('db').length === 0, 'the old task stops');
  await swarm.passModelTime(5_000);
  await outages.cut(worker.host.hostname);
  await swarm.passModelTime(5_000);
  expect(['db', 'cache'].map((name) => outages.readPinLabel(name, worker.host.hostname))).toEqual([
    'held',
    'true',
  ]);

  await swarm.succeed('releaseHost', { id: manager.hostId });
  await swarm.waitForLabel('cache', worker, 'held');
  await outages.restore(worker.host.hostname);
  await swarm.expectRecovery('db', worker);
  await swarm.expectRecovery('cache', worker);
});
