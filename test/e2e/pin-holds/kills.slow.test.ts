// Kills an agent, the server or the leader at each step of a hold and of a release. No pin may stay held afterwards.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { failpointNames } from '../../../agent/failpoints.ts';
import { readLog, startAgent } from '../../../lab/processes.ts';
import { at } from '../../support/at.ts';
import { findAuditFaults } from '../../support/audit-log.ts';
import { startInProcessAgent } from '../../support/in-process.ts';
import { waitForAgents } from '../../support/operations.ts';
import { type PinHoldSwarm, startPinHoldSwarm } from '../../support/pin-hold-swarm.ts';
import type { Member } from '../../support/system.ts';
import { until } from '../../support/until.ts';

/** Ends its victim while the agents wait at a failpoint, calls `resume`, and returns when the victim is back. */
type Kill = (swarm: PinHoldSwarm, resume: () => void) => Promise<void>;

const steps = failpointNames.filter((name) => name.startsWith('pins.'));

const killAgent: Kill = async ({ manager }, resume) => {
  await manager.agent.kill9();
  resume();
  await manager.agent.start();
};

const killServer: Kill = async ({ system }, resume) => {
  await system.server.kill9();
  resume();
  await system.server.start();
};

const killLeader: Kill = async ({ system }, resume) => {
  const findLeader = (): string | undefined => {
    const { leader, nodes } = at(system.machines.world?.clusters() ?? [], 0);
    return nodes.find(({ id }) => id === leader)?.hostname;
  };
  const hostname = findLeader();
  const { host } = system.members.find((member) => member.host.hostname === hostname) ?? expect.fail();
  await host.kill9();
  resume();
  await until(() => findLeader() !== hostname, 'another manager leads');
  await host.start();
};

describe.each([
  { managers: 1, processes: 'server' as const, victims: { 'an agent': killAgent, 'the server': killServer } },
  { managers: 3, victims: { 'the leader': killLeader } },
])('with $managers managers', ({ managers, victims, ...options }) => {
  let swarm: PinHoldSwarm;
  let worker: Member;
  let folder: string;

  const countHits = (): number =>
    swarm.system.members.flatMap(({ agent }) => readLog(agent.logPath).match(/"action":"pause"/g) ?? [])
      .length;
  const killAt = async (step: string, kill: Kill, cause: () => unknown): Promise<void> => {
    const file = join(folder, 'failpoints');
    const earlierHits = countHits();
    writeFileSync(file, `${step}=pause`);
    await cause();
    await until(() => countHits() > earlierHits, `an agent is at ${step}`);
    await kill(swarm, () => rmSync(file));
    await waitForAgents(swarm.system.graphql);
  };
  const waitForRecord = (action: string, earlierCount: number) =>
    until(
      async () =>
        (await swarm.listHoldRecords('db')).slice(earlierCount).some((item) => item.action === action),
      `the audit log has ${action}`,
    );

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'skep-pin-holds-'));
    const isManager = ({ hostname }: { hostname: string }): boolean => !hostname.endsWith(`${managers + 1}`);
    swarm = await startPinHoldSwarm({
      ...options,
      managers,
      hosts: managers + 1,
      launchAgent: (agent) => (isManager(agent.host) ? startAgent(agent) : startInProcessAgent(agent)),
      agentEnv: (host) => (isManager(host) ? { SKEP_AGENT_FAILPOINTS: `file:${folder}/failpoints` } : {}),
    });
    worker = at(swarm.system.members, managers);
    await swarm.createDatabase('db', worker);
    await swarm.waitForOrders();
  });
  afterAll(async () => {
    rmSync(folder, { recursive: true, force: true });
    await swarm?.system.stop();
  });

  for (const [victim, kill] of Object.entries(victims))
    it.each(steps)(`holds, releases and records a pin if ${victim} is killed at %s of both`, async (step) => {
      const { outages, system } = swarm;
      const earlierCount = (await swarm.listHoldRecords('db')).length;
      const allowStops = outages.blockStops('db');
      await killAt(step, kill, () => outages.cut(worker.host.hostname));
      await swarm.waitForLabel('db', worker, 'held');
      await waitForRecord('holdPins', earlierCount);
      await outages.restore(worker.host.hostname);
      await killAt(step, kill, allowStops);
      await swarm.expectRecovery('db', worker);
      await waitForRecord('releasePins', earlierCount);
      expect(await findAuditFaults(system.graphql)).toEqual([]);
    });
});
