// Tests `skep maintenance roll --exec`: the command's turn, its failures, and the death of the client or the server.
import { once } from 'node:events';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../support/at.ts';
import { type DrainFixture, startDrainFixture } from '../support/drain-fixture.ts';
import { enginesLabel } from '../support/engines.ts';
import { waitForAgents } from '../support/operations.ts';
import { createPatchCommand, createReboots } from '../support/patch-command.ts';
import { type CliRunner, createAdminCli } from '../support/skep.ts';
import { until } from '../support/until.ts';

describe(`a maintenance with commands, on ${enginesLabel}`, () => {
  const reboots = createReboots();
  let lab: DrainFixture;
  let skep: CliRunner;
  let names: string[];
  let workers: string;
  beforeAll(async () => {
    lab = await startDrainFixture({ hosts: 5, managers: 3, agentEnv: reboots.agentEnv });
    skep = createAdminCli(lab.system);
    names = lab.system.members.map(({ host }) => host.hostname);
    workers = names.slice(3).join(' ');
  });
  afterAll(() => lab?.system.stop());

  const listOpen = async (): Promise<{ id: string; action: string }[]> => {
    const query = '{ operations(filter: { open: true }) { edges { node { id action } } } }';
    return (await lab.system.graphql(query)).operations.edges.map(({ node }: any) => node);
  };
  const findMaintenance = (): Promise<string> =>
    until(
      async () => (await listOpen()).find(({ action }) => action === 'rollMaintenance')?.id,
      'it is open',
    );
  const listDrained = async (): Promise<string[]> =>
    (await lab.getAvailabilities()).flatMap((value, index) => (value === 'drain' ? [at(names, index)] : []));
  const listAwaitedActions = async (): Promise<string[]> => {
    const query = 'query($id: ID!) { operation(id: $id) { steps { awaitedAction } } }';
    const { operation } = await lab.system.graphql(query, { id: await findMaintenance() });
    return operation.steps.flatMap(({ awaitedAction }: any) => awaitedAction ?? []);
  };
  const reboot = (name: string) => reboots.reboot(lab.system, name);
  afterEach(async () => {
    for (const { id } of await listOpen())
      await skep(`op cancel ${id} --override command-running --reason test`);
    await until(async () => (await listOpen()).length === 0, 'no operation is open');
    await lab.reset();
  });

  it.each([
    ['--exec true', '--exec needs --proceed'],
    ["--exec '' --proceed none", 'The command is empty'],
    ['--exec true --proceed hook', 'either --exec or a hook'],
    ['--exec true --proceed none --no-wait', 'runs until the maintenance ends'],
  ])('rejects %s', async (flags, message) => {
    expect(await skep(`maintenance roll --all ${flags}`)).toMatchObject({
      code: 2,
      err: expect.stringContaining(message),
    });
  });

  it('waits for another boot id, also after a restart of the engine and of the server', async () => {
    const command = createPatchCommand();
    const result = skep(`maintenance roll ${workers} --exec ${command.path} --proceed REBOOT`);
    const first = await command.next();
    const { host, agent } = at(lab.system.members, 3);
    expect(first).toMatchObject({ node: host.hostname, address: host.address });
    expect(await listDrained()).toEqual([first.node]);
    const id = await findMaintenance();
    await lab.system.server.stop();
    first.exit(255);
    await agent.stop();
    await host.stop();
    await host.start();
    await agent.start();
    await lab.system.server.start();
    await lab.waitForStep(id, 'go-ahead', 'continues after its reboot');
    expect(await listDrained()).toEqual([first.node]);
    expect(await listAwaitedActions()).toEqual(['SKIP_REBOOT']);
    await reboot(first.node);

    const second = await command.next();
    expect(await listDrained()).toEqual([names[4]]);
    await reboot(second.node);
    second.exit(0);
    expect(await result).toMatchObject({ code: 0, out: `${names[3]}\n${names[4]}\n` });
    expect(await listDrained()).toEqual([]);
  });

  it('stops after a failure, and continues with the printed command', async () => {
    const command = createPatchCommand();
    const failed = skep(`maintenance roll ${workers} --exec ${command.path} --proceed none`);
    (await command.next()).exit(255);
    const { code, err } = await failed;
    expect(code).toBe(1);
    expect(err).toContain(`The command for ${names[3]} exited with 255`);
    expect(await listDrained()).toEqual([names[3]]);
    expect((await skep(`maintenance roll ${workers} --exec true --proceed none`)).code).toBe(3);
    expect(await listAwaitedActions()).toEqual(['SKIP_COMMAND']);

    const result = skep(/skep (maintenance exec .*)/.exec(err.split('To repeat')[1] ?? '')?.[1] ?? '');
    for (const node of names.slice(3)) {
      const call = await command.next();
      expect(call.node).toBe(node);
      call.exit(0);
    }
    expect((await result).code).toBe(0);
    expect(await listDrained()).toEqual([]);
  });

  it('takes a command that no reboot follows for failed', async () => {
    const { code, err } = await skep(
      `maintenance roll ${workers} --exec 'exit 255' --proceed reboot --back-deadline 1s`,
    );
    expect(err).toMatch(/was not followed by a reboot.*COMMAND_FAILED/s);
    expect(code).toBe(1);
    expect(await listDrained()).toEqual([names[3]]);
  });

  it('ends the maintenance if the node does not come back', async () => {
    const command = createPatchCommand();
    const { host, agent } = at(lab.system.members, 3);
    const result = skep(
      `maintenance roll ${workers} --exec ${command.path} --proceed reboot --back-deadline 1s`,
    );
    const call = await command.next();
    await agent.stop();
    await host.powerOff();
    call.exit(255);
    const { code, err } = await result;
    expect(err).toContain('NOT_BACK');
    expect(err).not.toContain('stays open');
    expect(code).toBe(1);
    expect(await listDrained()).toEqual([names[3]]);
    await host.start();
    await agent.start();
    await waitForAgents(lab.system.graphql);
  });

  it('drains no further node for a dead client, and repeats its command only with an override', async () => {
    const command = createPatchCommand();
    const client = skep.start(`maintenance roll ${workers} --exec ${command.path} --proceed reboot`);
    const first = await command.next();
    const id = await findMaintenance();
    client.kill('SIGKILL');
    await once(client, 'exit');
    first.exit(0);
    await reboot(first.node);
    expect((await skep('maintenance show')).out).toContain('skep maintenance exec COMMAND');
    for (const line of [
      `maintenance exec ${command.path}`,
      `maintenance proceed ${first.node}`,
      `op cancel ${id}`,
    ])
      expect(await skep(line)).toMatchObject({ code: 3, err: expect.stringContaining('COMMAND_RUNNING') });
    expect(await listDrained()).toEqual([first.node]);

    const next = skep.start(`maintenance exec ${command.path} --override command-running --reason ended`);
    (await command.next()).exit(0);
    // The reboot before this command does not count.
    await lab.waitForStep(id, 'go-ahead', 'continues after its reboot');
    expect((await lab.cancel(id)).failure).toMatchObject({ code: 'COMMAND_RUNNING' });
    next.kill('SIGKILL');
    await reboot(first.node);
    await lab.waitForStep(id, 'await turn', 'until a client asks');
    await until(async () => (await listDrained()).length === 0, 'the node is active');
    await until(async () => (await listOpen()).length === 1, 'only the maintenance is open');
    expect(await listDrained()).toEqual([]);
    expect(command.countWaiting()).toBe(0);
  });

  it('runs several commands at once, and reports Ctrl-C', async () => {
    const command = createPatchCommand();
    const client = skep.start(
      `maintenance roll ${workers} --exec ${command.path} --proceed none --max-unavailable 2`,
    );
    let err = '';
    client.stderr?.on('data', (text) => {
      err += text;
    });
    const calls = [await command.next(), await command.next()];
    expect(await listDrained()).toEqual(names.slice(3));
    client.kill('SIGINT');
    for (const call of calls) call.exit(130);
    expect(await once(client, 'close')).toEqual([130, null]);
    expect(err).toContain('skep maintenance exec');
    expect((await skep("maintenance exec 'exit 0'")).code).toBe(0);
  });

  it('grants no node after a failure, even one whose drain had begun', async () => {
    const [first, second] = lab.ids.slice(3);
    await lab.create('web', [4]);
    const input = { nodes: [first, second], proceed: 'NONE', withCommands: true, maxUnavailable: 2 };
    const id = await lab.start('rollMaintenance', input);
    const report = async (command: string, rest = {}) =>
      (
        await lab.system.graphql(
          'mutation ($input: ProceedMaintenanceInput!) { proceedMaintenance(input: $input) { id startedNode { nodeId } } }',
          { input: { operation: id, command, ...rest } },
        )
      ).proceedMaintenance;
    expect((await report('START')).startedNode).toEqual({ nodeId: first });
    const start = await lab.system.whileHolding('taskShutdown', async () => {
      const { id: start } = await report('START', { waitSeconds: 0 });
      await lab.waitForStep(start, 'await node', 'is being drained');
      await report('FAILED', { nodes: [first] });
      return start;
    });
    expect(await lab.finish(start)).toMatchObject({ state: 'FAILED', failure: { code: 'COMMAND_FAILED' } });
    expect((await skep("maintenance exec 'exit 0'")).code).toBe(0);
  });

  it('starts no command while the quorum needs the manager', async () => {
    const follower = at(lab.system.members, 1);
    const id = await lab.start('rollMaintenance', {
      nodes: [lab.ids[0]],
      proceed: 'NONE',
      withCommands: true,
    });
    const report = (command: string, input = {}) =>
      lab.system.graphql(
        'mutation ($input: ProceedMaintenanceInput!) { proceedMaintenance(input: $input) { id state } }',
        { input: { operation: id, command, ...input } },
      );
    const nodes = [lab.ids[0]];
    await report('START');
    await report('FAILED', { nodes });
    await follower.host.stop();
    await until(async () => {
      const { node } = await lab.system.graphql(
        `{ node(ref: "${lab.ids[1]}") { managerStatus { reachability } } }`,
      );
      return node.managerStatus.reachability === 'UNREACHABLE';
    }, 'the manager is unreachable');
    const start = (await report('START', { nodes, waitSeconds: 0 })).proceedMaintenance.id;
    await lab.waitForStep(start, 'await node', 'only 1 of 3 managers would be reachable');
    await follower.host.start();
    expect((await lab.finish(start)).state).toBe('SUCCEEDED');
    await report('DONE', { nodes });
    expect((await lab.finish(id)).state).toBe('SUCCEEDED');
  });

  it('repeats no command while the node has tasks again', async () => {
    const failed = await skep(`maintenance roll ${names[3]} --exec false --proceed none`);
    expect(failed.code).toBe(1);
    await lab.setAvailability(3, 'active');
    await lab.create('web', [3]);
    const command = createPatchCommand();
    const { result } = await lab.system.whileHolding('taskShutdown', async () => {
      await lab.setAvailability(3, 'drain');
      const result = skep(`maintenance exec ${command.path}`);
      const start = await until(
        async () => (await listOpen()).find(({ action }) => action === 'proceedMaintenance'),
        'the client asks for the node',
        60_000,
      );
      await lab.waitForStep(start.id, 'await node', 'drained and empty again');
      return { result };
    });
    (await command.next()).exit(0);
    expect((await result).code).toBe(0);
  });

  it('without a command, waits for the reboot, and warns a second maintenance', async () => {
    const input = { nodes: lab.ids.slice(3), proceed: 'REBOOT' };
    const id = await lab.start('rollMaintenance', input);
    await lab.waitForStep(id, 'go-ahead', 'continues after its reboot');
    const { warnings } = await lab.perform('rollMaintenance', { ...input, dryRun: true });
    expect(warnings).toContainEqual(expect.objectContaining({ code: 'OTHER_MAINTENANCE' }));
    await reboot(at(names, 3));
    await lab.waitForStep(id, 'go-ahead', `${names[4]} is drained`);
    await reboot(at(names, 4));
    expect((await lab.finish(id)).state).toBe('SUCCEEDED');
  });
});
