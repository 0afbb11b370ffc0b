// Between two tasks, Docker lists a replica with the desired state ready. Data protection must see it then too.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../support/at.ts';
import { callDocker } from '../support/docker.ts';
import { engines, enginesLabel } from '../support/engines.ts';
import { listTasks } from '../support/services.ts';
import { createAdminCli } from '../support/skep.ts';
import { type System, startSystem } from '../support/system.ts';
import { until } from '../support/until.ts';

describe.skipIf(engines.kind !== 'real')(`a protected replica between two tasks (${enginesLabel})`, () => {
  let system: System;
  let [home, other] = ['', ''];

  const run = async (line: string): Promise<void> => {
    const { code, err } = await createAdminCli(system)(`${line} --yes`);
    expect(code, err).toBe(0);
  };
  const expectRefusal = async (line: string): Promise<void> => {
    const { err } = await createAdminCli(system)(`${line} --yes --dry-run`);
    expect.soft(err, line).toMatch(/db (?:would|may) start without its data.*(?:PROTECTED|LOCAL)_DATA/s);
  };
  const waitForTask = (desiredState: string, state: string) =>
    until(
      async () =>
        (await listTasks(at(system.members, 0).host)).some(
          ({ DesiredState, Status }) => DesiredState === desiredState && Status.State === state,
        ),
      `a task is ${state}`,
      60_000,
    );

  beforeAll(async () => {
    system = await startSystem({ engines, hosts: 2 });
    await Promise.all(system.members.map(({ host }) => host.importImage?.()));
    await system.formSwarm();
    [other = '', home = ''] = system.members.map(({ host }) => host.hostname);
    await run('swarm update --protect-data');
    await run(`node update --label-add tier=db ${home}`);
    await callDocker(at(system.members, 0).host, 'POST', '/services/create', {
      Name: 'db',
      TaskTemplate: {
        ContainerSpec: {
          Image: 'bb:1',
          Command: ['sh', '-c', 'echo row > /data/rows; sleep 1000'],
          Mounts: [{ Type: 'volume', Source: 'data', Target: '/data' }],
          StopGracePeriod: 600e9,
        },
        Placement: { Constraints: ['node.labels.tier==db'] },
        // With this policy, Skep cannot tell a server from a periodic service.
        RestartPolicy: { Condition: 'any', Delay: 600e9 },
      },
    });
    await waitForTask('running', 'running');
  });
  afterAll(() => system?.stop());

  const killTask = async (): Promise<void> => {
    const { host } = at(system.members, 1);
    for (const { Id } of await callDocker<{ Id: string }[]>(host, 'GET', '/containers/json'))
      await callDocker(host, 'POST', `/containers/${Id}/kill`);
  };

  it('is offered no other node while its old task stops', async () => {
    await run(`node update --availability drain ${home}`);
    await waitForTask('ready', 'pending');
    await expectRefusal(`node update --label-add tier=db ${other}`);
    await expectRefusal('service update --constraint-rm node.labels.tier==db db');
    // The activation waits until the old task has ended.
    await Promise.all([run(`node update --availability active ${home}`), killTask()]);
    await waitForTask('running', 'running');
  });

  it('keeps its node while it waits for a restart', async () => {
    await killTask();
    await waitForTask('ready', 'ready');
    // With this label any earlier, Swarm could have assigned the next task to the other node.
    const addLabel = `node update --label-add tier=db ${other}`;
    await expectRefusal(addLabel);
    await run(`${addLabel} --override protected-data --reason test`);
    await expectRefusal(`drain ${home}`);
    await expectRefusal(`drain --graceful ${home}`);
    await expectRefusal(`node update --label-rm tier ${home}`);
    await expectRefusal('service update --force db');
  });
});
