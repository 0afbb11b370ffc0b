// Tests that `skep` prints warnings before a change, and when it asks, in a real pseudo-terminal.
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { readContexts, writeContexts } from '../../cli/contexts.ts';
import { at } from '../support/at.ts';
import { callDocker } from '../support/docker.ts';
import { type CliRunner, createAdminCli, createCliRunner } from '../support/skep.ts';
import { type System, startSystem } from '../support/system.ts';
import { answerIfAsked, runInTerminal } from '../support/terminal.ts';
import { until } from '../support/until.ts';

describe('warnings and questions of skep, on SIMULATED engines', () => {
  let system: System;
  let skep: CliRunner;
  const restart = 'service update --force shop_db';

  const run = async (line: string, input = ''): Promise<string> => {
    const { code, out, err } = await skep(line, { input });
    expect(code, err).toBe(0);
    return out.trim();
  };
  const type = (line: string, answer = 'n\r', env = skep.env) =>
    answerIfAsked(runInTerminal({ env }, line), answer);
  const countWarnings = (output: string): number => output.split('(LOCAL_DATA)').length - 1;
  const findDatabaseNode = (): Promise<string> =>
    run("service ps shop_db --filter desired-state=running --format '{{.Node}}'");
  const readSpecs = async (): Promise<unknown[]> => {
    const read = (path: string) => callDocker<{ Spec: unknown }[]>(at(system.members, 0).host, 'GET', path);
    return [...(await read('/services')), ...(await read('/nodes'))].map(({ Spec }) => Spec);
  };
  const prepareDeployment = (release: number, hasWeb = true): string => {
    const file = join(system.dir, 'stack.yml');
    const web = {
      image: 'bb:1',
      command: 'sleep 86400',
      stop_grace_period: '1s',
      deploy: { update_config: { monitor: '1s' } },
    };
    const db = { ...web, environment: [`RELEASE=${release}`], volumes: ['data:/data'] };
    writeFileSync(file, JSON.stringify({ services: hasWeb ? { web, db } : { db }, volumes: { data: {} } }));
    return `stack deploy --resolve-image never -c ${file} shop`;
  };

  beforeAll(async () => {
    system = await startSystem({ engines: { kind: 'simulated', version: '28.5', speed: 10 } });
    await system.formSwarm();
    skep = createCliRunner(system.dir, {});
    const { url, adminKey } = system.server;
    await run(`context create new --server ${url}`, adminKey);
    const { current, contexts } = readContexts(skep.env);
    const old = { server: url, key: adminKey, cluster: null, on: null };
    writeContexts(skep.env, { current, contexts: { ...contexts, old } });
    await run(`node promote ${system.members.map(({ host }) => host.hostname).join(' ')}`);
    await run(prepareDeployment(1));
  });
  afterAll(() => system?.stop());

  it.each<[string, () => string | Promise<string>]>([
    ['a quiet service update', () => `${restart} --quiet`],
    ['a deployment', () => prepareDeployment(2)],
    ['a maintenance', async () => `maintenance roll ${await findDatabaseNode()} --proceed none`],
  ])('warns and asks before %s, and changes nothing by default', async (_, getLine) => {
    const before = await readSpecs();
    const { code, output } = await type(await getLine(), '\r');
    expect(output).toMatch(/shop_db.*\(LOCAL_DATA\).*Continue\?.*DECLINED/s);
    expect(code).toBe(3);
    expect(await readSpecs()).toEqual(before);
  });

  it.each<[string, string, () => string | Promise<string>]>([
    ['stack rm', 'shop_db, shop_web', () => 'stack rm shop'],
    ['stack rm --detach', 'shop_db, shop_web', () => 'stack rm shop --detach'],
    ['service rm', 'shop_web', () => 'service rm shop_web'],
    ['service scale', 'shop_web', () => 'service scale shop_web=0'],
    ['service update', 'shop_web', () => 'service update --replicas 0 shop_web'],
    ['a constraint', 'shop_web', () => 'service update --constraint-add node.labels.no==node shop_web'],
    ['stack deploy --prune', 'shop_web', () => `${prepareDeployment(1, false)} --prune`],
    ['a maintenance', 'shop_db', async () => `maintenance roll ${await findDatabaseNode()} --graceful`],
    ['cluster dissolve', 'shop_db, shop_web', () => 'cluster dissolve test --confirm test'],
    [
      'an overridden drain',
      'shop_db, shop_web',
      () =>
        `drain ${system.members.map(({ host }) => host.hostname).join(' ')} --override last-active-node --reason test`,
    ],
  ])('asks before %s stops %s', async (_, names, getLine) => {
    const before = await readSpecs();
    const { code, output } = await type(await getLine());
    expect(output).toContain(`This stops ${names}. Continue? [y/N]`);
    expect(code).toBe(3);
    expect(await readSpecs()).toEqual(before);
  });

  it('stops a service without a question for a script or with --yes, and asks before an undo stops it', async () => {
    await run('service scale shop_web=0');
    await run('service scale shop_web=1');
    const undo = `op undo ${await run('op ls -n 1 -q')}`;
    expect((await type(undo)).output).toContain('This stops shop_web. Continue?');
    expect(await type(`${undo} --yes`)).toMatchObject({ code: 0, wasAsked: false });
    expect(await type('service scale shop_web=1')).toMatchObject({ code: 0, wasAsked: false });
  });

  it.each([
    ['Ctrl-C', '\x03'],
    ['Ctrl-D', '\x04'],
  ])('changes nothing after %s', async (_, key) => {
    const before = await readSpecs();
    expect(await type(restart, key)).toMatchObject({ code: 130, wasAsked: true });
    expect(await readSpecs()).toEqual(before);
  });

  it('makes a confirmed change, without repeating the warning', async () => {
    const before = await readSpecs();
    const { code, wasAsked, output } = await type(prepareDeployment(3), 'YES\r');
    expect([code, wasAsked, countWarnings(output)], output).toEqual([0, true, 1]);
    expect(await readSpecs()).not.toEqual(before);
  });

  it('marks the warning for other clients', async () => {
    const { drainNodes } = await system.graphql(
      'mutation($input: DrainNodesInput!) { drainNodes(input: $input) { warnings { code requiresConfirmation } } }',
      { input: { nodes: [await findDatabaseNode()], dryRun: true } },
    );
    expect(drainNodes.warnings).toContainEqual({ code: 'LOCAL_DATA', requiresConfirmation: true });
    expect(drainNodes.warnings).toContainEqual({ code: 'SERVICE_GAP', requiresConfirmation: false });
  });

  it('does not ask about a harmless or a refused change', async () => {
    expect(await type('service update --force shop_web')).toMatchObject({ code: 0, wasAsked: false });
    expect(await type(`drain --graceful ${await findDatabaseNode()}`)).toMatchObject({
      code: 3,
      wasAsked: false,
    });
  });

  it.each<[string, string, () => NodeJS.ProcessEnv]>([
    ['with --yes', '--yes', () => skep.env],
    ['with a context of an earlier version', '--context old', () => skep.env],
    ['in CI', '', () => ({ ...skep.env, CI: 'true' })],
    ['without a context', '', () => createAdminCli(system).env],
  ])('only warns %s', async (_, flags, getEnv) => {
    const { code, wasAsked, output } = await type(`${restart} ${flags}`, 'n\r', getEnv());
    expect([code, wasAsked, countWarnings(output)], output).toEqual([0, false, 1]);
  });

  it('asks with a context of an earlier version only after it opts in', async () => {
    await run(`context create old --replace --server ${system.server.url}`, system.server.adminKey);
    expect(await run('context show old')).toContain('Confirm:\tno');
    await run('context update old --confirm');
    expect(await type(`${restart} --context old`)).toMatchObject({ code: 3, wasAsked: true });
  });

  it('warns a script once, while its maintenance still runs', async () => {
    const child = skep.start(`maintenance roll ${await findDatabaseNode()}`);
    const closed = once(child, 'close');
    let output = '';
    child.stderr?.setEncoding('utf8').on('data', (text: string) => {
      output += text;
    });
    await until(() => output.includes('0 of 1 nodes'), 'the progress is shown');
    const firstOutput = output;
    await until(async () => (await run('maintenance show -q')) !== '', 'the node waits');
    await run('maintenance proceed');
    expect(await closed).toEqual([0, null]);
    expect(firstOutput).toMatch(/\(LOCAL_DATA\).*0 of 1 nodes/s);
    expect(countWarnings(output)).toBe(1);
  });
});
