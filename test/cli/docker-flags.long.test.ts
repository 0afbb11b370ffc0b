// Runs every swarm command and flag of docker with `skep`: the engine stores the same, and the output is the
// same.
import { writeSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { diffValues } from '../../server/platform/changes.ts';
import { at } from '../support/at.ts';
import { createEngineApi } from '../support/engine-api.ts';
import { startSystem } from '../support/system.ts';
import { until } from '../support/until.ts';
import { exceptions, nonSwarmCommands, testedElsewhere } from './docker/exceptions.ts';
import { normalizeOutput } from './docker/normalize-output.ts';
import { normalizeSpec } from './docker/normalize-spec.ts';
import { otherCases } from './docker/other-cases.ts';
import { expected, isRecording, readHelp, writeRecording } from './docker/recorded.ts';
import { runSkep } from './docker/run-command.ts';
import { type SampleSwarm, startSampleSwarm } from './docker/sample-swarm.ts';
import { createBaseSpec, createCases, updateCases, webSpec } from './docker/service-cases.ts';

type Case = { flag: string; line: string };
type By = 'docker' | 'skep';

describe('commands and flags of docker, on SIMULATED engines', () => {
  let fixture: SampleSwarm;
  const same = new Set<string>();

  beforeAll(async () => {
    fixture = await startSampleSwarm();
  });
  afterAll(async () => {
    if (isRecording) writeRecording();
    await fixture?.system.stop();
  });

  const removeServices = async (): Promise<void> => {
    for (const { ID } of await fixture.engine.get('/services')) await fixture.remove('services', ID);
  };

  /** Types a line for each flag, and says what the engine has stored otherwise than after docker. */
  const differencesOf = async (
    cases: readonly Case[],
    prepare: (name: string, line: string) => Promise<unknown>,
  ): Promise<string[]> => {
    const failures = new Map<string, string>();
    const typeAll = async (by: By): Promise<void> => {
      for (const [index, { flag, line }] of cases.entries()) {
        await prepare(`${by}-${index}`, line);
        const typed = line.replace('NAME', `${by}-${index}`);
        // Faster, and all are looked at in the end.
        const fast = by === 'skep' && !flag.endsWith('--detach');
        const { failure } = await fixture.run[by](fast ? typed.replace('--detach', '--no-wait') : typed);
        if (by === 'skep' && failure !== null) failures.set(flag, failure);
      }
    };
    if (isRecording) {
      await typeAll('docker');
      const found = await fixture.readStored('services');
      for (const [index, { flag }] of cases.entries()) expected[flag] = found.get(`docker-${index}`);
      await removeServices();
    }
    await typeAll('skep');
    let different: string[] = [];
    const isSame = async (): Promise<boolean> => {
      const found = await fixture.readStored('services');
      different = cases.flatMap(({ flag }, index) => {
        const changes = diffValues(expected[flag] ?? null, found.get(`skep-${index}`) ?? null);
        const why = failures.get(flag) ?? (changes.length > 0 ? JSON.stringify(changes) : null);
        if (why === null) same.add(flag);
        return why === null || exceptions[flag] ? [] : [`${flag}: ${why}`];
      });
      return different.every((text) => [...failures.keys()].some((flag) => text.startsWith(`${flag}:`)));
    };
    await until(isSame, 'all services are as docker makes them', 15_000).catch(() => undefined);
    await removeServices();
    return different;
  };

  it('service create', async () => {
    const cases = Object.entries(createCases).map(([flag, line]) => ({
      flag: `service create --${flag}`,
      line: `service create --name NAME --detach ${/--(replicas|mode) /.test(line) ? '' : '--replicas 0'} ${line} busybox:1.36 sleep 1d`,
    }));
    expect(await differencesOf(cases, async () => undefined)).toEqual([]);
  }, 600_000);

  it('service update', async () => {
    const cases = Object.entries(updateCases).map(([flag, line]) => ({
      flag: `service update --${flag}`,
      line: `service update --detach ${line} NAME`,
    }));
    const prepare = async (name: string, line: string) => {
      const { engine, ids } = fixture;
      const { ID } = JSON.parse((await engine.post('/services/create', createBaseSpec(name, ids))).text);
      if (!line.includes('--rollback ')) return;
      const { Version, Spec } = await engine.get(`/services/${ID}`);
      const Labels = { ...Spec.Labels, b: '' };
      await engine.post(`/services/${ID}/update?version=${Version.Index}`, { ...Spec, Labels });
    };
    expect(await differencesOf(cases, prepare)).toEqual([]);
  }, 600_000);

  it('all other commands', async () => {
    const { engine, run, names, readStored, remove } = fixture;
    const { text } = await engine.post('/services/create', webSpec);
    names.set(JSON.parse(text).ID, 'web');
    await until(
      async () => (await engine.get('/tasks')).some((task: any) => task.Status.State === 'running'),
      'web runs',
    );
    for (const { ID, Slot } of await engine.get('/tasks')) names.set(ID, `task-${Slot}`);
    for (const { Id, Name } of await engine.get('/networks')) names.set(Id, Name);
    await until(async () => (await run.skep('service ls')).out.includes('1/1'), 'Skep knows that web runs');
    const nodes = await engine.nodes();
    const hostnames = Object.keys(nodes).sort();
    for (const [index, hostname] of hostnames.entries()) names.set(nodes[hostname].ID, `node-${index}`);
    const worker = hostnames[1] ?? '';
    const first = { node: nodes[worker].Spec, swarm: (await engine.get('/swarm')).Spec };

    /** Nodes and the swarm are as they were; what was made is gone. */
    const reset = async (): Promise<void> => {
      const node = (await engine.nodes())[worker];
      await engine.post(`/nodes/${node.ID}/update?version=${node.Version.Index}`, first.node);
      const swarm = await engine.get('/swarm');
      await engine.post(`/swarm/update?version=${swarm.Version.Index}`, first.swarm);
    };
    const look = async (list: string, name: string): Promise<unknown> => {
      if (list === 'nodes') return normalizeSpec((await engine.nodes())[worker].Spec, names);
      if (list === 'swarm') return normalizeSpec((await engine.get('/swarm')).Spec, names);
      return (await readStored(list)).get(name) ?? null;
    };
    const resultOf = async (by: By, flag: string, index: number): Promise<unknown> => {
      const { line, before, compare: list } = otherCases[flag] ?? { line: '' };
      const name = `${by}-${index}`;
      const fill = (words: string): string => words.replace('NAME', name).replace('WORKER', worker);
      if (list === 'nodes' || list === 'swarm') await reset();
      for (const first of [before ?? []].flat()) await run[by](fill(first));
      const { out, failure } = await run[by](fill(line));
      const isRefused = (expected[flag] as { failure?: string } | null)?.failure === 'refused';
      if (failure !== null) return { failure: by === 'docker' || isRefused ? 'refused' : failure };
      if (list === undefined) return normalizeOutput(out, names, hostnames);
      const expectedJson = JSON.stringify(expected[flag]);
      // Each run has its own certificates.
      const withoutPem = (text: string): string => text.replace(/-----BEGIN[^"]*/g, 'PEM');
      const read = async () => JSON.parse(withoutPem(JSON.stringify({ stored: await look(list, name) })));
      // What was typed with --detach is done a moment later.
      if (by === 'skep')
        await until(async () => JSON.stringify(await read()) === expectedJson, flag, 3_000).catch(
          () => undefined,
        );
      const result = await read();
      if (list !== 'nodes' && list !== 'swarm') await remove(list, name);
      return result;
    };
    const different: string[] = [];
    for (const [index, flag] of Object.keys(otherCases).entries()) {
      if (process.env.ONLY && !new RegExp(process.env.ONLY).test(flag)) continue;
      if (isRecording) expected[flag] = await resultOf('docker', flag, index);
      const result = await resultOf('skep', flag, index);
      const changes = diffValues(expected[flag] ?? null, result ?? null);
      const [command = '', first = '', ...more] = flag.split(/ (?=--)|\|/);
      const flags = [first, ...more].map((name) => `${command} ${name}`.trim());
      if (changes.length === 0) for (const one of flags) same.add(one);
      else if (!exceptions[flag]) different.push(`${flag}: ${JSON.stringify(changes)}`);
    }
    expect(different).toEqual([]);
  }, 300_000);

  it('swarm init, with the settings of a new swarm', async () => {
    const system = await startSystem({
      engines: { kind: 'simulated', version: '28.5', speed: 20 },
      hosts: 1,
    });
    try {
      const { host } = at(system.members, 0);
      const env = { SKEP_SERVER: system.server.url, SKEP_KEY: system.server.adminKey, HOME: system.dir };
      const line = `swarm init --host ${host.hostname} --availability drain --cert-expiry 720h --dispatcher-heartbeat 7s --max-snapshots 2 --snapshot-interval 5000 --task-history-limit 3 --external-ca protocol=cfssl,url=https://ca.example.com`;
      expect(await runSkep(line, env)).toMatchObject({ failure: null });
      const { Spec } = await createEngineApi(host).get('/swarm');
      expect(Spec).toMatchObject({
        CAConfig: {
          NodeCertExpiry: 2_592e12,
          ExternalCAs: [{ Protocol: 'cfssl', URL: 'https://ca.example.com' }],
        },
        Dispatcher: { HeartbeatPeriod: 7e9 },
        Raft: { KeepOldSnapshots: 2, SnapshotInterval: 5_000 },
        Orchestration: { TaskHistoryRetentionLimit: 3 },
      });
      expect((await createEngineApi(host).get('/nodes'))[0].Spec.Availability).toBe('drain');
    } finally {
      await system.stop();
    }
  });

  it('at least 97 % are the same', () => {
    const all = readHelp().filter((flag) => !nonSwarmCommands.some((command) => flag.startsWith(command)));
    const isSame = (flag: string): boolean =>
      same.has(flag) ||
      testedElsewhere.some((command) => flag === command || flag.startsWith(`${command} --`)) ||
      // A command is the same if one of its flags is.
      (!flag.includes(' --') && [...same].some((one) => one.startsWith(`${flag} --`)));
    const others = all.filter((flag) => !isSame(flag) || exceptions[flag]);
    const percent = ((all.length - others.length) / all.length) * 100;
    const lines = others.map((flag) => `  ${flag}: ${exceptions[flag] ?? 'not typed'}`);
    writeSync(1, `${percent.toFixed(1)} % of ${all.length} as docker; not so:\n${lines.join('\n')}\n`);
    expect(others.filter((flag) => !exceptions[flag])).toEqual([]);
    expect(percent).toBeGreaterThanOrEqual(97);
  });
});
