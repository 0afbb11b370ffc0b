// Tests each exit code of `skep` and its message.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import type { Readable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { exitCodes } from '../../cli/exit-codes.ts';
import { reservePort } from '../../lab/processes.ts';
import packageJson from '../../package.json' with { type: 'json' };
import { at } from '../support/at.ts';
import { createPerform } from '../support/perform.ts';
import { createService, ignoreSigtermCommand, listRunningTasks } from '../support/services.ts';
import { type CliRunner, createAdminCli, skepFile } from '../support/skep.ts';
import { type System, startSystem } from '../support/system.ts';
import { until } from '../support/until.ts';

const waitForOutput = (stream: Readable | null, pattern: RegExp): Promise<boolean> => {
  let output = '';
  stream?.setEncoding('utf8').on('data', (text: string) => {
    output += text;
  });
  return until(() => pattern.test(output), `the output matches ${pattern}`);
};

describe('exit codes, on SIMULATED engines', () => {
  let system: System;
  let skep: CliRunner;
  let viewer: string;
  let [manager, worker, other] = ['', '', ''];

  beforeAll(async () => {
    system = await startSystem({ engines: { kind: 'simulated', version: '28.5', speed: 4 } });
    await system.formSwarm();
    skep = createAdminCli(system);
    [manager, worker, other] = system.members.map(({ host }) => host.hostname) as [string, string, string];
    const perform = createPerform(system.server.url, system.server.adminKey);
    viewer = (await perform('createApiKey', { name: 'looks', role: 'VIEWER' })).payload.key;
    // Something on a node that no drain takes away in time.
    const first = at(system.members, 0).host;
    const { nodes } = await system.graphql('{ nodes { edges { node { id hostname } } } }');
    const id = nodes.edges.find((edge: any) => edge.node.hostname === worker).node.id;
    await createService(first, {
      name: 'stubborn',
      command: ignoreSigtermCommand,
      container: { StopGracePeriod: 86_400e9 },
      template: { Placement: { Constraints: [`node.hostname != ${manager}`, `node.hostname != ${other}`] } },
    });
    await until(async () => (await listRunningTasks(first, id)).length === 1, 'the task runs');
  });
  afterAll(() => system?.stop());

  const openDrain = async (): Promise<string> => {
    const { operations } = await system.graphql(
      '{ operations(first: 1, filter: { action: "drainNodes", open: true }) { edges { node { id } } } }',
    );
    return operations.edges[0]?.node.id;
  };
  /** Ends what a test left open, and lets tasks come back. */
  const settle = async (): Promise<void> => {
    const id = await openDrain();
    if (id) expect(await skep(`op cancel ${id} --reason 'the test is over'`)).toMatchObject({ code: 0 });
    await until(async () => !(await openDrain()), 'no drain is open');
  };

  it('0: a successful action and a successful query', async () => {
    expect(await skep(`node update --label-add seen ${worker}`)).toMatchObject({
      code: 0,
      out: `${worker}\n`,
    });
    expect((await skep('node ls -q')).out).toMatch(/^(\w{25}\n){3}$/);
    expect(await skep('--version')).toMatchObject({ code: 0, out: `${packageJson.version}\n` });
  });

  it('0: a dry run that would succeed, which changes nothing', async () => {
    const { code, out } = await skep(`node promote ${worker} ${other} --dry-run`);
    expect(code).toBe(0);
    expect(out).toContain('Dry run: skep node promote would run. Nothing was changed.');
    expect(out).toContain('Managers: 1 before, 3 after');
    expect((await skep('node ls --filter role=manager -q')).out.split('\n')).toHaveLength(2);
  });

  it('1: started and failed', async () => {
    const { code, err } = await skep(`drain ${worker} --deadline 1s --reason 'in a hurry'`);
    expect(code).toBe(1);
    expect(err).toMatch(/^Code: DRAIN_DEADLINE \(FAILED\)$/m);
    expect(err).toMatch(/^Operation: [\da-f-]{36}$/m);
  });

  it('1: not found', async () => {
    for (const line of ['node inspect nosuch', 'op show 00000000-0000-7000-8000-000000000000']) {
      const { code, out, err } = await skep(line);
      expect({ line, code, out }).toEqual({ line, code: 1, out: '' });
      expect(err).toMatch(/^Error: .*\nCode: NOT_FOUND\n$/s);
    }
  });

  it('2: an invalid command line', async () => {
    for (const line of [
      '',
      'nodes',
      'node promote',
      'node ls --nosuch',
      `node update ${worker}`,
      `node update --availability gone ${worker}`,
      `drain ${worker} --deadline soon`,
      'fleet apply nosuch.yaml',
      `node demote ${worker} --override nosuch --reason x`,
      `node demote ${worker} --override no-fault-tolerance`,
      `node promote ${worker} --dry-run --idempotency-key a --server nonsense://x`,
      'node ls --format {{.ID',
      'node ls --context nosuch',
      'help nosuch',
    ]) {
      const { code, out, err } = await skep(line);
      expect({ line, code, out }).toEqual({ line, code: 2, out: '' });
      expect(err).not.toBe('');
    }
  });

  it('2: an input that the server rejects', async () => {
    expect(await skep(`drain ${worker} --deadline 0`)).toMatchObject({ code: 2 });
  });

  it('3: refused', async () => {
    const { code, err } = await skep(`node rm ${worker}`);
    expect(code).toBe(3);
    expect(err).toMatch(/^Code: NODE_NOT_DOWN \(REFUSED\)$/m);
    expect(err).toMatch(/^Hint: /m);
    expect(await skep(`node rm ${manager} --dry-run`)).toMatchObject({ code: 3 });
  });

  it('4: not waited for, with a hint on what to do next', async () => {
    const { code, err } = await skep(`drain ${worker} --no-wait`);
    expect(code).toBe(4);
    const [, id] = /skep op wait (\S+);/.exec(err) ?? [];
    expect(id).toBe(await openDrain());
    expect(err).toContain(`skep op cancel ${id}`);
    expect(await skep(`op wait ${id} --wait 1s`)).toMatchObject({ code: 4 });
    // BUSY or a guard: another drain stands in the way, which is something else than open.
    expect(await skep(`drain ${other} --wait 60s`)).toMatchObject({ code: 3 });
    await settle();
    expect(await skep(`op wait ${id}`)).toMatchObject({ code: 1 });
  });

  it('4: the wait ended before the operation did', async () => {
    expect(await skep(`drain ${worker} --wait 3s`)).toMatchObject({ code: 4 });
    await settle();
  });

  it('prints the progress during a limited wait', async () => {
    const child = skep.start(`drain ${worker} --wait 10m`);
    const ended = once(child, 'close');
    await waitForOutput(child.stderr, /^skep drain: 0 of 1 \w+, RUNNING$/m);
    await settle();
    await ended;
  });

  it.skipIf(!existsSync('/usr/bin/script'))(
    '4: a terminal shows a progress bar, and has the same exit code',
    async () => {
      const startInTerminal = (wait: string) => {
        const line = `'${process.execPath}' '${skepFile}' drain ${worker} --wait ${wait}`;
        const child = spawn('/usr/bin/script', ['-qec', line, '/dev/null'], {
          env: { ...skep.env, TERM: 'xterm' },
        });
        return { output: child.stdout.resume(), ended: once(child, 'close') };
      };
      const long = startInTerminal('10m');
      await waitForOutput(long.output, /skep drain \[.+\] 0\/1 \w+ \| .* \| RUNNING/);
      await settle();
      await long.ended;
      expect(await startInTerminal('1s').ended).toEqual([4, null]);
      await settle();
    },
  );

  it('130: Ctrl-C ends the wait and names the operation, which continues', async () => {
    const child = skep.start(`drain ${worker}`);
    let err = '';
    child.stderr?.setEncoding('utf8').on('data', (text: string) => {
      err += text;
    });
    const ended = new Promise((resolve) => child.once('close', resolve));
    await until(() => err.includes('RUNNING'), 'its progress is reported');
    child.kill('SIGINT');
    expect(await ended).toBe(130);
    const id = await openDrain();
    expect(err).toContain(`Operation ${id} continues`);
    expect(err).toContain(`skep op wait ${id}; cancel it: skep op cancel ${id}`);
    await settle();
  });

  it('1: the wait survives a server restart and ends with the operation’s outcome', async () => {
    const child = skep.start(`drain ${worker}`);
    let err = '';
    child.stderr?.setEncoding('utf8').on('data', (text: string) => {
      err += text;
    });
    const ended = new Promise((resolve) => child.once('close', resolve));
    await until(() => err.includes('RUNNING'), 'its progress is reported');
    await system.server.stop();
    await until(() => err.includes('reconnecting'), 'the break is noticed');
    await system.server.start();
    await settle();
    expect(await ended, err).toBe(1);
    expect(err).toContain('CANCELLED');
  });

  it('5: no key, a wrong key, and a key without the permission', async () => {
    const none = await skep('node ls', { env: { SKEP_KEY: '' } });
    expect(none).toMatchObject({ code: 5, out: '' });
    expect(none.err).toContain('Code: NO_KEY');
    const wrong = `skep_key_${'0'.repeat(8)}_${'x'.repeat(43)}`;
    const refused = await skep('node ls', { env: { SKEP_KEY: wrong } });
    expect(refused).toMatchObject({ code: 5, out: '' });
    expect(refused.err).toContain('Code: UNAUTHENTICATED');
    expect(refused.err).not.toContain(wrong);
    const looks = { env: { SKEP_KEY: viewer } };
    expect(await skep('node ls -q', looks)).toMatchObject({ code: 0 });
    const forbidden = await skep(`node promote ${worker}`, looks);
    expect(forbidden).toMatchObject({ code: 5, out: '' });
    expect(forbidden.err).toContain('Code: FORBIDDEN');
  });

  it('6: no server, or something that is not a Skep server', async () => {
    const nobody = `http://127.0.0.1:${await reservePort()}`;
    const { code, err } = await skep('node ls', { env: { SKEP_SERVER: nobody } });
    expect(code).toBe(6);
    expect(err).toMatch(/^Error: .*ECONNREFUSED.*\nHint: .*\nCode: UNREACHABLE\n$/);
    const other = new URL('/healthz', system.server.url).href;
    expect(await skep('node ls', { env: { SKEP_SERVER: other } })).toMatchObject({ code: 6 });
  });

  it('7: the query succeeded, but the state is not as desired', async () => {
    const input = `skepFleet: 1\ncluster: test\nnodes:\n  - { host: ${manager}, role: manager, labels: { a: b } }\n`;
    expect(await skep('fleet plan -', { input })).toMatchObject({ code: 7, err: '' });
  });

  it('are all listed by skep help exit-codes and in docs/start/cli-and-console.md', async () => {
    const { out } = await skep('help exit-codes');
    const document = readFileSync(
      fileURLToPath(new URL('../../docs/start/cli-and-console.md', import.meta.url)),
      'utf8',
    );
    for (const [name, { code, meaning }] of Object.entries(exitCodes)) {
      expect(out).toMatch(new RegExp(`^${code} +${name} +`, 'm'));
      expect(out).toContain(meaning);
      expect(document).toContain(`| ${code} | ${name} | ${meaning} |`);
    }
  });
});
