// Tests `skep preflight`: refusals, the matrix, blocking findings and a closed port.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../support/at.ts';
import { engines, enginesLabel } from '../support/engines.ts';
import { closePort, getFirewallSkipReason } from '../support/firewall.ts';
import { createPerform } from '../support/perform.ts';
import { type CliRunner, createAdminCli } from '../support/skep.ts';
import { type System, startSystem } from '../support/system.ts';
import { until } from '../support/until.ts';

const isReal = engines.kind === 'real';
const whyNotClosed = isReal ? getFirewallSkipReason() : 'simulated hosts have no ports';

describe(`skep preflight, on ${enginesLabel}`, () => {
  let system: System;
  let skep: CliRunner;
  let viewer: { env: NodeJS.ProcessEnv };
  let [first, second, third] = ['', '', ''];

  const readOperations = async (): Promise<Record<string, any>[]> => {
    const { operations } = await system.graphql(
      '{ operations(filter: { action: "preflight" }) { edges { node { id reason cluster { id } targets { name } readiness { ready links { result } } } } } }',
    );
    return operations.edges.map(({ node }: any) => node);
  };
  const lines = (out: string, from: string, to: string): string[] | undefined =>
    out
      .split('\n')
      .find((line) => new RegExp(`^${from} +${to} `).test(line))
      ?.split(/ +/);

  beforeAll(async () => {
    system = await startSystem({ engines, hosts: 3 });
    skep = createAdminCli(system);
    [first, second, third] = system.members.map(({ host }) => host.hostname) as [string, string, string];
    const perform = createPerform(system.server.url, system.server.adminKey);
    const { payload } = await perform('createApiKey', { name: 'looks', role: 'VIEWER' });
    viewer = { env: { SKEP_KEY: payload.key } };
  });
  afterAll(() => system?.stop());

  it('is refused for a typo, an unknown target, or a missing permission', async () => {
    for (const [line, code, message] of [
      ['preflight nosuch', 1, 'Error: There is no host nosuch.'],
      [`preflight ${first} ${first}`, 2, 'names a host twice'],
      ['preflight --role leader', 2, "Unknown value 'leader'; use worker or manager."],
      ['preflight --advertise-addr 10.0.0.1', 2, "'10.0.0.1' has no host."],
      [`preflight ${first} --advertise-addr ${second}=10.0.0.1`, 2, 'not one of the checked hosts'],
      ['preflight --data-path-port 80', 2, 'BAD_USER_INPUT'],
      ['preflight --cluster nosuch', 1, 'There is no cluster nosuch.'],
    ] as const) {
      const result = await skep(line);
      expect({ line, ...result }).toMatchObject({ line, code, out: '' });
      expect(result.err).toContain(message);
    }
    expect(await skep('preflight', viewer)).toMatchObject({ code: 5, out: '' });
    expect(await readOperations()).toEqual([]);
  });

  it('a dry run probes nothing', async () => {
    const { code, out } = await skep('preflight --dry-run');
    expect({ code, out }).toMatchObject({ code: 0 });
    expect(out).toContain('Dry run: preflight would run');
    expect(await readOperations()).toEqual([]);
  });

  // Of simulated hosts no port can be tested, and that is not taken for open.
  const proven = isReal ? 0 : 7;

  it('prints the matrix of all hosts outside a swarm, which is stored with the operation', async () => {
    const { code, out, err } = await skep("preflight --reason 'three new machines'");
    expect(code, err).toBe(proven);
    const result = isReal ? 'open' : 'untestable';
    expect(out).toMatch(/^HOST +ADDRESS +DATA PATH +ENGINE +CLOCK +MTU$/m);
    expect(out).toMatch(/^FROM +TO +.*7946\/udp/m);
    for (const [from, to] of [
      [first, second],
      [third, first],
    ] as const)
      expect(lines(out, from, to)).toEqual([from, to, result, result, result, result, 'untestable']);
    expect(out).toContain('No blocking problems found.');
    expect(out.includes('Connections that could not be tested: 12.')).toBe(!isReal);
    const [operation] = await readOperations();
    expect(operation).toMatchObject({
      reason: 'three new machines',
      cluster: null,
      readiness: { ready: isReal },
    });
    expect(operation?.targets.map(({ name }: any) => name).sort()).toEqual([first, second, third].sort());
  });

  it('prints JSON, and in quiet mode only what is not proven to be open', async () => {
    const { out } = await skep(`preflight ${first} ${second} --format json`);
    expect(JSON.parse(out)).toMatchObject({
      readiness: { ready: isReal, hosts: [{ name: first }, { name: second }] },
      operation: { state: 'SUCCEEDED' },
    });
    expect(await skep(`preflight ${first} ${second} -q`)).toMatchObject({
      code: proven,
      out: isReal ? '' : expect.stringContaining(`${first} ${second} 7946/tcp`),
    });
  });

  it('4: not waited for', async () => {
    const { code, out, err } = await skep(`preflight ${first} ${second} --no-wait`);
    expect({ code, out }).toEqual({ code: 4, out: '' });
    const [, id] = /skep op wait (\S+);/.exec(err) ?? [];
    expect(await skep(`op wait ${id}`)).toMatchObject({ code: 0 });
  });

  it('4: with --quiet, prints the id of the operation that was not waited for', async () => {
    const { code, out } = await skep(`preflight ${first} ${second} --no-wait --quiet`);
    expect({ code, out }).toEqual({ code: 4, out: expect.stringMatching(/^[\da-f-]{36}\n$/) });
    expect(await skep(`op wait ${out.trim()}`)).toMatchObject({ code: 0 });
  });

  it('7: prints blocking findings with their remedies', async () => {
    const { code, out } = await skep(`preflight ${first} ${second} --advertise-addr ${first}=203.0.113.5`);
    expect(code).toBe(7);
    expect(out).toMatch(
      new RegExp(`^BLOCKS ADDRESS_NOT_LOCAL: host ${first} .*\n  if the address is right`, 'm'),
    );
    expect(out).toContain('Not ready for a swarm');
  });

  it.skipIf(whyNotClosed !== null)(
    `7: a port that is closed stands out, and is all that -q prints${whyNotClosed ? ` (skipped: ${whyNotClosed})` : ''}`,
    async () => {
      const [one, two] = [at(system.members, 0).host, at(system.members, 1).host];
      const open = await closePort(two, { from: one.address, port: 7_946, protocol: 'udp', target: 'DROP' });
      try {
        const { code, out } = await skep(`preflight ${first} ${second}`);
        expect(code).toBe(7);
        expect(lines(out, first, second)).toContain('FILTERED');
        expect(out).toContain('Closed connections: 1.');
        expect(await skep(`preflight ${first} ${second} -q`)).toMatchObject({
          code: 7,
          out: `${first} ${second} 7946/udp\n`,
        });
      } finally {
        await open();
      }
    },
  );

  it('with a swarm, probes a named host against its members', async () => {
    const id = await until(async () => {
      const { code } = await skep(`swarm init --host ${first}`);
      return code === 0 ? (await skep('cluster ls -q')).out.trim() : undefined;
    }, 'there is a swarm');
    const { out, code, err } = await skep(`preflight ${second}`);
    expect(code, err).toBe(proven);
    expect(lines(out, second, first)).toBeDefined();
    const [operation] = await readOperations();
    expect(operation).toMatchObject({ cluster: { id }, targets: [{ name: second }] });
  });
});
