// Typos and misunderstandings: `skep` reports the facts, changes nothing for an argument that it did not
// understand, and exits with the matching code.
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { exitStatusFromOperation } from '../../cli/exit-codes.ts';
import { reservePort } from '../../lab/processes.ts';
import { type CliRunner, type CliRunResult, createAdminCli } from '../support/skep.ts';
import { type System, startSystem } from '../support/system.ts';
import { until } from '../support/until.ts';

describe('mistakes, on SIMULATED engines', () => {
  let system: System;
  let skep: CliRunner;
  let [first, second, apart] = ['', '', ''];
  const inOne = { env: { SKEP_CLUSTER: 'one' } };

  const one = (line: string): Promise<CliRunResult> => skep(line, inOne);
  const type = async (line: string): Promise<string> => {
    const { code, out, err } = await one(line);
    expect({ line, code, err: code === 0 ? '' : err }).toEqual({ line, code: 0, err: '' });
    return out;
  };
  const labelsOf = async (node: string): Promise<Record<string, string>> =>
    JSON.parse(await type(`node inspect ${node}`))[0].Spec.Labels;

  beforeAll(async () => {
    system = await startSystem({ engines: { kind: 'simulated', version: '28.5', speed: 4 } });
    skep = createAdminCli(system);
    [first, second, apart] = system.members.map(({ host }) => host.hostname) as [string, string, string];
    for (const line of [
      `swarm init --host ${first} --name one`,
      `swarm join --host ${second}`,
      `swarm init --host ${apart} --name two`,
    ])
      expect(await skep(line)).toMatchObject({ code: 0 });
  });
  afterAll(() => system?.stop());

  it('a no-op is not reported as a change', async () => {
    expect(await one(`node demote ${second}`)).toMatchObject({
      code: 0,
      out: `Node ${second} is already a worker.\n`,
    });
    expect(await one(`swarm join --host ${second}`)).toMatchObject({
      code: 0,
      out: 'This node is already part of the swarm.\n',
    });
  });

  it('reports that there is no unlock key without autolock', async () => {
    const { code, out, err } = await one('swarm unlock-key');
    expect({ code, out }).toEqual({ code: 1, out: '' });
    expect(err).toMatch(/^Error: Autolock is off.*^Code: AUTOLOCK_OFF$/ms);
  });

  it('a bare --autolock does not consume the next flag as its value', async () => {
    await type('swarm update --autolock --cert-expiry 720h');
    const { settings } = JSON.parse(await type('cluster show --format json'));
    expect(settings).toMatchObject({ autolock: true, certificateExpirySeconds: 720 * 3_600 });
    expect(await type('swarm unlock-key -q')).toMatch(/^SWMKEY-\S+\n$/);
    await type('swarm update --autolock=false');
    expect(JSON.parse(await type('cluster show --format json')).settings.autolock).toBe(false);
  });

  it('an invalid number is refused, not ignored', async () => {
    await type('service create --name limited --limit-cpu 0.5 busybox sleep 1d');
    for (const flag of ['--limit-cpu', '--reserve-cpu', '--update-max-failure-ratio'])
      for (const number of ['1,5', '-1']) {
        const { code, err } = await one(`service update ${flag} ${number} limited`);
        expect({ flag, number, code }).toEqual({ flag, number, code: 2 });
        expect(err).toContain('is not a number');
      }
    const [{ resources }] = JSON.parse(await type('service inspect limited'));
    expect(resources.cpuLimit).toBe(0.5);
    expect(await one('watch nodes --count 0')).toMatchObject({ code: 2 });
  });

  it('a name with a value is refused where docker would silently change nothing', async () => {
    for (const [flags, why] of [
      ['--label-rm a=1', '--label-rm: "a=1": give the key alone'],
      ['--env-rm A=1', '--env-rm: "A=1": give the name alone'],
      ['--env-add =x', '--env-add: "=x" has no name before ='],
    ]) {
      const { code, err } = await one(`service update ${flags} limited`);
      expect({ flags, code, err }).toEqual({ flags, code: 2, err: expect.stringContaining(`${why}`) });
    }
    await type('service update --no-healthcheck=false --detach --hostname here limited');
  });

  it('a refusal after a partial change does not exit as if nothing had changed', async () => {
    await type('network create left');
    const { code, out, err } = await one('network rm left nosuch');
    expect({ code, out }).toEqual({ code: 1, out: 'left\n' });
    expect(err).toContain('1 of 2 changes were made before this one.');
    // By the first of them alone it is a refusal.
    const guarded = await one(`node update --role worker ${first}`);
    expect(guarded).toMatchObject({ code: 3, out: '' });
    const half = await one(`node update --label-add half --role worker ${first}`);
    expect(half).toMatchObject({ code: 1, out: '' });
    expect(half.err).toContain(' (REFUSED)');
    expect(half.err).toContain('1 of 2 changes were made before this one.');
    expect(await labelsOf(first)).toHaveProperty('half');
    // A dry run changes nothing, however far it came.
    expect(await one(`node update --label-add other --role worker --dry-run ${first}`)).toMatchObject({
      code: 3,
    });
  });

  it('one idempotency key covers several operations of the same action, and can be replayed', async () => {
    for (const name of ['n1', 'n2']) await type(`network create ${name}`);
    for (const _ of ['first', 'again'])
      expect(await type('network rm n1 n2 --idempotency-key both')).toBe('n1\nn2\n');
  });

  it('an unknown node has the same exit code in queries and actions', async () => {
    for (const line of [
      'node inspect nosuch',
      'node ps nosuch',
      'node promote nosuch',
      'audit --node nosuch',
    ])
      expect({ line, ...(await one(line)) }).toMatchObject({ line, code: 1 });
    expect((await one('audit --actor nosuch')).err).toContain('has no actor named nosuch');
  });

  it.each([
    ['REFUSED', 'NO_FAULT_TOLERANCE', 'refused'],
    ['REFUSED', 'BUSY', 'refused'],
    ['REFUSED', 'NOT_FOUND', 'failed'],
    ['REFUSED', 'AMBIGUOUS_REFERENCE', 'usage'],
    ['REFUSED', 'FORBIDDEN', 'denied'],
    ['FAILED', 'BUSY', 'failed'],
    ['FAILED', 'NOT_OBSERVED', 'failed'],
    ['UNRESOLVED', 'INTERRUPTED', 'open'],
    ['SOMETHING_NEW', null, 'open'],
  ])('%s with %s exits as %s', (state, code, exitStatus) => {
    expect(exitStatusFromOperation({ state, failure: code === null ? null : { code } })).toBe(exitStatus);
  });

  it('with several clusters a change by hostname needs its cluster, and a read does not', async () => {
    const { code, err } = await skep(`node update --label-add where=unknown ${second}`);
    expect(code).not.toBe(0);
    expect(err).toContain('--cluster');
    expect(await skep(`node ps ${second}`)).toMatchObject({ code: 0, err: '' });
    await type(`service create --name here --constraint node.hostname==${second} busybox sleep 1d`);
    const [{ ID: id }] = JSON.parse(await type(`node inspect ${second}`));
    const output = await until(async () => {
      const listed = await skep(`node ps ${id}`);
      expect(listed).toMatchObject({ code: 0, err: '' });
      return listed.out.includes('here.1') ? listed.out : undefined;
    }, 'the task is listed');
    expect(output).toMatch(/^\w{12} +here\.1 +busybox:latest +/m);
  });

  it('guards are reported in the terms of this command', async () => {
    await type(`node promote ${second}`);
    const { err } = await one(`node demote ${second} --dry-run`);
    expect(err).not.toContain('override: [');
  });

  it('a service’s --env-file is not the environment of skep', async () => {
    const file = join(system.dir, 'service.env');
    const bare = { env: { SKEP_SERVER: undefined, SKEP_KEY: undefined } };
    const server = `--server ${system.server.url} --use`;
    expect(await skep(`context create real ${server}`, { input: system.server.adminKey })).toMatchObject({
      code: 0,
    });
    const nowhere = `http://127.0.0.1:${await reservePort()}`;
    writeFileSync(
      file,
      `SKEP_CONTEXT=nosuch\nSKEP_CLUSTER=nosuch\nSKEP_SERVER=${nowhere}\nNODE_TLS_REJECT_UNAUTHORIZED=0\nOWN=1\n`,
    );
    for (const flag of [`--env-file ${file}`, `--env-file=${file}`]) {
      const name = flag.includes('=') ? 'of-file-one' : 'of-file-two';
      const line = `service create --name ${name} --cluster one ${flag} --no-wait busybox sleep 1d`;
      const result = await skep(line, bare);
      expect(result, result.err).toMatchObject({ code: 4 });
      const [{ env }] = JSON.parse(await type(`service inspect ${name}`));
      expect(JSON.stringify(env)).toContain('OWN');
    }
  });

  it('shows what exists, then reports what does not, as docker does', async () => {
    await type('service create --name there busybox sleep 1d');
    for (const [line, shown] of [
      ['service ps there nosuch nix', 'there.1'],
      [`service inspect -f '{{.Spec.Name}}' there nosuch nix`, 'there'],
      [`node inspect -f '{{.Description.Hostname}}' ${second} nosuch nix`, second],
    ] as const) {
      const { code, out, err } = await one(line);
      expect({ line, code }).toEqual({ line, code: 1 });
      expect(out).toContain(shown);
      expect(err).toMatch(/no \w+ nosuch.*no \w+ nix/);
    }
  });

  it('names the replacement for a docker command that Skep lacks', async () => {
    expect(await one('system df')).toMatchObject({ code: 2, err: expect.stringContaining('skep host df') });
  });

  it('shows the swarm’s defaults for what a service does not specify', async () => {
    const format = '{{.Spec.UpdateConfig.Parallelism}} {{.Spec.TaskTemplate.RestartPolicy.Condition}}';
    await type('service create --name silent busybox sleep 1d');
    expect(await type(`service inspect -f '${format}' silent`)).toBe('1 any\n');
    expect(await type('service inspect --pretty silent')).toContain(' Monitoring Period: 5s\n');
  });

  it('accepts the unit µs in a duration', async () => {
    await type('service create --detach --name micro --update-delay 5µs bb:1 sleep 1000');
    const [{ Spec }] = JSON.parse(await type('service inspect micro'));
    expect(Spec.UpdateConfig.Delay).toBe(5_000);
  });

  it('reports what an update cannot remove because it does not exist', async () => {
    await type('service create --name open --env A=1 --label a=1 -p 8081:81 busybox sleep 1d');
    const { code, err } = await one(
      'service update --publish-rm 8081 --env-rm B --label-rm b --env-rm A --label-rm a open',
    );
    expect(code).toBe(0);
    expect([...err.matchAll(/--(\S+ \S+) removes nothing/g)].map(([, slip]) => slip).sort()).toEqual([
      'env-rm B',
      'label-rm b',
      'publish-rm 8081',
    ]);
  });

  it('accepts self in a task filter, as docker does', async () => {
    await type(`service create --name self-here --constraint node.hostname==${first} busybox sleep 1d`);
    expect(await type('service ps -q --filter node=self self-here')).not.toBe('');
  });

  it('version prints the CLI’s version when no server responds', async () => {
    const SKEP_SERVER = `http://127.0.0.1:${await reservePort()}`;
    const { code, out, err } = await skep('version', { env: { SKEP_SERVER } });
    expect(code).toBe(6);
    expect(out).toMatch(/^skep \d+\.\d+\.\d+, Node v\d+/);
    expect(err).toContain('(http or https)');
  });

  it('an unknown field is reported as a version mismatch, not as a usage error', async () => {
    const older = createServer((request, response) => {
      request.resume();
      response.setHeader('content-type', 'application/json');
      response.end(
        JSON.stringify({
          errors: [
            {
              message: 'Cannot query field "tlsInfo" on type "Node".',
              extensions: { code: 'BAD_USER_INPUT' },
            },
          ],
        }),
      );
    });
    await new Promise<void>((resolve) => older.listen(0, '127.0.0.1', resolve));
    const { port } = older.address() as AddressInfo;
    const result = await skep('node ls', { env: { SKEP_SERVER: `http://127.0.0.1:${port}` } });
    await new Promise((resolve) => older.close(resolve));
    expect(result).toMatchObject({ code: 1, out: '' });
    expect(result.err).toContain('The server has a different version');
  });

  it('standard input is waited for, however slow its writer is', async () => {
    for (const [line, text, code] of [
      [`context create slow --server ${system.server.url}`, system.server.adminKey, 0],
      ['fleet plan - --cluster one', 'skepFleet: 1\ncluster: one\nnodes: []\n', 2],
    ] as const) {
      const child = skep.start(line);
      let err = '';
      child.stderr?.setEncoding('utf8').on('data', (chunk: string) => {
        err += chunk;
      });
      const ended = new Promise((resolve) => child.once('close', resolve));
      // It sleeps in a read of its descriptor 0, or has given up.
      await until(
        () => child.exitCode !== null || /^\d+ 0x0 /.test(readFileSync(`/proc/${child.pid}/syscall`, 'utf8')),
        'it reads',
      );
      child.stdin?.end(text);
      expect(await ended, err).toBe(code);
      expect(err).not.toContain('EAGAIN');
    }
    await skep('context rm slow');
  });

  it('the error for a refused key names where the key came from', async () => {
    const { err } = await skep('node ls', { env: { SKEP_KEY: 'nonsense' } });
    await skep('context rm real');
    expect(err).toContain('Hint: The key may be wrong');
    expect(err).not.toContain('Authorization');
    expect((await skep('context show')).out).toContain('Key from:\tSKEP_KEY\n');
    await skep(`context create kept --server ${system.server.url}`, { input: system.server.adminKey });
    const none = { env: { SKEP_SERVER: '', SKEP_KEY: '' } };
    expect((await skep('context show', none)).out).toContain('Key from:\tthe context kept\n');
  });
});
