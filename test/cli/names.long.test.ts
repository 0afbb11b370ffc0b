// How `skep` resolves and completes names, and shows which one is meant: host names, letter case, domains and typos.
import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { commandByMutation } from '../../cli/cli-wording.ts';
import { translateLegacyText } from '../../cli/legacy-wording.ts';
import { createProgram } from '../../cli/program.ts';
import { at } from '../support/at.ts';
import { changeNode, readNode } from '../support/docker.ts';
import { createEngineApi } from '../support/engine-api.ts';
import {
  type RewordingProxy,
  reword,
  startRewordingProxy,
  undoRewording,
} from '../support/rewording-proxy.ts';
import { type CliRunner, createAdminCli } from '../support/skep.ts';
import { type Member, type System, startSystem } from '../support/system.ts';
import { until } from '../support/until.ts';

describe('names, on SIMULATED engines', () => {
  let system: System;
  let skep: CliRunner;
  let ids: string[];
  const member = (index: number): Member => at(system.members, index);
  const name = (index: number): string => member(index).host.hostname;

  beforeAll(async () => {
    system = await startSystem({
      engines: { kind: 'simulated', version: '28.5', speed: 8 },
      // As on every member of a swarm, whose first address is that of a bridge.
      agentEnv: ({ address }) => ({ SKEP_AGENT_ADDRESSES: `172.17.0.1/16,${address}/24` }),
    });
    skep = createAdminCli(system);
    await system.formSwarm();
    ids = await Promise.all(
      system.members.map(async ({ host }) => (await createEngineApi(host).get('/info')).Swarm.NodeID),
    );
    expect(await skep(`host rename ${name(1)} br5`)).toMatchObject({ code: 0 });
  });
  afterAll(() => system?.stop());

  it('finds a node by the name of its host, in other letter case, and with or without a domain', async () => {
    for (const input of ['br5', 'BR5', name(1).toUpperCase(), `${name(1)}.example.com`]) {
      const { code, out, err } = await skep(`drain ${input} --dry-run`);
      expect({ said: input, code, err }).toEqual({ said: input, code: 0, err: '' });
      expect(out).toContain(`Node: ${name(1)} (${ids[1]})`);
    }
    expect(await skep('host rename BR5 br5')).toMatchObject({ code: 0 });
  });

  it('finds a host by its name, although that is the hostname of another', async () => {
    expect(await skep(`host rename ${name(2)} ${name(1)}`)).toMatchObject({ code: 0 });
    expect(await skep(`host inspect -q ${name(1)}`)).toMatchObject({ out: `${member(2).hostId}\n` });
    expect(await skep(`host rename ${name(1)} ${name(2)}`)).toMatchObject({ code: 0 });
  });

  it('a dry run shows which node an id prefix resolves to', async () => {
    const { out } = await skep(`drain ${ids[2]?.slice(0, 6)} --dry-run`);
    expect(out).toContain(`Node: ${name(2)} (${ids[2]})`);
    expect(out).toContain('Dry run: skep drain would run. Nothing was changed.');
  });

  it('suggests what was probably meant', async () => {
    expect((await skep(`drain ${name(2)}x`)).err).toContain(`did you mean ${name(2)}?`);
    expect((await skep(`drain ${name(1)},${name(2)}`)).err).toContain(
      `Separate names with spaces: ${name(1)} ${name(2)}`,
    );
  });

  describe('of services and stacks', () => {
    let asTeam: { env: NodeJS.ProcessEnv };
    const complete = async (line: string, options = {}): Promise<string[]> =>
      ((await skep(`complete -- ${line}`, options)).out.match(/^.+(?=\t)/gm) ?? []).toSorted();

    beforeAll(async () => {
      for (const stack of ['blog', 'shop']) {
        const input = 'services: { web: { image: "bb:1", deploy: { replicas: 0 } } }';
        expect(await skep(`stack deploy -c - ${stack}`, { input })).toMatchObject({ code: 0 });
      }
      asTeam = { env: { SKEP_KEY: (await skep('key create team --grant operator:stack=shop')).out.trim() } };
    });

    // Completion gives up after a short time, so a busy machine may need several attempts.
    it.each([
      ["service logs -f ''", ['blog_web', 'shop_web']],
      ['service scale blog_web=1 s', ['shop_web=']],
      ["stack deploy -c stack.yml ''", ['blog', 'shop']],
      ['key create ci --for-stack b', ['blog']],
      ["service update shop_web ''", []],
      ["stack rm --cluster other ''", []],
    ])('completes %s', (line, names) =>
      expect.poll(() => complete(line), { timeout: 60_000 }).toEqual(names),
    );

    it('completes only its own for a key for stacks', async () => {
      await expect.poll(() => complete("service ps ''", asTeam), { timeout: 60_000 }).toEqual(['shop_web']);
      await expect.poll(() => complete("stack ps ''", asTeam), { timeout: 60_000 }).toEqual(['shop']);
    });

    it.each(['logs web', 'scale web=2'])(
      'service %s suggests the full names that the key may see',
      async (line) => {
        const suggests = (names: string) => ({
          code: 1,
          err: expect.stringContaining(`Hint: Did you mean ${names}?`),
        });
        expect(await skep(`service ${line}`)).toMatchObject(suggests('blog_web or shop_web'));
        expect(await skep(`service ${line}`, asTeam)).toMatchObject(suggests('shop_web'));
      },
    );

    it.each([
      ['service logs shop-web', 'shop_web'],
      ['stack rollback shpo', 'shop'],
      ['stack ps shpo', 'shop'],
    ])('%s suggests the name with the closest spelling', async (line, name) => {
      expect((await skep(line)).err).toContain(`Did you mean ${name}?`);
    });

    it.each([
      ['rollback shp', 3],
      ['rollback shp --to 2', 3],
      ['rollback shp --dry-run', 3],
      ['history shp', 1],
      ['pause shp', 1],
    ])('stack %s says that the stack does not exist', async (line, code) => {
      expect(await skep(`stack ${line}`)).toMatchObject({
        code,
        err: expect.stringMatching(/there is no stack shp.*skep stack ls/is),
      });
    });

    it.each(['deploy -c -', 'deploy --dry-run -c -', 'rollback', 'history'])(
      'stack %s tells a team that its grants lack the stack, whether or not it exists',
      async (line) => {
        const options = { ...asTeam, input: 'services: { web: { image: "bb:1" } }' };
        for (const stack of ['blog', 'nosuch'])
          expect(await skep(`stack ${line} ${stack}`, options)).toMatchObject({
            code: 1,
            err: expect.stringMatching(/your grants do not include th\w+ stack.*skep whoami/is),
          });
      },
    );

    it('prints an unknown name as it was typed', async () => {
      expect((await skep('service rm mail-redeliver')).err).toMatch(
        /no service mail-redeliver\n.*skep service ls/,
      );
    });

    it.each([
      ['service restart shop_web', 'Use skep service update --force SERVICE'],
      ['logs -f shop_web', 'Use skep service logs SERVICE'],
    ])('%s names the command to use', async (line, hint) => {
      expect(await skep(line)).toMatchObject({ code: 2, err: expect.stringContaining(`Hint: ${hint}`) });
    });
  });

  describe('in warnings and refusals', () => {
    let proxy: RewordingProxy;
    const keys: Record<string, string> = {};

    beforeAll(async () => {
      proxy = await startRewordingProxy(system.server.url);
      keys.admin = system.server.adminKey;
      keys.viewer = (await skep('key create reader --role viewer')).out.trim();
      keys.team = (await skep('key create shop-team --grant operator:stack=shop')).out.trim();
    });
    afterAll(() => proxy?.close());

    const hideIds = (output: string): string => output.replace(/[\da-f]{8}-[\da-f-]{27}/g, 'ID');

    /** Runs a command directly and with reworded messages, which must change nothing but the words. */
    const runBothWays = async (line: string, caller: string, input = ''): Promise<string> => {
      const env = { SKEP_KEY: keys[caller] };
      const direct = await skep(line, { env, input });
      const reworded = await skep(line, { env: { ...env, SKEP_SERVER: proxy.url }, input });
      expect(reworded.err).toContain(reword(' '));
      expect({
        code: reworded.code,
        out: undoRewording(reworded.out),
        err: hideIds(undoRewording(reworded.err)),
      }).toEqual({ ...direct, err: hideIds(direct.err) });
      return direct.err;
    };

    it.each([
      [
        'admin',
        'network rm nosuch',
        /^Error: .*nosuch.*\nHint: List networks: skep network ls\n(.*\n)?Code: NOT_FOUND/,
      ],
      [
        'admin',
        'node rm br5',
        /\nHint: .*: skep swarm leave --host br5\nHint: .*: skep node rm --force \w+\n.*\nCode: NODE_NOT_DOWN \(REFUSED\)\n$/,
      ],
      [
        'admin',
        'swarm update --autolock --dry-run',
        /\(UNLOCK_KEY_TO_KEEP\)\nHint: .*: skep swarm unlock-key/,
      ],
      [
        'viewer',
        'drain br5',
        /^Error: Cannot run skep drain: this requires the permission node:availability\n/,
      ],
      ['viewer', 'key ls', /^Error: Cannot run skep key ls: this requires the permission key:admin\n/],
      [
        'team',
        'cluster ls',
        /^Error: Cannot run skep cluster ls: this requires the permission cluster:read for a whole cluster/,
      ],
      [
        'team',
        'host ls',
        /^Error: Cannot run skep host ls: this requires the permission host:read for a whole cluster/,
      ],
    ])('as %s, %s names commands however the server words it', async (caller, line, expected) =>
      expect(await runBothWays(line, caller)).toMatch(expected),
    );

    it('derives the override from the guards, and states the risk once', async () => {
      const err = await runBothWays(`drain ${ids.join(' ')} --dry-run`, 'admin');
      expect(err).toMatch(
        /\nTo do it anyway: --override last-active-node\S* --reason '…'\nCode: LAST_ACTIVE_NODE.* \(REFUSED\)\n$/,
      );
      const lines = err.split('\n').filter(Boolean);
      expect(lines).toEqual([...new Set(lines)]);
    });

    it('suggests a command for what a fleet document cannot set', async () => {
      const input = `skepFleet: 1\ncluster: test\nservices:\n  - { name: probe, image: "bb:1", env: [A=1] }\n`;
      expect(await runBothWays('fleet plan -', 'admin', input)).toContain(': skep service update --env-add');
    });

    it('prints the same JSON as before', async () => {
      const { failure } = JSON.parse((await skep('node rm br5 --format json')).out);
      expect(Object.keys(failure)).toEqual(['code', 'message', 'hint', 'retryable']);
    });
  });

  it('removes a label with an empty key, which Docker allows', async () => {
    const { host } = member(0);
    await changeNode(host, ids[2] ?? '', () => ({ Labels: { '': 'x', zone: 'b' } }));
    expect(await skep(`node update --label-rm '' ${name(2)}`)).toMatchObject({ code: 0, err: '' });
    expect((await readNode(host, ids[2] ?? '')).Spec.Labels).toEqual({ zone: 'b' });
  });

  it('lists more records and operations than a page holds', async () => {
    for (let index = 0; index < 105; index += 1)
      await system.graphql(
        'mutation($id: ID!) { renameHost(input: { id: $id, name: "br5", waitSeconds: 60 }) { id } }',
        { id: member(1).hostId },
      );
    for (const line of ['audit', 'op ls']) {
      const { code, out } = await skep(`${line} -n 103 --quiet`);
      expect({ line, code, count: new Set(out.trim().split('\n')).size }).toEqual({
        line,
        code: 0,
        count: 103,
      });
    }
    expect(await skep('cluster what-if --limit 5000')).toMatchObject({ code: 0 });
  });

  it('lists the address of the node, not that of a bridge', async () => {
    const { out } = await skep('host ls');
    for (const { host } of system.members) expect(out).toContain(`   ${host.address}   `);
    expect(out).not.toContain('172.17.0.1');
  });

  it('shows which node of two with one name is alive, and which one to remove', async () => {
    const { JoinTokens } = await createEngineApi(member(0).host).get('/swarm');
    await createEngineApi(member(2).host).post('/swarm/leave');
    await createEngineApi(member(2).host).post('/swarm/join', {
      ListenAddr: '0.0.0.0:2377',
      JoinToken: JoinTokens.Worker,
      RemoteAddrs: [`${member(0).host.address}:2377`],
    });
    const now = (await createEngineApi(member(2).host).get('/info')).Swarm.NodeID;
    const page = await until(async () => {
      const { out } = await skep('cluster show');
      return out.includes('is safe to remove') ? out : null;
    }, 'the old node is left over');
    expect(page).toContain(`node ${ids[2]} is safe to remove`);
    expect(page).toContain(`skep decommission ${ids[2]}`);
    expect((await skep(`drain ${name(2)} --dry-run`)).out).toContain(`Node: ${name(2)} (${now})`);
  });

  it('refuses a hostname that the nodes of two hosts have, and lists them', async () => {
    const { NodeID } = (await createEngineApi(member(2).host).get('/info')).Swarm;
    await member(1).host.rename(name(2));
    const { err } = await until(async () => {
      const result = await skep(`drain ${name(2)} --dry-run`);
      return result.code === 2 ? result : null;
    }, 'the hostname is ambiguous');
    expect(err).toContain(`${ids[1]} (${name(2)}, READY, WORKER, host br5, `);
    expect(err).toContain(`${NodeID} (${name(2)}, READY, WORKER, `);
  });

  it('removes neither node if a name is the hostname of an old one and the host of a live one', async () => {
    const oldName = name(2);
    await member(1).host.rename('other');
    await member(2).host.rename('store');
    await until(async () => {
      const { out } = await skep('node ls');
      return out.includes('other') && out.includes('store');
    }, 'both nodes are renamed');
    const { code, err } = await skep(`decommission ${oldName}`);
    expect(code, err).toBe(2);
    expect(err).toContain(`(store, READY, WORKER, host ${oldName}, `);
    expect(err).toContain(`skep node rm ${ids[2]}`);
  });
});

