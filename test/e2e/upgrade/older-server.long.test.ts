// Runs the current `skep` against the server of 0.3.0, which is built from the git history. The tests run in order.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { startServer } from '../../../lab/processes.ts';
import { at } from '../../support/at.ts';
import { listNodes } from '../../support/docker.ts';
import { buildRelease, extractReleaseProgram, hasReleaseCommit } from '../../support/releases.ts';
import { writingCommand } from '../../support/services.ts';
import { type CliRunner, createAdminCli } from '../../support/skep.ts';
import { type System, startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';

const release = '0.3.0';

describe.runIf(hasReleaseCommit(release))(`the server of ${release}, built from the git history`, () => {
  let tree: string;
  let system: System;
  let skep: CliRunner;

  beforeAll(async () => {
    tree = mkdtempSync(join(tmpdir(), 'skep-release-'));
    buildRelease(release, tree);
    system = await startSystem({
      engines: { kind: 'simulated', version: '28.5', speed: 10 },
      hosts: 3,
      launch: (options) => startServer({ ...options, entry: join(tree, 'dist', 'server.cjs') }),
      agentEntry: extractReleaseProgram(release, 'agent.cjs', tree),
    });
    skep = createAdminCli(system);
  }, 900_000);
  afterAll(async () => {
    await system?.stop();
    rmSync(tree, { recursive: true, force: true });
  });

  /** Returns all output of a line that must end with this exit code, and without an error of the schema. */
  const run = async (line: string, expectedCode = 0): Promise<string> => {
    const { code, out, err } = await skep(line);
    const output = out + err;
    expect(code, `skep ${line}\n${output}`).toBe(expectedCode);
    expect(output, line).not.toMatch(
      /Cannot query field|Unknown (type|argument)|is not defined by type|undefined/,
    );
    return output;
  };
  const hostname = (index: number): string => at(system.members, index).host.hostname;
  const readNodes = (): Promise<any[]> => listNodes(at(system.members, 0).host);

  const deploy = (name: string, service: object, expectedCode = 0): Promise<string> => {
    const file = join(tree, `${name}.yml`);
    writeFileSync(
      file,
      JSON.stringify({ services: { app: { image: 'bb:1', ...service } }, volumes: { rows: null } }),
    );
    return run(`stack deploy -c ${file} --resolve-image never --deadline 60s ${name}`, expectedCode);
  };

  it('creates a swarm and joins hosts, also a second time', async () => {
    await run(
      `swarm init --host ${hostname(0)} --name test --advertise-addr ${at(system.members, 0).host.address}`,
    );
    for (const index of [1, 2, 2]) await run(`swarm join --host ${hostname(index)}`);
    expect(await readNodes()).toHaveLength(3);
  });

  it('lists and inspects hosts, nodes and problems', async () => {
    for (const line of ['host ls', `host inspect ${hostname(1)}`, 'node ls', `node inspect ${hostname(1)}`])
      for (const format of ['', ' --format json']) expect(await run(line + format)).toContain(hostname(1));
    await until(
      async () => /skep node promote|skep host add/.test((await skep('problems')).out),
      'the single manager is listed',
    );
    expect(JSON.parse(await run('problems --format json'))).toContainEqual(
      expect.objectContaining({ kind: 'SINGLE_MANAGER' }),
    );
  });

  it('prints a refusal with its cause, its hint and its code', async () => {
    expect(await run(`node demote ${hostname(0)}`, 3)).toMatch(
      /^Error: no manager would remain.*^Hint: .*^Code: LAST_MANAGER/ms,
    );
  });

  it('prints a warning about data, and how to override a safety check', async () => {
    await deploy('shop', {
      entrypoint: writingCommand,
      volumes: ['rows:/data'],
      deploy: { update_config: { monitor: '10ms' }, placement: { constraints: ['node.role==worker'] } },
    });
    const workers = [1, 2].map(hostname);
    const tasks = await run('service ps shop_app');
    const node = workers.find((name) => tasks.includes(name));
    expect(await run(`drain ${node} --dry-run`)).toMatch(/^Warning: .*shop_app.*LOCAL_DATA/ms);
    expect(await run(`drain ${node} --graceful`, 3)).toMatch(/^Error: .*shop_app.*--override local-data/ms);
    await run('stack rm shop');
  });

  it('prints a failed deployment with the cause of its task', async () => {
    expect(await deploy('broken', { entrypoint: ['sh', '-c', 'exit 3'] }, 1)).toMatch(
      /^Error: .*exit.*3.*^Code: /ms,
    );
    await run('stack rm broken');
  });

  it('decommissions a node, and lists its host afterwards', async () => {
    await run(`decommission ${hostname(2)} --yes`);
    expect((await readNodes()).map(({ Description }) => Description.Hostname)).not.toContain(hostname(2));
    for (const line of ['host ls', `host inspect ${hostname(2)}`, 'audit --summary', 'op ls'])
      expect(await run(line)).toContain(hostname(2));
  });
});
