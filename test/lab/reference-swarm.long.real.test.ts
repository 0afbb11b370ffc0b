// Starts two single-node reference swarms by hand, and uses the commands that they print.
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createProcessPrefix, getLabFolder } from '../../lab/engines/lab.ts';
import { runCommand } from '../../lab/engines/run-command.ts';
import { matchesOutput, parseConsoleBlock } from '../support/console-block.ts';
import { engines, enginesLabel } from '../support/engines.ts';
import { readSnippets } from '../support/snippets.ts';
import { until } from '../support/until.ts';

type Shell = (line: string) => Promise<string>;

const startTimeoutMs = 600_000;

describe.skipIf(engines.kind !== 'real')(`npm run reference-swarm (${enginesLabel})`, () => {
  const programs: { name: string; child: ChildProcess; exited: Promise<unknown> }[] = [];
  let first: Shell;
  let second: Shell;

  const start = async (name: string): Promise<Shell> => {
    const args = ['lab/reference/main.ts', '--single-node', '--name', name, '--engine', engines.version];
    const child = spawn(process.execPath, ['--import', 'tsx', ...args], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    programs.push({ name, child, exited: once(child, 'exit') });
    let output = '';
    child.stdout.on('data', (text) => {
      output += text;
    });
    await until(() => output.includes('Ctrl-C') || child.exitCode !== null, 'it runs', startTimeoutMs);
    const setPath = /export PATH=.*/.exec(output)?.[0] ?? expect.fail(output);
    const [example] = parseConsoleBlock(readSnippets('docs/development/reference-swarm.md')[0]?.text ?? '');
    expect(matchesOutput(`…\n${example?.output}\n…`, output, [/(?<=PATH=).*(?=\/bin:)/]), output).toBe(true);
    return (line) => runCommand('sh', ['-c', `${setPath}; ${line}`]);
  };
  const stopAll = (): Promise<unknown> => {
    for (const { child } of programs) child.kill('SIGINT');
    return Promise.all(programs.map(({ exited }) => exited));
  };

  beforeAll(async () => {
    [first, second] = await Promise.all([start(createProcessPrefix('ra')), start(createProcessPrefix('rb'))]);
  }, startTimeoutMs);
  afterAll(stopAll);

  it('keeps the files of a host to itself, and files, rows and counts over a reboot', async () => {
    await first('manager touch /srv/mine && lab tick && lab reboot manager');
    expect(await first('manager ls /srv')).toBe('mine\nshop\n');
    expect(await second('manager ls /srv')).toBe('shop\n');
    expect(await first('lab rows')).toMatch(/^[1-9]\d* rows acknowledged, 0 lost/);
    expect(await first('lab tick && lab runs shop_backup')).toBe('shop_backup: complete\n2\n');
    expect(await second('lab runs shop_backup')).toBe('0\n');
  });

  it('reports a lost row', async () => {
    const db = '$(manager docker ps --quiet --filter name=shop_db)';
    await second(`manager docker exec ${db} psql -U postgres -c 'DELETE FROM orders WHERE number = 1'`);
    await expect(second('lab rows >&2')).rejects.toThrow(', 1 lost');
  });

  it('adds a spare machine, renames it and gives it the swarm state of another', async () => {
    expect(await second('lab add spare && lab rename spare copy && copy uname -n')).toBe(
      'spare 10.88.0.2\ncopy\ncopy\n',
    );
    await expect(second('lab add copy >&2')).rejects.toThrow('unused name');
    await second('lab clone manager copy');
    const certificate = 'cat /var/lib/docker/swarm/certificates/swarm-node.crt';
    expect(await second(`copy ${certificate}`)).toBe(await second(`manager ${certificate}`));
  });

  it(
    'replaces a machine with a blank one, and counts its rows as lost when they are written again',
    async () => {
      const count = Number.parseInt(await first('lab rows'), 10);
      await first('lab replace manager');
      expect(await first('manager ls /srv && manager docker images -q && manager docker volume ls -q')).toBe(
        'shop\n',
      );
      await first(
        `workstation sh -ec 'docker swarm init; docker network create -d overlay public; docker stack deploy -c stacks/shop/stack.yml shop'`,
      );
      const state = 'manager cat /var/lib/docker/volumes/shop_writer_state/_data/acknowledged';
      await until(async () => Number(await first(state)) > count + 2, 'the rows are written again', 240_000);
      const summary = await first('lab rows || true');
      expect(Number(/(\d+) lost/.exec(summary)?.[1]), summary).toBeGreaterThanOrEqual(count);
    },
    startTimeoutMs,
  );

  it('removes its files at Ctrl-C', async () => {
    const countFolders = (): number =>
      programs.filter(({ name }) => existsSync(`${getLabFolder()}/labs/${name}`)).length;
    expect(countFolders()).toBe(2);
    await stopAll();
    expect(countFolders()).toBe(0);
  });
});
