// A healthy swarm sends no notification, and a node that fails sends one at the start and one at the end.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import { engines, enginesLabel } from '../../../../support/engines.ts';
import { createPerform, type Perform } from '../../../../support/perform.ts';
import { createProblemLog } from '../../../../support/problem-log.ts';
import { createService, gracefulCommand, listTasks, removeServices } from '../../../../support/services.ts';
import { createAdminCli } from '../../../../support/skep.ts';
import { type Member, type System, startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';
import { type Receiver, startReceiver } from '../webhooks/receiver.ts';

const [delayMs, resolveMs, timeoutMs] = [50_000, 60_000, 300_000];

describe(`notifications of a swarm (${enginesLabel})`, { timeout: 900_000 }, () => {
  let system: System;
  let perform: Perform;
  let receiver: Receiver;
  let cluster: string;
  /** A manager that is not the leader, so that its loss also puts the quorum at risk. */
  let victim: Member;

  beforeAll(async () => {
    system = await startSystem({
      engines,
      env: {
        SKEP_NOTIFY_DELAY_SECONDS: String(delayMs / 1_000),
        SKEP_NOTIFY_RESOLVE_SECONDS: String(resolveMs / 1_000),
      },
    });
    await Promise.all(system.members.map(({ host }) => host.importImage?.()));
    perform = createPerform(system.server.url, system.server.adminKey);
    cluster = await system.formSwarm({ managers: 3 });
    victim = at(system.members, 2);
    receiver = await startReceiver();
    await perform('createNotificationChannel', { name: 'all', type: 'JSON', url: receiver.url });
  }, timeoutMs);
  afterAll(async () => {
    await system?.stop();
    await receiver?.close();
  });

  /** A delivery that a restart interrupts is repeated with the same id. */
  const listMessages = (): string[] => [
    ...new Map(
      receiver.received.map(({ id, body }) => [id, `${body.type}: ${body.data.problem.what}`]),
    ).values(),
  ];
  const describeHistory = async (): Promise<string> =>
    (await createProblemLog(system, createAdminCli(system)).history())
      .map(({ change, what, cause }) => `${change} ${what}: ${cause}`)
      .join('\n');
  const listProblems = async (): Promise<any[]> => {
    const { problems } = await system.graphql(
      '{ problems { id kind severity causedById isPlanned symptoms { what } nextStep { command } alternativeStep { command } } }',
    );
    return problems.filter(({ severity }: any) => severity !== 'NOTE');
  };
  const findNodeDown = async () => (await listProblems()).find(({ kind }) => kind === 'NODE_DOWN');
  const waitUntilHealthy = () =>
    until(async () => (await listProblems()).length === 0, 'all is well', timeoutMs);
  /** That nothing is sent shows only once a message would have been due. */
  const outlastDelay = (): Promise<unknown> => {
    const dueAt = system.now().getTime() + delayMs + 15_000;
    return until(() => system.now().getTime() > dueAt, 'a notification would be due', timeoutMs);
  };
  const powerOff = () => Promise.all([victim.host.powerOff(), victim.agent.end()]);
  const powerOn = async (): Promise<void> => {
    // The agent starts first, because on a fast clock its start can take longer than its grace period.
    if (engines.kind === 'simulated') await victim.agent.start();
    await victim.host.start();
    if (engines.kind !== 'simulated') await victim.agent.start();
  };
  const restartServer = async (): Promise<void> => {
    await system.server.stop();
    await system.server.start();
  };
  const readOperation = async (id: string) =>
    (await system.graphql('query($id: ID!) { operation(id: $id) { state steps { name state } } }', { id }))
      .operation;

  it('sends nothing for deployments, jobs, graceful maintenance with a reboot, and a server restart', async () => {
    const { hostname } = victim.host;
    const deploy = (version: number) => {
      const service = { image: 'bb:1', command: gracefulCommand, environment: { VERSION: String(version) } };
      const update_config = { monitor: '1s' };
      const services = {
        web: { ...service, deploy: { replicas: 3, update_config } },
        db: {
          ...service,
          volumes: ['data:/data'],
          deploy: { update_config, placement: { constraints: [`node.hostname==${hostname}`] } },
        },
        agent: { ...service, deploy: { mode: 'global', update_config } },
        migrate: {
          ...service,
          command: ['sh', '-c', 'exit 0'],
          deploy: { mode: 'replicated-job', restart_policy: { condition: 'on-failure' } },
        },
      };
      const files = [{ name: 'stack.yml', content: JSON.stringify({ services, volumes: { data: {} } }) }];
      return perform('deployStack', {
        cluster,
        stack: 'shop',
        files,
        resolveImage: 'NEVER',
        waitSeconds: 120,
      });
    };
    for (const version of [1, 2])
      expect(await deploy(version)).toMatchObject({ state: 'SUCCEEDED', failure: null });

    const input = { cluster, nodes: [hostname], graceful: true, waitSeconds: 0 };
    const { id, failure } = await perform('rollMaintenance', {
      ...input,
      override: ['NO_FAULT_TOLERANCE'],
      reason: 'kernel',
    });
    expect(failure).toBeNull();
    const isDrained = ({ name, state }: any): boolean => name === 'drain' && state === 'SUCCEEDED';
    await until(async () => (await readOperation(id)).steps.some(isDrained), 'it is drained', timeoutMs);
    await powerOff();
    expect(await until(findNodeDown, 'the node is down', timeoutMs)).toMatchObject({
      isPlanned: true,
      alternativeStep: null,
    });
    await outlastDelay();
    await powerOn();
    expect(await perform('proceedMaintenance', { operation: id, nodes: [hostname] })).toMatchObject({
      failure: null,
    });
    await until(
      async () => (await readOperation(id)).state === 'SUCCEEDED',
      'the maintenance ends',
      timeoutMs,
    );
    await waitUntilHealthy();
    await restartServer();
    await outlastDelay();
    expect(listMessages(), await describeHistory()).toEqual([]);
  });

  it('sends one message when a node with 20 services is powered off, and one when it is back for good', async () => {
    const { hostname, address } = victim.host;
    const manager = at(system.members, 0).host;
    await removeServices(manager);
    const setLabel = (members: readonly Member[]) =>
      perform('updateNodeLabels', {
        cluster,
        nodes: members.map(({ host }) => host.hostname),
        set: [{ key: 'apps', value: 'yes' }],
      });
    await setLabel([victim]);
    // Half of them can move to another node, and half cannot.
    for (let index = 0; index < 20; index += 1) {
      const constraint = index % 2 === 0 ? `node.hostname==${hostname}` : 'node.labels.apps==yes';
      await createService(manager, {
        name: `app-${index}`,
        template: { Placement: { Constraints: [constraint] } },
      });
    }
    const countRunning = async () =>
      (await listTasks(manager)).filter(
        (task) => task.Status.State === 'running' && task.DesiredState === 'running',
      ).length;
    await until(async () => (await countRunning()) === 20, 'all run', timeoutMs);
    await setLabel(system.members);

    await powerOff();
    await until(() => receiver.received.length > 0, 'the start is sent', timeoutMs);
    const { problem } = at(receiver.received, 0).body.data;
    expect(problem).toMatchObject({ kind: 'NODE_DOWN', nextStep: { command: `ping -c 3 ${address}` } });
    expect(problem.alternativeStep.command).toContain('skep decommission');
    expect(problem.symptoms.map(({ what }: any) => what)).toEqual(
      expect.arrayContaining([
        'app-0 has 0 of 1 tasks',
        'app-18 has 0 of 1 tasks',
        'test loses quorum if one more manager fails',
      ]),
    );
    // Programs that do not know causes still find each service's own problem.
    const problems = await listProblems();
    expect(problems.filter(({ kind }) => kind === 'TASKS_MISSING').length).toBeGreaterThanOrEqual(10);
    expect(problems.filter(({ causedById }) => causedById !== problem.id)).toMatchObject([
      { id: problem.id },
    ]);
    const { out } = await createAdminCli(system)('problems');
    expect(out.match(/^(error|warning) /gm)).toHaveLength(1);
    expect(out).toContain('app-0 has 0 of 1 tasks');
    const metrics = await fetch(new URL('/metrics', system.server.url), {
      headers: { authorization: `Bearer ${system.server.adminKey}` },
    });
    expect((await metrics.text()).match(/^skep_problem_info.*/gm)).toEqual([
      expect.stringContaining('NODE_DOWN'),
    ]);

    // It flaps, and the server restarts in between.
    await powerOn();
    await until(async () => !(await findNodeDown()), 'the node is back', timeoutMs);
    await powerOff();
    await until(findNodeDown, 'the node is down again', timeoutMs);
    await restartServer();
    await outlastDelay();
    await powerOn();
    await until(() => listMessages().length > 1, 'the end is sent', timeoutMs);
    await waitUntilHealthy();
    expect(await countRunning()).toBe(20);
    expect(listMessages(), await describeHistory()).toEqual([
      `problem.started: ${hostname} is down`,
      `problem.resolved: ${hostname} is down`,
    ]);
  });

  // Real engines cannot postpone Down, as Docker does for a former leader.
  it.skipIf(engines.kind === 'real')('counts the delay from the start of an outage', async () => {
    const { host, agent } = at(system.members, 1);
    await system.whileHolding('nodeDown', async () => {
      await Promise.all([host.powerOff(), agent.end()]);
      const dueAt = system.now().getTime() + delayMs;
      await until(() => system.now().getTime() > dueAt, 'the delay has passed', timeoutMs);
    });
    const { body } = await receiver.waitFor(
      'problem.started',
      ({ problem }) => problem.what === `${host.hostname} is down`,
    );
    // The problem is dated from when Docker marked the node as Down.
    expect(Date.parse(body.timestamp) - Date.parse(body.data.problem.since)).toBeLessThan(delayMs);
  });
});