describe('the server’s messages', () => {
  const schema = readFileSync(new URL('../../schema.graphql', import.meta.url), 'utf8');
  const mutations = [
    ...(/^type Mutation \{\n(.*?)^\}/ms.exec(schema)?.[1]?.matchAll(/^ {2}(\w+)\(/gm) ?? []),
  ];

  it('have a command for each mutation that has one', async () => {
    expect(mutations.map(([, name]) => name).toSorted()).toEqual(Object.keys(commandByMutation).toSorted());
    const program = await createProgram({
      exit: { status: 'succeeded' },
      signal: new AbortController().signal,
      env: {},
    });
    for (const line of Object.values(commandByMutation)) {
      if (line === null) continue;
      const [first, second] = line.split(' ');
      const group = program.commands.find((command) => command.name() === first);
      expect(group, line).toBeDefined();
      if (second)
        expect(
          group?.commands.map((command) => command.name()),
          line,
        ).toContain(second);
    }
  });

  it.each([
    ['unlockHosts(hosts: ["host_1"])', 'skep swarm unlock --host host_1'],
    ['leaveSwarm first', 'skep swarm leave first'],
    [
      'web-1: leaveSwarm by force (host host_1), removeNodes',
      'web-1: skep swarm leave --force (host host_1), skep node rm',
    ],
    ['give unlockKey, from where it is kept', 'give it with --unlock-key-file, from where it is kept'],
    [
      'rotateJoinToken(role: WORKER); members are not touched',
      'skep swarm join-token --rotate worker; members are not touched',
    ],
    ['turn it on with updateCluster(autolock: true)', 'turn it on with skep swarm update --autolock'],
    [
      'to do it anyway, use override: [LOCAL_DATA, HOSTS_SKEP] with a reason',
      'to do it anyway, use --override local-data,hosts-skep with a reason',
    ],
    ['a preflight says more', 'a preflight says more'],
  ])('%s', (input, expected) => expect(translateLegacyText(input)).toBe(expected));
});
