// A manager of three is reinstalled, and keeps its hostname and address. Docker lists the dead node as reachable as soon
// as the new machine is a manager.
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { EngineKind } from '../../../../lab/machines.ts';
import { until } from '../../../support/until.ts';
import {
  type ReplacementFixture,
  startReplacementFixture,
} from '../../features/machines/replacement/fixture.ts';

const replaceCommand = 'skep host replace m3 m3-2 --role manager';
const timeoutMs = 120_000;

export const testReusedAddress = (engines: EngineKind): void => {
  let fixture: ReplacementFixture;
  let oldId: string;
  let oldHostId: string;
  let newId: string;

  const readQuorum = async () =>
    (await fixture.system.graphql('{ clusters { quorum { managers reachable tolerates } } }')).clusters[0]
      .quorum;
  const readOldNode = async () =>
    (await fixture.system.graphql(`{ node(ref: "${oldId}") { managerStatus { reachability } } }`)).node;

  beforeAll(async () => {
    fixture = await startReplacementFixture(3, { engines, hosts: 4 });
    expect(await fixture.skep('drain m3')).toMatchObject({ code: 0 });
    const { old, oldNodeId } = await fixture.swapMachine('m3');
    [oldHostId, oldId] = [old.hostId, oldNodeId];
    await until(async () => (await readQuorum()).reachable === 2, 'm3 is unreachable', timeoutMs);
  }, 600_000);
  afterAll(() => fixture?.system.stop());

  it('refuses a manager at the address of the dead one, except as its replacement', async () => {
    const { code, err } = await fixture.skep('swarm join --host m3-2 --role manager');
    expect(code, err).toBe(3);
    expect(err).toContain('Code: MANAGER_ADDRESS_TAKEN');
    expect(err).toContain(`: ${replaceCommand}\n`);
    expect(err).toContain(`: skep decommission ${oldId}\n`);
    expect(err).not.toContain('EVEN_MANAGERS');
    const input = { hostId: 'm3', replacementId: 'm3-2', role: 'MANAGER', dryRun: true };
    expect(await fixture.perform('replaceHost', input)).toMatchObject({
      state: 'SUCCEEDED',
      guards: [],
      warnings: [{ code: 'AVAILABILITY_INHERITED' }],
    });
  });

  it('names the dead manager when a machine with another address becomes one', async () => {
    for (const command of ['node promote m4', 'swarm join --host m4 --role manager']) {
      const { code, err } = await fixture.skep(`${command} --dry-run`);
      expect(code, err).toBe(0);
      expect(err).toContain(
        'without m3, 3 of 4 managers will be reachable, and none can fail (MANAGERS_MISSING)',
      );
      expect(err).toContain(`skep host replace ${oldHostId} m4 --role manager`);
      expect(err).not.toContain('EVEN_MANAGERS');
    }
  });

  it('lets the machine join as a worker, but refuses its promotion', async () => {
    const { skep, listNodes } = fixture;
    expect(await skep('swarm join --host m3-2')).toMatchObject({ code: 0 });
    newId = (await listNodes('m3')).find(({ ID }) => ID !== oldId).ID;
    for (const command of [`node promote ${newId}`, 'swarm join --host m3-2 --role manager']) {
      const { err } = await skep(command);
      expect(err).toContain('Code: MANAGER_ADDRESS_TAKEN');
      expect(err).toContain(replaceCommand);
    }
  });

  it('does not count the dead manager after an override, although Docker does', async () => {
    const { skep, engine, perform } = fixture;
    const join = await skep(
      'swarm join --host m3-2 --role manager --override manager-address-taken --reason test',
    );
    expect(join.code, join.err).toBe(0);
    await until(
      async () => (await engine.get(`/nodes/${oldId}`)).ManagerStatus.Reachability === 'reachable',
      'Docker lists the dead manager as reachable',
      timeoutMs,
    );
    // Validation reads the whole list again.
    expect((await skep('node demote m2 --dry-run')).err).toContain('Code: UNREACHABLE_MANAGER');
    expect(await readQuorum()).toEqual({ managers: 4, reachable: 3, tolerates: 0 });
    expect((await skep('cluster what-if --lose m2')).out).toMatch(/Quorum is lost/);
    // After a write, the agent returns only that node.
    const labelled = await perform('updateNodeLabels', {
      nodes: [oldId],
      set: [{ key: 'rack', value: '7' }],
    });
    expect(labelled.state).toBe('SUCCEEDED');
    expect(await readOldNode()).toEqual({ managerStatus: { reachability: 'UNREACHABLE' } });
  });

  it('reports the risk with a command of its own line, and suggests no further manager', async () => {
    const { system, problems } = fixture;
    const risk = await until(
      async () => {
        const problem = await problems.find('QUORUM_AT_RISK');
        const cause = `m3 (another manager, node ${newId}, has its address`;
        return problem?.cause.includes(cause) ? problem : null;
      },
      'the risk is listed',
      timeoutMs,
    );
    expect(`${risk.cause} ${risk.nextStep.text}`).not.toContain('skep ');
    expect(risk.alternativeStep?.command).toBe(`skep decommission ${oldId}`);
    expect(
      (await system.graphql('{ clusters { reminders { code } } }')).clusters[0].reminders,
    ).not.toContainEqual({
      code: 'EVEN_MANAGERS',
    });
  });

  it('does not suggest switching off the new machine when the old node is removed', async () => {
    const { code, err } = await fixture.skep(`decommission ${oldId} --dry-run`);
    expect(code, err).toBe(0);
    expect(err).toContain('another machine has its hostname or address (ENGINE_NOT_TOLD)');
    expect(err).not.toMatch(/swarm leave|Make sure that m3 is off/);
  });

  it('is repaired by the step of its problem, and then survives the loss of a manager', async () => {
    const { problems, skep, findMember, listNodes } = fixture;
    const { nextStep } = await problems.waitFor('HOST_REPLACED');
    expect(nextStep.command).toBe(replaceCommand);
    const { code, err } = await problems.runStep(nextStep);
    expect(code, err).toBe(0);
    expect(err).toContain('Skep drains the new m3, because the old one was drained');
    expect(err).toContain(': skep node update --availability active m3\n');
    expect(await readQuorum()).toEqual({ managers: 3, reachable: 3, tolerates: 1 });
    await findMember('m2').host.powerOff();
    await until(
      async () => (await skep('node update --availability active m3')).code === 0,
      'the other two managers commit a write',
      timeoutMs,
    );
    expect(await listNodes('m3')).toMatchObject([
      { ID: newId, Spec: { Role: 'manager', Availability: 'active' } },
    ]);
  });
};
