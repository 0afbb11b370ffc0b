// What-if, and the notes about what would make the next failure an outage. On simulated engines.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { LabHost } from '../../../../lab/host.ts';
import { addTemporaryChange } from '../../../../shared/temporary-changes.ts';
import { at } from '../../../support/at.ts';
import { createEngineApi } from '../../../support/engine-api.ts';
import { createPerform, type Perform } from '../../../support/perform.ts';
import { createService, listTasks } from '../../../support/services.ts';
import { type CliRunner, createAdminCli } from '../../../support/skep.ts';
import { type System, startSystem } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';

describe('a cluster whose services all started on one worker', () => {
  let system: System;
  let perform: Perform;
  let skep: CliRunner;
  let cluster: string;
  let manager: LabHost;
  let [busy, idle] = ['', ''];

  const findProblem = async (kind: string) =>
    (
      await system.graphql(
        '{ problems { kind severity what cause nextStep { command } alternativeStep { command } } }',
      )
    ).problems.find((problem: any) => problem.kind === kind);
  const awaitProblem = (kind: string) => until(() => findProblem(kind), `${kind} is listed`, 60_000);
  const paste = async (command: string) =>
    expect(await skep(command.replace(/^skep /, ''))).toMatchObject({ code: 0 });

  beforeAll(async () => {
    // The notes appear after minutes.
    system = await startSystem({
      engines: { kind: 'simulated', version: '28.5', speed: 30 },
      hosts: 3,
      agentEnv: ({ index }) => (index === 3 ? { SKEP_AGENT_ALLOW: 'reads,membership' } : {}),
    });
    perform = createPerform(system.server.url, system.server.adminKey);
    skep = createAdminCli(system);
    cluster = await system.formSwarm();
    manager = at(system.members, 0).host;
    [busy, idle] = system.members.slice(1).map(({ host }) => host.hostname) as [string, string];
    await perform('setNodeAvailability', {
      cluster,
      nodes: [manager.hostname],
      availability: 'DRAIN',
      reason: 'only manages',
    });
    await perform('setNodeAvailability', { cluster, nodes: [idle], availability: 'PAUSE' });
    await perform('updateNodeLabels', { cluster, nodes: [busy], set: [{ key: 'zone', value: 'a' }] });
    const { NanoCPUs } = (await createEngineApi(manager).nodes())[busy].Description.Resources;
    const template = { Resources: { Reservations: { NanoCPUs: NanoCPUs * 0.75 } } };
    const running = (count: number) =>
      until(
        async () =>
          (await listTasks(manager)).filter(({ Status }) => Status.State === 'running').length === count,
        `${count} tasks run`,
      );
    await createService(manager, { name: 'web', replicas: 2 });
    await createService(manager, { name: 'big', template });
    await running(3);
    await perform('setNodeAvailability', { cluster, nodes: [idle], availability: 'ACTIVE' });
    await createService(manager, { name: 'other', template });
    await running(4);
  });
  afterAll(() => system?.stop());

  it('has notes for replicas on one node and for too little spare capacity', async () => {
    expect(await awaitProblem('REPLICAS_ON_ONE_NODE')).toMatchObject({
      severity: 'NOTE',
      what: `web has all 2 replicas on ${busy}`,
    });
    const capacity = await awaitProblem('LOW_SPARE_CAPACITY');
    expect(capacity).toMatchObject({
      severity: 'NOTE',
      cause: expect.stringContaining(`without ${busy}, the reservations of big`),
    });
    await paste(capacity.nextStep.command);
  });

  it('shows each service’s fate, and what an agent that may not read the disk leaves unchecked', async () => {
    const { code, out } = await skep('cluster what-if --label node.labels.zone==A');
    expect(code).toBe(0);
    expect(out).toContain(`Without ${busy}:\nQuorum holds`);
    expect(out).toMatch(/^big +cannot be placed .*\nweb +interrupted /m);
    expect(out).toContain('Unaffected services: 1');
    expect(out).toContain(`the image bb:1 on ${idle} (web)`);
    const both = JSON.parse(
      (await skep(`cluster what-if --lose ${busy} --lose ${manager.hostname} --format json`)).out,
    );
    expect(both).toMatchObject({
      quorumAfter: { tolerates: -1 },
      services: [{ fate: 'UNPLACEABLE' }, { fate: 'UNPLACEABLE' }],
    });
  });

  it('ranks the single failures by harm', async () => {
    const rows = (await skep('cluster what-if')).out.split('\n').slice(1, 4);
    expect(rows.map((row) => row.split(/ {2,}/))).toEqual([
      [manager.hostname, 'lost', 'none affected'],
      [busy, 'holds', 'cannot be placed: big; interrupted: web'],
      [idle, 'holds', 'cannot be placed: other'],
    ]);
  });

  it('does not answer for a name or label that matches no node', async () => {
    const queryWhatIf = (args: string) =>
      system.graphql(`{ whatIf(cluster: "${cluster}", ${args}) { unchecked } }`);
    await expect(queryWhatIf('labels: [{ key: "zone", value: "b" }]')).rejects.toThrow(
      'has the label zone=b',
    );
    await expect(queryWhatIf('nodes: ["nosuch"]')).rejects.toThrow('no node nosuch');
    await expect(queryWhatIf('nodes: []')).rejects.toThrow('needs 1 to');
  });

  it('reports who left a node drained, when and why', async () => {
    const note = await awaitProblem('NODE_DRAINED');
    expect(note).toMatchObject({
      severity: 'NOTE',
      cause: expect.stringMatching(/^Drained by first admin at [-\d]+ [\d:]+ UTC: only manages$/),
    });
    await paste(note.nextStep.command);
    await until(async () => !(await findProblem('NODE_DRAINED')), 'the note ends');
  });

  it('warns of a pin to an absent node, and removes it with the printed command', async () => {
    const api = createEngineApi(manager);
    const nodeId = (await api.nodes())[idle].ID;
    await perform('setNodeAvailability', { cluster, nodes: [idle], availability: 'DRAIN' });
    const { ID, Version, Spec } = await api.get('/services/other');
    const pinned = addTemporaryChange(Spec, { kind: 'AFFINITY', nodeId, operationId: 'ended' });
    await api.post(`/services/${ID}/update?version=${Version.Index}`, pinned);
    const problem = await awaitProblem('TEMPORARY_CHANGE_LEFT');
    expect(problem).toMatchObject({
      what: `other is still kept on ${idle}`,
      nextStep: { command: `skep node update --availability active ${idle}` },
    });
    await paste(problem.alternativeStep.command);
    expect((await api.get('/services/other')).Spec.TaskTemplate.Placement.Constraints ?? []).toEqual([]);
    await until(async () => !(await findProblem('TEMPORARY_CHANGE_LEFT')), 'the problem ends');
  });
});
