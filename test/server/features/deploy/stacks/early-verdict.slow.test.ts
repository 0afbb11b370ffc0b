// With automatic rollback, a release that has clearly failed does not wait for its deadline, and pruning comes last.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import {
  crashingService,
  type StackSystem,
  service,
  startStackSystem,
} from '../../../../support/stack-system.ts';

/** No test could wait for this deadline. */
const options = { rollbackOnFailure: true, prune: true, deadlineSeconds: 86_400 };
const failed = (pattern: RegExp) => ({
  state: 'FAILED',
  failure: { message: expect.stringMatching(pattern) },
});
const hostPort = (published: number) => ({ ports: [{ target: 80, published, mode: 'host' }] });

describe.concurrent('a deployment with automatic rollback', () => {
  let lab: StackSystem;
  beforeAll(async () => {
    lab = await startStackSystem({ engines: { kind: 'simulated', version: '28.5', speed: 10 } });
  });
  afterAll(() => lab?.system.stop());

  const listTaskIds = async (name: string): Promise<string[]> =>
    (await lab.listTasks(name)).map(({ ID }) => ID);

  it('never stops the old service if its renamed successor keeps crashing', async () => {
    await lab.deploy('rename', { web: service('1') });
    const before = await listTaskIds('rename_web');
    const operation = await lab.tryDeploy('rename', { api: crashingService('2') }, options);
    expect(operation).toMatchObject(failed(/rename_api.*keep failing.*exit \(1\)/));
    expect(operation.targets.at(-1)).toMatchObject({ name: 'rename_web', state: 'SKIPPED' });
    expect(await lab.listServices('rename')).toEqual(['rename_web']);
    expect(await listTaskIds('rename_web')).toEqual(before);
    await lab.deploy('rename', { api: service('3') }, options);
    expect(await lab.listServices('rename')).toEqual(['rename_api']);
  });

  it('removes first a service that holds a needed port, and restores it', async () => {
    await lab.deploy('port', { web: service('1', hostPort(8001)) });
    const broken = { api: { ...crashingService('2'), ...hostPort(8001) } };
    expect(await lab.tryDeploy('port', broken, options)).toMatchObject({
      ...failed(/port_api.*keep failing/),
      warnings: [],
    });
    expect(await lab.listServices('port')).toEqual(['port_web']);
    expect(await lab.listReleases('port_web')).toEqual(['1']);
  });

  it('plans which pruned services go first', async () => {
    const top = { volumes: { data: {} } };
    const reserve = (memory: string) => ({ deploy: { resources: { reservations: { memory } } } });
    const [{ Description }] = await lab.engine.get('/nodes');
    const most = reserve(String(Math.floor(Description.Resources.MemoryBytes * 0.6)));
    const held = { data: { volumes: ['data:/data'] }, port: { ports: ['8002:80'] }, room: most, name: {} };
    const services = Object.entries({ ...held, free: {} }).map(([name, fields]) => [
      name,
      service('1', fields),
    ]);
    await lab.deploy('order', Object.fromEntries(services), { top });
    const listReasons = async (successor: object) => {
      const { steps } = await lab.plan('order', { Name: service('2', successor) }, { top, prune: true });
      return steps.flatMap(({ name, reason }: any) => (reason ? [`${name} ${reason}`] : [])).sort();
    };
    expect(await listReasons({ ...held.data, ...held.port, ...most })).toEqual([
      'order_data HOLDS_DATA',
      'order_name HOLDS_NAME',
      'order_port HOLDS_PORT',
      'order_room HOLDS_RESOURCES',
    ]);
    expect(await listReasons({ volumes: ['data:/data:ro'], ...reserve('8M') })).toEqual([
      'order_name HOLDS_NAME',
    ]);
  });

  it('rolls back a task that stays pending in place of a running one, without awaiting a slow service', async () => {
    await lab.deploy('pending', { web: service('1'), slow: service('1') });
    const web = service('2', { deploy: { placement: { constraints: ['node.labels.tier==gold'] } } });
    const slow = service('2', { deploy: { update_config: { monitor: '10h' } } });
    const operation = await lab.tryDeploy('pending', { web, slow }, options);
    expect(operation).toMatchObject(failed(/pending_web.*stays pending/));
    expect([await lab.listReleases('pending_web'), await lab.listReleases('pending_slow')]).toEqual([
      ['1'],
      ['1'],
    ]);
  });

  it('rolls back rejected tasks that Swarm would retry forever', async () => {
    const deploy = { update_config: { monitor: '1s', failure_action: 'continue' } };
    await lab.deploy('mount', { web: service('1', { deploy }) });
    const error = 'invalid mount config for type "bind": bind source path does not exist: /srv/missing';
    lab.system.machines.world?.rejectNextTasks('mount_web', [error, error]);
    const operation = await lab.tryDeploy('mount', { web: service('2', { deploy }) }, options);
    expect(operation).toMatchObject(failed(/mount_web.*keep failing.*\/srv\/missing/));
    expect(await lab.listReleases('mount_web')).toEqual(['1']);
  });

  it('lets a new service fail while a new database starts', async () => {
    lab.system.machines.world?.rejectNextTasks('first_app', Array(4).fill('no database'));
    await lab.deploy('first', { app: service('1'), db: service('1') }, options);
    expect((await lab.listTasks('first_app')).filter(({ Status }) => Status.Err).length).toBeGreaterThan(2);
  });
});
