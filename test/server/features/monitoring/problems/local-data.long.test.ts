// A database on a local volume: the warnings before it moves, the problem afterwards, and both ways to end it.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { LabHost } from '../../../../../lab/host.ts';
import { at } from '../../../../support/at.ts';
import { callDocker } from '../../../../support/docker.ts';
import { createEngineApi } from '../../../../support/engine-api.ts';
import { engines, enginesLabel } from '../../../../support/engines.ts';
import { createPerform, type Perform } from '../../../../support/perform.ts';
import { createService, listTasks, removeServices, writingCommand } from '../../../../support/services.ts';
import { type CliRunner, createAdminCli } from '../../../../support/skep.ts';
import { type Member, type System, startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';

describe(`a service with local data (${enginesLabel})`, () => {
  let system: System;
  let perform: Perform;
  let skep: CliRunner;
  let cluster: string;
  let manager: LabHost;
  /** The workers on which the service starts, and to which it moves. */
  let [home, other] = [] as unknown as [Member, Member];

  const findRunningHost = async (): Promise<string | undefined> => {
    const task = (await listTasks(manager)).find(
      ({ Status, DesiredState }) => Status.State === 'running' && DesiredState === 'running',
    );
    return Object.entries(await createEngineApi(manager).nodes()).find(
      ([, { ID }]: any) => ID === task?.NodeID,
    )?.[0];
  };
  const runsOn = ({ host }: Member) =>
    until(async () => (await findRunningHost()) === host.hostname, `db runs on ${host.hostname}`, 120_000);
  const findProblem = async () => {
    const { problems } = await system.graphql(
      '{ problems { kind severity cause nextStep { text command } } }',
    );
    return problems.find(({ kind }: any) => kind === 'DATA_LEFT_BEHIND') ?? null;
  };
  const problemEnds = () => until(async () => (await findProblem()) === null, 'the problem ends', 60_000);
  /** Runs the command that `skep problems` prints below this text, and returns its warnings. */
  const paste = async (text: string): Promise<string> => {
    const lines = (await skep('problems')).out.split('\n').map((line) => line.trim());
    expect(lines).toContain(text);
    let warnings = '';
    for (const command of at(lines, lines.indexOf(text) + 1).split(' && ')) {
      const result = await skep(command.replace(/^skep /, ''));
      expect(result, command).toMatchObject({ code: 0 });
      warnings += result.err;
    }
    expect(warnings).not.toContain('without its data');
    return warnings;
  };
  const setAvailability = ({ host }: Member, availability: string) =>
    perform('setNodeAvailability', { cluster, nodes: [host.hostname], availability });
  const untie = async (): Promise<void> => {
    expect((await perform('unpinService', { cluster, service: 'db', waitSeconds: 60 })).failure).toBeNull();
  };

  beforeAll(async () => {
    system = await startSystem({ engines, hosts: 3 });
    await Promise.all(system.members.map(({ host }) => host.importImage?.()));
    perform = createPerform(system.server.url, system.server.adminKey);
    skep = createAdminCli(system);
    cluster = await system.formSwarm();
    manager = at(system.members, 0).host;
    await createService(manager, {
      name: 'db',
      command: writingCommand,
      container: { Mounts: [{ Type: 'volume', Source: 'dbdata', Target: '/data' }] },
      template: { Placement: { Constraints: ['node.role==worker'] } },
    });
    const hostname = await until(findRunningHost, 'db runs', 60_000);
    const workers = system.members.slice(1);
    [home, other] = (at(workers, 0).host.hostname === hostname ? workers : workers.toReversed()) as [
      Member,
      Member,
    ];
  }, 240_000);
  afterAll(() => system?.stop());

  it('is named by the dry runs of a drain, a fleet document and a forced update, and by what-if', async () => {
    const { hostname } = home.host;
    const data = `without its data: volume dbdata on ${hostname}`;
    const drain = await skep(`drain ${hostname} --dry-run`);
    expect(drain.out).toMatch(/^db +leaves local data +see the warning$/m);
    expect((drain.out + drain.err).split(data)).toHaveLength(2);
    expect(drain.err).toContain(`db starts on another node ${data}`);
    expect(drain.err).toContain('--graceful');
    const document = `{skepFleet: 1, cluster: ${cluster}, nodes: [{host: ${manager.hostname}, role: manager}, {host: ${hostname}, role: worker, availability: drain}]}`;
    const getCodes = async (mutation: string, input: object): Promise<string[]> =>
      (await perform(mutation, { ...input, dryRun: true })).warnings.map(({ code }: any) => code);
    expect(await getCodes('applyFleet', { document })).toContain('LOCAL_DATA');
    const db = { cluster, service: 'db' };
    expect(await getCodes('updateService', { ...db, forceUpdate: true })).toContain('LOCAL_DATA');
    expect(await getCodes('updateService', { ...db, constraints: [`node.hostname!=${hostname}`] })).toContain(
      'LOCAL_DATA',
    );
    expect(await getCodes('updateService', { ...db, constraints: [] })).not.toContain('LOCAL_DATA');
    const tied = { ...db, forceUpdate: true, constraints: [`node.hostname==${hostname}`] };
    expect(await getCodes('updateService', tied)).not.toContain('LOCAL_DATA');
    await until(
      async () => (await skep(`cluster what-if --lose ${hostname}`)).out.includes(data),
      'what-if names it',
    );
  });

  it('warns of two writers when it gets more replicas than nodes', async () => {
    const { code, err } = await skep('service scale db=3 --dry-run');
    expect(err).toContain('db gets 3 replicas, so two tasks may write to the volume dbdata');
    expect(code).toBe(0);
    expect((await skep('service scale db=2 --dry-run')).err).not.toContain('two tasks');
  });

  it('is named before its host leaves the swarm', async () => {
    const { hostname } = home.host;
    expect((await skep(`swarm leave --host ${hostname} --dry-run`)).err).toContain(
      `${hostname} keeps its data: volume dbdata`,
    );
  });

  it('is named by the dry run of a maintenance, which lists the nodes in its order', async () => {
    const roll = 'maintenance roll --all --override manager-outage --reason patch --dry-run';
    const listNodes = ({ out }: { out: string }) => out.match(/(?<=^Node: )\S+/gm) ?? [];
    const plain = await skep(roll);
    expect(plain.err).toContain('which keeps services with their data (--graceful)');
    expect(listNodes(plain).at(-1)).toBe(manager.hostname);
    expect(listNodes(await skep(`${roll} --managers-first`)).at(0)).toBe(manager.hostname);
  });

  it('is named before an update removes or renames its volume, but not if it keeps it', async () => {
    const warning = 'no longer mounts the volume dbdata';
    const preview = async (flags: string): Promise<string> => {
      const { code, err } = await skep(`service update ${flags} db --dry-run`);
      expect(code, err).toBe(0);
      return err;
    };
    expect(await preview('--mount-rm /data')).toContain(warning);
    expect(await preview('--mount-add src=renamed,dst=/data')).toContain(warning);
    expect(await preview('--mount-add src=logs,dst=/logs')).not.toContain(warning);
    expect(await preview('--mount-rm /data --label-add skep.disposable-volumes=dbdata')).not.toContain(
      warning,
    );
  });

  it('is a problem after a drain, and moves back with the printed command', async () => {
    await setAvailability(home, 'DRAIN');
    expect(await until(findProblem, 'the problem is listed', 60_000)).toMatchObject({
      severity: 'ERROR',
      cause: expect.stringContaining(
        `moved to ${other.host.hostname}, away from the volume dbdata on ${home.host.hostname}`,
      ),
    });
    expect(await paste('Move it back:')).toContain(
      `db returns to the volume dbdata on ${home.host.hostname}; what it wrote since it moved stays in the volume dbdata on ${other.host.hostname}`,
    );
    await runsOn(home);
    await problemEnds();
  });

  it('is a problem after a move while the server was down, when Docker has dropped the old task', async () => {
    await untie();
    await perform('updateCluster', { cluster, taskHistoryLimit: 1 });
    await system.server.stop();
    const api = createEngineApi(manager);
    const { ID, Version, Spec } = await api.get('/services/db');
    Spec.TaskTemplate.Placement.Constraints.push(`node.hostname != ${home.host.hostname}`);
    await api.post(`/services/${ID}/update?version=${Version.Index}`, Spec);
    await runsOn(other);
    for (const { ID: id, DesiredState } of await listTasks(manager))
      if (DesiredState !== 'running') system.machines.world?.forgetTask(id);
    // Docker drops a slot's old tasks when it gets a new one.
    if (engines.kind === 'real') {
      const current = await api.get('/services/db');
      current.Spec.TaskTemplate.ForceUpdate += 1;
      await api.post(`/services/${ID}/update?version=${current.Version.Index}`, current.Spec);
    }
    const homeId = (await api.nodes())[home.host.hostname].ID;
    await until(
      async () => (await listTasks(manager)).every(({ NodeID }) => NodeID !== homeId),
      'Docker forgets',
      60_000,
    );
    await system.server.start();
    await until(findProblem, 'the problem is listed', 60_000);
  });

  it('makes prune warn about the volume that it left', async () => {
    const { world } = system.machines;
    world
      ?.engines()
      .find(({ hostname }) => hostname === home.host.hostname)
      ?.disk.volumes.set('dbdata', { bytes: 8 });
    if (!world) await callDocker(home.host, 'POST', '/containers/prune');
    const { err } = await until(
      async () => {
        const result = await skep(`host prune ${home.host.hostname} --volumes dbdata --dry-run`);
        return result.code === 0 ? result : null;
      },
      'the volume is unused',
      60_000,
    );
    expect(err).toContain(`dbdata on ${home.host.hostname} has the data that db left behind`);
  });

  it('moves back although a constraint keeps it away', async () => {
    await paste('Move it back:');
    await runsOn(home);
    await problemEnds();
  });

  it('is named by what-if and before a removal while it waits for a node that is down', async () => {
    const { hostname } = home.host;
    await home.host.powerOff();
    await until(
      async () =>
        (await skep(`cluster what-if --lose ${hostname}`)).out.includes(
          `Stays down: it is pinned to ${hostname}`,
        ),
      'what-if names it',
      120_000,
    );
    expect((await skep(`cluster what-if --lose ${other.host.hostname}`)).out).toContain(
      'Unaffected services: 1',
    );
    for (const command of ['node rm', 'decommission']) {
      const { code, err } = await skep(`${command} ${hostname} --dry-run`);
      expect(err).toContain(`${hostname} keeps its data: volume dbdata`);
      expect(err).toContain(`(PINNED_SERVICE)\n  db is pinned to ${hostname}, and would wait for it`);
      expect(code).toBe(0);
    }
    await home.host.start();
    await runsOn(home);
  });

  it('is a problem after its node fails, until the move is accepted', async () => {
    await untie();
    // The running task still has the old constraint in its own spec.
    expect((await skep('service scale db=2 --dry-run')).err).toContain('2 of 3 nodes can run it');
    expect((await perform('acceptDataMove', { cluster, service: 'db' })).failure).toMatchObject({
      code: 'NOT_FOUND',
    });
    await home.host.powerOff();
    const { nextStep } = await until(findProblem, 'the problem is listed', 120_000);
    expect(nextStep.text).toMatch(
      new RegExp(`^When ${home.host.hostname} is up again, move it back .* stops until then`),
    );
    await paste(`Or give up the data on ${home.host.hostname}:`);
    await problemEnds();
    await system.server.stop();
    await system.server.start();
    const { warnings } = await until(
      () =>
        perform('drainNodes', { cluster, nodes: [other.host.hostname], dryRun: true }).then(
          (dry) => dry.impact?.tasksMoving && dry,
        ),
      'the cluster is read again',
      60_000,
    );
    expect(warnings.map(({ code }: any) => code)).toContain('UNPLACEABLE');
    // The new place is now the one that counts.
    await perform('updateService', { cluster, service: 'db', constraints: ['node.role==manager'] });
    expect((await until(findProblem, 'the problem is listed', 60_000)).cause).toContain(
      `away from the volume dbdata on ${other.host.hostname}.`,
    );
    await perform('updateService', {
      cluster,
      service: 'db',
      labels: [{ key: 'skep.disposable-volumes', value: 'true' }],
    });
    await problemEnds();
  });

  it('moves several replicas back to their nodes with the printed command', async () => {
    await home.host.start();
    await removeServices(manager);
    const api = createEngineApi(manager);
    await until(
      async () =>
        (await api.nodes())[home.host.hostname].Status.State === 'ready' &&
        (await listTasks(manager)).length === 0,
      'both workers are up and empty',
      120_000,
    );
    await createService(manager, {
      name: 'pair',
      command: writingCommand,
      replicas: 2,
      container: { Mounts: [{ Type: 'volume', Source: 'pair', Target: '/data' }] },
      template: { Placement: { Constraints: ['node.role==worker'] } },
    });
    const isSpread = async (): Promise<boolean> => {
      const running = (await listTasks(manager)).filter(({ Status }) => Status.State === 'running');
      return new Set(running.map(({ NodeID }) => NodeID)).size === 2;
    };
    await until(isSpread, 'each worker has a replica', 60_000);
    await setAvailability(other, 'DRAIN');
    await until(findProblem, 'the problem is listed', 120_000);
    await paste('Move it back:');
    await until(isSpread, 'each worker has a replica again', 60_000);
    await problemEnds();
  });

  it('is named against a promotion together with a service that needs one of the workers', async () => {
    await createService(manager, {
      name: 'web',
      replicas: 2,
      template: { Placement: { Constraints: ['node.role==worker'] } },
    });
    await until(async () => /web .* 2\/2/.test((await skep('service ls')).out), 'web runs', 60_000);
    await until(
      async () => (await skep('problems')).out.includes('would stop or move pair, web'),
      'both services are named',
    );
  });

  // The real engines have no CSI plugin.
  it.skipIf(engines.kind === 'real')('is drained the plain way if it has a cluster volume', async () => {
    await removeServices(manager);
    await until(async () => (await listTasks(manager)).length === 0, 'no task is left');
    await createService(manager, {
      name: 'db',
      container: { Mounts: [{ Type: 'cluster', Source: 'csi', Target: '/data' }] },
      template: { Placement: { Constraints: ['node.role==worker'] } },
      updateConfig: { Order: 'start-first' },
    });
    const { err } = await skep(`drain ${await until(findRunningHost, 'db runs')} --graceful --dry-run`);
    expect(err).toMatch(/stop before they are replaced.*\n {2}db .*: its cluster volume/);
  });

  // A real host cannot mount NFS here, and its agent would be cut off too.
  it.skipIf(engines.kind === 'real')(
    'names the task on a cut-off node that still writes to shared storage',
    async () => {
      await removeServices(manager);
      await until(async () => (await listTasks(manager)).length === 0, 'no task is left');
      const VolumeOptions = { DriverConfig: { Options: { type: 'nfs' } } };
      await createService(manager, {
        name: 'db',
        container: { Mounts: [{ Type: 'volume', Source: 'nfs', Target: '/data', VolumeOptions }] },
        template: { Placement: { Constraints: ['node.role==worker'] } },
      });
      const { host } = (await until(findRunningHost, 'db runs')) === home.host.hostname ? home : other;
      const { Id } = at(await callDocker<{ Id: string }[]>(host, 'GET', '/containers/json'), 0);
      await system.whileHolding('taskShutdown', async () => {
        await host.cut();
        const { nextStep } = await until(async () => {
          const { problems } = await system.graphql('{ problems { cause nextStep { command } } }');
          return (
            problems.find(({ cause }: any) => cause.includes('same storage: db (volume nfs)')) ??
            expect.fail(JSON.stringify(problems))
          );
        }, 'the writer is named');
        expect(nextStep.command).toBe(`docker kill ${Id.slice(0, 12)}`);
      });
    },
  );
});
