// A protected cluster announces the refusals of the next release, and one command ends those that are needless.
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import type { CliRunResult } from '../../../../support/skep.ts';
import { createAdminCli } from '../../../../support/skep.ts';
import { startStackSurvey } from '../../../../support/stack-survey.ts';
import { ordinaryStack } from './ordinary-stack.ts';

type Fields = Record<string, any>;

describe('an ordinary stack in a protected cluster', () => {
  let swarm: Awaited<ReturnType<typeof startStackSurvey>>;
  let skep: (line: string) => Promise<CliRunResult>;
  let file: string;

  const listTaskIds = async (): Promise<string[]> =>
    (await swarm.engine.get('/tasks')).map(({ ID }: Fields) => ID).sort();
  const listRefused = async (): Promise<string[]> =>
    ((await swarm.deploy('next', { dryRun: true })).failure?.subjects ?? [])
      .map(({ name }: Fields) => name)
      .sort();

  beforeAll(async () => {
    swarm = await startStackSurvey(ordinaryStack);
    const run = createAdminCli(swarm.system);
    skep = (line) => run(line, { env: { SKEP_KEY: swarm.key } });
    file = join(mkdtempSync(join(swarm.system.dir, 'stack-')), 'stack.yml');
    writeFileSync(file, ordinaryStack.text);
  });
  afterAll(() => swarm?.stop());

  it('gets one warning from its first deployment and its dry run, with the lines for its file', async () => {
    for (const flag of ['--dry-run', '']) {
      const { code, err } = await skep(`stack deploy ${flag} --resolve-image never -c ${file} ordinary`);
      expect(code, err).toBe(0);
      expect(err.match(/^Warning: .*(?:NEXT_RELEASE_AT_RISK|UNPINNED_DATA)/gm)).toEqual([
        expect.stringContaining('may refuse the next release'),
      ]);
      expect(err).toMatch(/ordinary_edge .*deploy\.labels: skep\.disposable-volumes=\/acme\.json\n/);
      expect(err).not.toContain('=/var/lib/mysql');
      expect(err).toContain('skep service pin ordinary_edge ordinary_galera ordinary_proxy\n');
    }
    expect(await swarm.listPinned()).toEqual(['ordinary_cache', 'ordinary_db']);
  });

  it('is refused its release with few hints', async () => {
    expect(await listRefused()).toEqual(['ordinary_edge', 'ordinary_galera', 'ordinary_proxy']);
    const next = join(file, '../next.yml');
    writeFileSync(next, ordinaryStack.text.replaceAll('app:1', 'app:2'));
    const { code, err } = await skep(`stack deploy --resolve-image never -c ${next} ordinary`);
    const hints = err.split('\n').filter((line) => line.startsWith('Hint:'));
    expect([code, hints.length]).toEqual([3, 3]);
    expect(hints.filter(({ length }) => length > 125)).toEqual([]);
  });

  it('keeps its marks through a deployment, until they are cleared, and restarts no task', async () => {
    const taskIds = await listTaskIds();
    expect(await skep('stack mark ordinary --disposable /data')).toMatchObject({ code: 1, out: '' });
    expect(await skep('stack mark ordinary --disposable --all')).toMatchObject({
      code: 2,
      err: expect.stringMatching(/^Skipped: ordinary_galera .*Add --yes/s),
    });
    expect((await skep('service pin ordinary_galera ordinary_edge')).code).toBe(0);
    expect(await skep('stack mark ordinary --shared --all --yes')).toMatchObject({
      code: 0,
      out: 'ordinary_proxy\n',
    });
    expect(await skep('stack mark ordinary --disposable cache')).toMatchObject({
      code: 0,
      out: 'ordinary_cache\n',
    });
    expect((await swarm.deploy(null)).warnings).toEqual([]);
    expect(await swarm.listPinned()).toEqual(['ordinary_db', 'ordinary_edge', 'ordinary_galera']);
    expect(await listRefused()).toEqual([]);
    expect(await listTaskIds()).toEqual(taskIds);
    const audit = await skep('audit --summary');
    expect(audit.out).toMatch(/ordinary_proxy.*shared-volumes/);

    expect(await swarm.deploy('2')).toMatchObject({ state: 'SUCCEEDED', warnings: [] });
    expect(await listRefused()).toEqual([]);
    expect((await skep('stack mark ordinary --clear --all')).code).toBe(0);
    expect(await listRefused()).toEqual(['ordinary_proxy']);
    expect(await swarm.listPinned()).toContain('ordinary_cache');
  });

  it('returns to the previous release after a mark, and keeps the mark', async () => {
    expect((await skep('stack mark ordinary --shared /srv/proxy/nginx.conf')).code).toBe(0);
    expect(await skep('stack rollback ordinary')).toMatchObject({ code: 0 });
    const { Labels, TaskTemplate } = (await swarm.inspect('ordinary_proxy')).Spec;
    expect([TaskTemplate.ContainerSpec.Image, Labels['skep.shared-volumes']]).toEqual([
      'app:1',
      '/srv/proxy/nginx.conf',
    ]);
  });

  it('keeps an automatic pin when only a log folder is left', async () => {
    const mounts = { type: 'BIND', source: '/var/log/worker', target: '/logs' };
    const input = { cluster: swarm.cluster, service: 'ordinary_cache', mounts: [mounts], reason: 'test' };
    const update = await swarm.perform(
      'updateService',
      { ...input, override: ['PROTECTED_DATA'] },
      swarm.key,
    );
    expect(update.failure).toBeNull();
    expect(await swarm.listPinned()).toContain('ordinary_cache');
  });

  it('does not give up a log folder with its machine', async () => {
    const tasks = (await swarm.listTasks('ordinary_web')).filter(
      ({ DesiredState }) => DesiredState === 'running',
    );
    const workers = (await swarm.engine.get('/nodes')).filter(({ Spec }: Fields) => Spec.Role === 'worker');
    const nodes = [
      at(
        tasks.filter(({ NodeID }) => workers.some(({ ID }: Fields) => ID === NodeID)),
        0,
      ).NodeID,
    ];
    const { guards } = await swarm.perform('decommissionNodes', {
      cluster: swarm.cluster,
      nodes,
      dryRun: true,
    });
    expect(guards.map(({ message }: Fields) => message).join()).toMatch(/ordinary_web[^;]*\/var\/log\/nginx/);
  });
});
