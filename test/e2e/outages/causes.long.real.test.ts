// Full subnets, restart loops and a manager with a new address on real engines, after a healthy swarm has shown none
// of the network's problems.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { LabHost } from '../../../lab/host.ts';
import { findRealEngineBlocker } from '../../../lab/machines.ts';
import { at } from '../../support/at.ts';
import { callDocker, listNodes } from '../../support/docker.ts';
import { engines } from '../../support/engines.ts';
import { runDockerScript, runOnHost } from '../../support/host-shell.ts';
import { createProblemLog, type ProblemLog } from '../../support/problem-log.ts';
import { createService, listTasks, removeServices } from '../../support/services.ts';
import { type CliRunner, createAdminCli } from '../../support/skep.ts';
import { type System, startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';

describe.runIf(findRealEngineBlocker() === null)('the causes of outages, on real engines', () => {
  let system: System;
  let skep: CliRunner;
  let problems: ProblemLog;
  let m1: LabHost;

  const succeed = async (line: string): Promise<string> => {
    const { code, out, err } = await skep(line);
    expect(code, `${line}\n${out}${err}`).toBe(0);
    return out + err;
  };
  const countTasks = async (serviceId: string, ...states: string[]): Promise<number> =>
    (await listTasks(m1)).filter(
      ({ ServiceID, Status }) => ServiceID === serviceId && states.includes(Status.State),
    ).length;
  const attach = (...networks: string[]) => ({ Networks: networks.map((Target) => ({ Target })) });
  const quickUpdates = { Parallelism: 0, Monitor: 1e9 };
  const cleanUp = async (): Promise<void> => {
    await removeServices(m1);
    await problems.waitForNone();
  };

  beforeAll(async () => {
    const version = engines.kind === 'real' ? engines.version : '20.10';
    system = await startSystem({ engines: { kind: 'real', version }, hosts: 2, processes: 'server' });
    m1 = at(system.members, 0).host;
    await Promise.all(system.members.map(({ host }) => host.importImage?.()));
    await system.formSwarm();
    skep = createAdminCli(system);
    problems = createProblemLog(system, skep);
    await succeed('network create back');
  }, 300_000);
  afterAll(() => system?.stop());

  it('a member with its own data path address is never reported as blocked', async () => {
    // The data path of this host has its own address, and its port is closed at the other one.
    const w2 = await system.machines.addHost();
    await w2.importImage?.();
    await system.enrol(w2);
    await runOnHost(
      w2,
      [
        'ip address add 10.88.0.103/24 dev eth0',
        // Its peers would drop the packets of any other source.
        'ip route replace 10.88.0.0/24 dev eth0 src 10.88.0.103',
        `iptables -A INPUT -d ${w2.address} -p udp --dport 4789 -j DROP`,
      ].join('; '),
    );
    await until(
      async () =>
        (
          await skep(
            `swarm join --host ${w2.hostname} --advertise-addr ${w2.address} --data-path-addr 10.88.0.103`,
          )
        ).code === 0,
      'the host joins',
    );
    // Newer engines do not list the address of a node without tasks, so its peers cannot test it.
    const [expectedCode, findings] = m1.version === '20.10' ? [0, []] : [7, ['DATA_PATH_INCONCLUSIVE']];
    const preflight = async () => {
      const { code, out } = await skep('preflight');
      expect(code, out).toBe(expectedCode);
      expect(out).toMatch(new RegExp(`^${w2.hostname} +${w2.address} +10.88.0.103 `, 'm'));
      return out.match(/DATA_PATH_\w+/g) ?? [];
    };
    expect(await until(preflight, 'the new member is known to all')).toEqual(findings);

    await runOnHost(w2, 'iptables -F INPUT');
    expect(await until(preflight, 'the open port changes nothing')).toEqual(findings);
    expect((await problems.history()).map(({ kind }) => kind)).not.toContain('DATA_PATH_BLOCKED');
  }, 200_000);

  it('a healthy swarm shows none of them, not even briefly', async () => {
    const web = await createService(m1, {
      name: 'web',
      replicas: 3,
      template: attach('back'),
      updateConfig: { Parallelism: 1, Monitor: 1e9, Order: 'start-first' },
    });
    await createService(m1, { name: 'everywhere', mode: { Global: {} }, template: attach('back') });
    await createService(m1, {
      name: 'once',
      command: ['sh', '-c', 'exit'],
      template: { RestartPolicy: { Condition: 'on-failure' } },
    });
    await until(async () => (await countTasks(web, 'running')) === 3, 'web runs', 60_000);

    await succeed(
      'service create --no-resolve-image --name job --mode replicated-job --replicas 4 --max-concurrent 1 --network back bb:1 sh -c exit',
    );
    for (let round = 0; round < 3; round++) await succeed('service update --force web');
    await succeed('maintenance roll --role worker --graceful --proceed none');
    for (const { host } of system.members.slice(1)) {
      await host.stop();
      await host.start();
    }
    const restartedAt = Date.now();
    await system.server.stop();
    await system.server.start();
    await until(
      async () => (await listNodes(m1)).every(({ Status }) => Status.State === 'ready'),
      'all nodes are back',
      60_000,
    );
    await until(() => Date.now() - restartedAt > 150_000, 'every grace period has passed', 160_000);
    await succeed('preflight');
    const kinds = [
      'GOSSIP_BROKEN',
      'DATA_PATH_BLOCKED',
      'PATH_MTU_LOW',
      'SUBNET_FULL',
      'MANAGER_ADDRESS_CHANGED',
      'CRASH_LOOP',
    ];
    expect((await problems.history()).filter(({ kind }) => kinds.includes(kind))).toEqual([]);
    await cleanUp();
  }, 900_000);

  it('a full subnet is named, in advance too, and its step moves the service and keeps its other network', async () => {
    await succeed('network create --subnet 10.77.0.0/28 tiny');
    const api = await createService(m1, {
      name: 'api',
      template: attach('back', 'tiny'),
      updateConfig: quickUpdates,
    });
    await until(async () => (await countTasks(api, 'running')) === 1, 'api runs');
    // The gateway leaves 13 addresses: one for the service and one for each node.
    const fitting = 12 - system.members.length;
    expect(await succeed('service scale --dry-run api=3')).not.toContain('tiny');
    expect(await succeed(`service scale --dry-run api=${fitting}`)).toContain('Updates need spare addresses');
    expect(await succeed(`service scale --dry-run api=${fitting + 1}`)).toContain(
      'the network tiny would need about 14 IP addresses, and 10.77.0.0/28 has room for 13',
    );
    await succeed(`service scale api=${fitting}`);
    const failed = await skep(`service scale --deadline 15s api=${fitting + 1}`);
    expect(failed.code).toBe(1);
    expect(failed.err).toMatch(/the network tiny has no free IP address.*^Code: .*NOT_CONVERGED/ms);
    const problem = await until(
      async () =>
        (await problems.list()).find(({ kind, severity }) => kind === 'SUBNET_FULL' && severity === 'ERROR'),
      'the subnet is full',
      60_000,
    );
    expect(await countTasks(api, 'running')).toBe(fitting);
    expect(problem.what).toBe('the network tiny has no free IP address');
    expect(problem.cause).toContain('Tasks of api cannot start');
    expect(await problems.listSymptoms('SUBNET_FULL')).toEqual(['api']);
    expect(await succeed('service ps api')).toContain('the network tiny has no free IP address');

    const result = await problems.runStep(problem.nextStep);
    expect(result.code, result.out + result.err).toBe(0);
    await problems.waitForNone();
    expect(await countTasks(api, 'running')).toBe(fitting + 1);
    const { Spec } = await callDocker<any>(m1, 'GET', '/services/api');
    const names = Spec.TaskTemplate.Networks.map(
      async ({ Target }: any) => (await callDocker<any>(m1, 'GET', `/networks/${Target}`)).Name,
    );
    expect((await Promise.all(names)).sort()).toEqual(['back', 'tiny-2']);
    await cleanUp();
  }, 400_000);

  it('a full ingress network gets its own advice', async () => {
    const runUntilAccepted = (command: string) =>
      until(() => runDockerScript(m1, `echo y | ${command}`).then(() => true), command, 60_000);
    // Each engine removes its part of the network later. While it has that, it cannot set up the new network.
    const replaceIngress = async (remove: string, create: string): Promise<void> => {
      await runUntilAccepted(remove);
      for (const { host } of system.members)
        await until(
          async () => !(await runDockerScript(host, 'docker network ls')).includes('ingress'),
          `${host.hostname} has removed the ingress network`,
        );
      await runUntilAccepted(create);
    };
    await replaceIngress(
      'docker network rm ingress',
      'docker network create --driver overlay --ingress --subnet 10.78.0.0/29 ingress',
    );
    const publish = (port: number) => ({ Ports: [{ TargetPort: 80, PublishedPort: port }] });
    const ids: string[] = [];
    for (const port of [8_001, 8_002, 8_003])
      ids.push(await createService(m1, { name: `site${port}`, endpoint: publish(port) }));
    const problem = await until(
      async () =>
        (await problems.list()).find(({ kind, severity }) => kind === 'SUBNET_FULL' && severity === 'ERROR'),
      'the subnet is full',
      60_000,
    );
    expect(problem.what).toBe('the network ingress has no free IP address');
    expect(problem.nextStep.text).toContain('remove the published ports of site8001, site8002, site8003');
    expect(problem.nextStep.command).toMatch(/ create .* ingress-2$/);
    expect(JSON.stringify(await problems.list())).not.toMatch(/published port"|--network/);

    for (const port of [8_001, 8_002, 8_003])
      await runDockerScript(m1, `docker service update -d --publish-rm 80 site${port}`);
    // The old task counts as running too, and an engine cannot remove a network that a container still uses.
    const runsWithoutPort = async (id: string): Promise<boolean> => {
      const tasks = await callDocker<any[]>(m1, 'GET', '/tasks');
      const running = tasks.filter(({ ServiceID, Status }) => ServiceID === id && Status.State === 'running');
      return running.length === 1 && !running[0].NetworksAttachments?.length;
    };
    for (const id of ids) await until(() => runsWithoutPort(id), 'it runs without its port', 60_000);
    const [remove = '', create = ''] = problem.nextStep.command?.split(' && ') ?? [];
    await replaceIngress(remove, create);
    for (const port of [8_001, 8_002, 8_003])
      await succeed(`service update --publish-add ${port}:80 site${port}`);
    await problems.waitForNone();
    await cleanUp();
  }, 400_000);

  it('each restart loop is one steady problem with its cause', async () => {
    const restart = { RestartPolicy: { Condition: 'any', Delay: 5e9 } };
    const Healthcheck = { Test: ['CMD-SHELL', '[ ! -e /sick ]'], Interval: 2e9, Retries: 1 };
    const start = (await problems.history()).length;
    await createService(m1, { name: 'zero', command: ['sh', '-c', 'sleep 4; exit 0'], template: restart });
    await createService(m1, { name: 'done', command: ['echo', 'done'], template: restart });
    const sick = await createService(m1, {
      name: 'sick',
      command: ['sh', '-c', 'trap "exit 0" TERM; (sleep 45; : > /sick; sleep 9999) & wait'],
      container: { Healthcheck },
      template: restart,
    });
    const killed = async (count: number) =>
      (await countTasks(sick, 'complete', 'failed')) >= count && (await countTasks(sick, 'running')) === 1;
    await until(() => killed(2), 'the health check has killed two tasks', 200_000);
    const steadyFrom = (await problems.history()).length;
    await until(() => killed(3), 'and a third', 100_000);

    const listed = await problems.list();
    const find = (name: string) => listed.find(({ subject }) => subject.name === name) ?? expect.fail(name);
    expect(listed.map(({ kind }) => kind)).toEqual(Array(3).fill('CRASH_LOOP'));
    expect(find('sick')).toMatchObject({
      what: 'sick keeps restarting',
      cause: expect.stringContaining('its health check failed'),
    });
    const history = await problems.history();
    expect(history.slice(steadyFrom).filter(({ change }) => change !== 'UPDATED')).toEqual([]);
    for (const name of ['zero', 'done'])
      expect(history.slice(start).filter(({ id }) => id === find(name).id)).toMatchObject([
        {
          change: 'ADDED',
          what: `${name} keeps restarting`,
          cause: expect.stringContaining('its program ends with exit code 0 and is started again'),
        },
      ]);
    expect((await problems.runStep(find('done').nextStep)).out).toContain('done');

    for (const name of ['zero', 'done']) {
      expect(find(name).cause).toContain('set its restart condition to on-failure');
      await succeed(`service update --detach --restart-condition on-failure ${name}`);
    }
    await succeed('service update --no-healthcheck sick');
    await problems.waitForNone();
    await cleanUp();
  }, 600_000);

  it('the only manager with a new address is one problem, and its old address heals the swarm', async () => {
    const start = (await problems.history()).length;
    await runOnHost(m1, `ip address del ${m1.address}/24 dev eth0; ip address add 10.88.0.101/24 dev eth0`);
    await until(
      async () =>
        (await listNodes(m1)).filter(({ Status }) => Status.State === 'down').length ===
        system.members.length - 1,
      'the workers are down',
      90_000,
    );
    const problem = await problems.waitFor('MANAGER_ADDRESS_CHANGED');
    const downAt = Date.now();
    await until(() => Date.now() - downAt > 15_000, 'the workers would be listed');
    expect(await problems.list()).toEqual([problem]);
    expect(problem.subject.name).toBe(m1.hostname);
    expect(problem.cause).toContain(`expect it at ${m1.address}, but its address is now 10.88.0.101`);
    const { out } = await skep('preflight');
    expect(out).toContain('give the host its old address back');
    expect(out).not.toContain('decommission');
    const advice = await problems.runStep(problem.alternativeStep ?? expect.fail());

    await runOnHost(m1, problem.nextStep.command ?? expect.fail());
    await until(
      async () => (await listNodes(m1)).every(({ Status }) => Status.State === 'ready'),
      'the workers are back',
      90_000,
    );
    await problems.waitForNone();
    const added = (await problems.history()).slice(start).filter(({ change }) => change === 'ADDED');
    expect(added.map(({ kind }) => kind)).toEqual(['MANAGER_ADDRESS_CHANGED']);
    expect(advice.out).toContain('new swarm');
  }, 400_000);
});
