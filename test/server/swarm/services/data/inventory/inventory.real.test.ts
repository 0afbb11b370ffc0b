// The inventory of data and its warnings, with tasks that write to real volumes.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { LabHost } from '../../../../../../lab/host.ts';
import { at } from '../../../../../support/at.ts';
import { callDocker } from '../../../../../support/docker.ts';
import { engines, enginesLabel } from '../../../../../support/engines.ts';
import { createService, writingCommand } from '../../../../../support/services.ts';
import { type CliRunner, createAdminCli } from '../../../../../support/skep.ts';
import { type System, startSystem } from '../../../../../support/system.ts';
import { until } from '../../../../../support/until.ts';

describe.skipIf(engines.kind !== 'real')(`the inventory of data (${enginesLabel})`, () => {
  let system: System;
  let skep: CliRunner;
  let manager: LabHost;
  let worker: LabHost;

  const run = async (line: string): Promise<string> => {
    const { code, out, err } = await skep(line);
    expect(code, `${line}\n${out}${err}`).toBe(0);
    return out + err;
  };
  const waitForOutput = (line: string, text: string) =>
    until(async () => (await skep(line)).out.includes(text), `${line} prints ${text}`, 3_000);
  const toService = (script: string, host: LabHost | null, fields: object, deploy: object = {}) => ({
    image: 'bb:1',
    command: ['sh', '-c', `${script}; trap "exit 0" TERM; sleep 86400 & wait`],
    ...fields,
    deploy: {
      endpoint_mode: 'dnsrr',
      update_config: { monitor: '1s' },
      placement: { constraints: host ? [`node.hostname==${host.hostname}`] : [] },
      ...deploy,
    },
  });
  const deploy = (stack: string, services: object, flags = ''): Promise<string> => {
    const file = join(system.dir, `${stack}.yml`);
    writeFileSync(file, JSON.stringify({ services, volumes: { rows: {}, unused: {} } }));
    return run(`stack deploy -c ${file} --resolve-image never ${flags} ${stack}`);
  };
  const deployShop = (host: LabHost | null, flags = ''): Promise<string> =>
    deploy(
      'shop',
      { db: toService('echo row >> /rows/all', host, { volumes: ['rows:/rows', 'unused:/unused'] }) },
      flags,
    );
  const hasContainer = async (service: string, all = false): Promise<boolean> =>
    JSON.stringify(await callDocker(worker, 'GET', `/containers/json?all=${all}`)).includes(`/${service}.`);
  const shopData = (): string => `volume shop_rows on ${worker.hostname}`;

  beforeAll(async () => {
    system = await startSystem({ engines, hosts: 2 });
    await Promise.all(system.members.map(({ host }) => host.importImage?.()));
    skep = createAdminCli(system);
    await system.formSwarm();
    [manager, worker] = [at(system.members, 0).host, at(system.members, 1).host];
    await callDocker(worker, 'POST', '/containers/create?name=base', { Image: 'bb:1', Cmd: ['true'] });
    await callDocker(worker, 'POST', '/commit?container=base&repo=pg&tag=1', { Volumes: { '/pg/data': {} } });
    const startFirst = { update_config: { order: 'start-first', monitor: '1s' } };
    await Promise.all([
      deployShop(worker),
      deploy('app', {
        pg: toService('echo row > /pg/data/all', worker, { image: 'pg:1' }),
        idle: toService('true', worker, { image: 'pg:1' }),
        writer: toService('true', manager, { volumes: ['rows:/rows'] }, startFirst),
        reader: toService('true', manager, { volumes: ['rows:/rows:ro'] }, startFirst),
      }),
    ]);
  }, 240_000);
  afterAll(() => system?.stop());

  it('warns before data in the volume of an image is dropped, unless the volume is empty', async () => {
    const warning = `app_pg loses the data in its anonymous volume at /pg/data on ${worker.hostname}`;
    expect(await run('service update --force app_pg --dry-run')).toContain(warning);
    expect(await run('service update --label-add a=b app_pg --dry-run')).not.toContain('anonymous');
    expect(await run('service update --force app_idle --dry-run')).not.toContain('anonymous');
    const drain = await run(`drain ${worker.hostname} --dry-run`);
    expect(drain).toContain(warning);
    expect(drain).not.toContain('app_idle loses');
    for (const line of ['service scale app_pg=0', 'service rm app_pg', 'stack rm app'])
      expect.soft(await run(`${line} --dry-run`), line).toContain(warning);
    await waitForOutput('problems', 'app_pg has data in an anonymous volume');
    expect(
      await run('service update --force --label-add skep.disposable-volumes=/pg/data app_pg --dry-run'),
    ).not.toContain('anonymous');
  });

  it('warns before two tasks write to the volume of a single replica', async () => {
    const preview = (flags: string) => run(`service update --force --dry-run ${flags}`);
    expect(await preview('app_writer')).toContain(
      'app_writer uses start-first, so two tasks may write to the volume app_rows',
    );
    expect(await preview('--update-order stop-first app_writer')).not.toContain('may write');
    expect(await preview('app_reader')).not.toContain('may write');
  });

  it.skipIf(engines.version === '20.10')(
    'names the user of a cluster volume, and does not prune it',
    async () => {
      const AccessMode = { Scope: 'single', Sharing: 'none', MountVolume: {} };
      await callDocker(manager, 'POST', '/volumes/create', {
        Name: 'csidata',
        Driver: 'csi',
        ClusterVolumeSpec: { AccessMode },
      });
      const Mounts = [{ Type: 'cluster', Source: 'csidata', Target: '/data' }];
      await createService(manager, { name: 'archive', replicas: 0, container: { Mounts } });
      const { err } = await skep(`host prune ${manager.hostname} --volumes csidata --dry-run`);
      expect(err).toContain('only volumes of the driver local');
      await waitForOutput('volume ls --no-size -f service=archive', 'csi (shared)');
    },
  );

  it('names the data of a service with 0 replicas, but not its empty volume', async () => {
    await run(`service update --replicas 0 --constraint-rm node.hostname==${worker.hostname} shop_db`);
    await until(async () => !(await hasContainer('shop_db', true)), 'its container is removed');
    for (const line of [
      `decommission ${worker.hostname} --dry-run`,
      `cluster what-if --lose ${worker.hostname}`,
      'service scale shop_db=1 --dry-run',
      'service update --replicas 1 shop_db --dry-run',
    ]) {
      const output = await run(line);
      expect.soft(output, line).toContain(shopData());
      expect.soft(output, line).not.toContain('shop_unused');
    }
  });

  it('warns after the removal of the stack and a restart of the server', async () => {
    await run('stack rm shop');
    await system.server.stop();
    await system.server.start();
    await waitForOutput('volume ls --no-size', 'shop_db (removed)');
    await waitForOutput('volume ls --no-size', 'app_writer');
    expect(await deployShop(null, '--dry-run')).toContain(
      `shop_db may start on another node without its data: ${shopData()}\n`,
    );
    expect(await deployShop(worker, '--dry-run')).not.toContain('without its data');
    expect(await run(`host prune ${worker.hostname} --volumes shop_rows --dry-run`)).toContain(
      'has the data of the removed service shop_db',
    );
    expect(await run('service create --dry-run --name copy --mount src=shop_rows,dst=/rows bb:1')).toContain(
      `without its data: ${shopData()}`,
    );
  });

  it('follows the host into a new swarm, and reports a start away from the data', async () => {
    for (const host of [worker, manager]) await callDocker(host, 'POST', '/swarm/leave?force=true');
    await until(
      () => run(`swarm init --host ${worker.hostname} --name second --dry-run`),
      'the worker has left',
    );
    await until(
      () => run(`swarm init --host ${manager.hostname} --name second --advertise-addr ${manager.address}`),
      'the manager starts a swarm',
    );
    skep.env.SKEP_CLUSTER = 'second';
    await run(`swarm join --host ${worker.hostname}`);
    expect(await deployShop(manager)).toContain(
      `shop_db starts on another node without its data: ${shopData()}\n`,
    );
    await waitForOutput('problems', 'shop_db runs without its data');
    await run('service accept-move shop_db');
    expect(await run(`decommission ${worker.hostname} --dry-run`)).toContain(`${shopData()} (shop_db`);
  });

  it('returns a replica to the volume of its slot with the printed commands', async () => {
    const Mounts = [{ Type: 'volume', Source: 'slot{{.Task.Slot}}', Target: '/data' }];
    await createService(manager, {
      name: 'pair',
      replicas: 2,
      command: writingCommand,
      container: { Mounts },
    });
    await waitForOutput('service ls', '2/2');
    const findProblem = async () =>
      (await system.graphql('{ problems { what nextStep { command } } }')).problems.find(
        ({ what }: { what: string }) => what === 'pair runs without its data',
      );
    const waitForArguments = (program: string): Promise<string> =>
      until(
        async () => (await findProblem())?.nextStep.command?.split(`${program} `)[1],
        `a ${program} command is suggested`,
        90_000,
      );
    await run(`drain ${worker.hostname}`);
    await run(await waitForArguments('skep'));
    await callDocker(manager, 'POST', `/containers/${await waitForArguments('docker stop')}/stop`);
    await until(() => hasContainer('pair'), 'the replica is back');
    await until(async () => !(await findProblem()), 'the problem ends');
  });
});
