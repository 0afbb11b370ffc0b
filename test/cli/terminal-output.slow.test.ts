// Tests what `skep` prints for a person in a real pseudo-terminal, and that scripts still get Docker's output.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { type CliRunner, createAdminCli, skepFile } from '../support/skep.ts';
import { type System, startSystem } from '../support/system.ts';
import { runInTerminal, spawnInTerminal } from '../support/terminal.ts';
import { until } from '../support/until.ts';

/** A slow change draws a bar, from saving the cursor until it erases its line. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: the pattern is meant to match escape sequences
const progressBar = /\u001b7.*?\u001b\[2K/gs;

const green = (text: string): string => `\x1b[32m${text}\x1b[39m`;

describe('the output of skep, on SIMULATED engines', () => {
  let system: System;
  let skep: CliRunner;
  /** The node with the database's data, and an empty one. */
  const dbNode = 'calm2';
  const spare = 'calm3';

  const run = async (line: string): Promise<string> => {
    const { code, out, err } = await skep(line);
    expect(code, err).toBe(0);
    return out.trim();
  };
  /** Runs a line of a shell in a terminal, by default without colours. */
  const type = async (line: string, env: NodeJS.ProcessEnv = { NO_COLOR: '1' }) => {
    const script = `skep() { '${process.execPath}' '${skepFile}' "$@"; }; ${line}`;
    const terminal = spawnInTerminal(['sh', '-c', script], { ...skep.env, ...env });
    const code = await terminal.exitCode;
    const output = terminal.output().replace(progressBar, '');
    return { code, output: output.replaceAll('\r\n', '\n').trimEnd() };
  };

  beforeAll(async () => {
    system = await startSystem({
      engines: { kind: 'simulated', version: '28.5', speed: 10 },
      prefix: 'calm',
    });
    await system.formSwarm();
    skep = createAdminCli(system);
    const file = join(system.dir, 'stack.yml');
    const db = {
      image: 'bb:1',
      command: 'sleep 86400',
      volumes: ['data:/data'],
      deploy: { update_config: { monitor: '1s' } },
    };
    const web = { image: 'bb:1', deploy: { replicas: 0 } };
    writeFileSync(file, JSON.stringify({ services: { db, web }, volumes: { data: {} } }));
    await run(`node update --availability pause calm1 ${spare}`);
    await run(`stack deploy --resolve-image never -c ${file} shop`);
    await run(`node activate calm1 ${spare}`);
    await run('cluster adopt --protect-data');
  });
  afterAll(() => system?.stop());

  it('summarizes a drain, an activation and a change of labels', async () => {
    const readSpec = async () => JSON.parse(await run(`node inspect --format '{{json .Spec}}' ${spare}`));
    expect(await type(`skep node drain ${spare}`)).toEqual({ code: 0, output: `Drained ${spare}.` });
    expect(await readSpec()).toMatchObject({ Availability: 'drain' });
    expect(await type(`skep node activate ${spare}`)).toEqual({ code: 0, output: `Activated ${spare}.` });
    expect((await type(`skep node activate ${spare}`)).output).toBe(
      `Asked to activate ${spare}, which changed nothing.`,
    );
    expect(await skep(`node label ${spare} old=1 url=a=b`)).toEqual({ code: 0, out: `${spare}\n`, err: '' });
    expect((await type(`skep node label ${spare} --rm old`)).output).toBe(
      `Removed the label old=1 from ${spare}.`,
    );
    const { Availability, Labels } = await readSpec();
    expect([Availability, Labels]).toEqual(['active', { url: 'a=b' }]);
  });

  it.each([`${spare} ssd`, `${spare} zone=a ssd`, 'zone=a'])('rejects skep node label %s', async (args) => {
    expect(await skep(`node label ${args}`)).toMatchObject({
      code: 2,
      err: expect.stringContaining('NODE KEY=VALUE'),
    });
  });

  it.each([100, 40])('prints the whole instruction for a go-ahead once, in %i columns', async (columns) => {
    const instruction = `${spare} is drained; when its maintenance is done, run: skep maintenance proceed ${spare}\r\n`;
    const terminal = runInTerminal(skep, `maintenance roll ${spare} --yes`, [columns, 24]);
    await until(() => terminal.output().includes(instruction), 'the instruction is printed', 30_000);
    await run(`maintenance proceed ${spare}`);
    expect(await terminal.exitCode).toBe(0);
    const [before = '', ...rest] = terminal.output().split(instruction);
    expect(rest).toHaveLength(1);
    // The bar turns line wrapping off while it is drawn.
    expect(before.lastIndexOf('\x1b[?7h')).toBeGreaterThanOrEqual(before.lastIndexOf('\x1b[?7l'));
  });

  it('keeps the id of a new object, and a secret', async () => {
    const { output } = await type('skep network create -d overlay front');
    expect(output).toBe(
      `Created the network front.\nID: ${await run("network inspect --format '{{.Id}}' front")}`,
    );
    expect((await type('skep key create ci --role viewer')).output).toMatch(/ UTC\..*\nskep_key_\S+$/);
  });

  it.each([
    ['into a variable', 'name=$(skep node label calm1 a=1); echo "$name"'],
    ['with --quiet', 'skep node label calm1 a=2 --quiet'],
    ['with --format', 'skep node update --label-add a=3 calm1 --format table'],
    ['in CI', 'export CI=true; skep node label calm1 a=4'],
  ])('prints the bare name %s', async (_, line) => {
    expect(await type(line, {})).toEqual({ code: 0, output: 'calm1' });
  });

  it('summarizes the change of a key that is limited to a stack', async () => {
    const key = await run('key create team --grant operator:stack=shop');
    expect(await type('skep service update --force shop_web', { SKEP_KEY: key })).toEqual({
      code: 0,
      output: 'Updated shop_web.',
    });
  });

  it('shortens a refusal, and says what --verbose adds', async () => {
    const short = await type(`skep node drain ${dbNode}`);
    expect(short.output.split('\n')).toEqual([
      'Error: shop_db would start without its data',
      `  shop_db starts on another node without its data: volume shop_data on ${dbNode}`,
      '',
      'Keep shop_db with its data:',
      `  skep service pin shop_db --host ${dbNode}`,
      "To do it anyway: --override protected-data --reason '…'",
      '',
      'Code: PROTECTED_DATA. Add --verbose to see 3 more steps and 1 warning.',
    ]);
    expect(await type(`name=$(skep node drain ${dbNode})`)).toEqual(short);

    const piped = await skep(`node drain ${dbNode}`);
    const withoutId = (text: string): string => text.replace(/Operation: \S+/, '').trimEnd();
    expect([short.code, piped.code, piped.err.match(/^Hint: /gm)?.length]).toEqual([3, 3, 4]);
    for (const rest of ['--verbose', '2>&1 | cat'])
      expect(withoutId((await type(`skep node drain ${dbNode} ${rest}`)).output)).toBe(withoutId(piped.err));
  });

  it('shows every safety check of a refusal', async () => {
    const line = `drain calm1 ${dbNode} ${spare} --parallel --dry-run`;
    const listCauses = (text: string) => text.match(/^(Error|To do it anyway): .*/gm);
    const causes = listCauses((await type(`skep ${line}`)).output);
    expect(causes?.length).toBeGreaterThan(2);
    expect(causes).toEqual(listCauses((await skep(line)).err));
  });

  it('keeps a warning about data that is not the cause of the refusal', async () => {
    await run('cluster adopt --no-protect-data');
    const { code, output } = await type(`skep drain ${dbNode} calm1 ${spare} --dry-run`);
    expect(code).toBe(3);
    expect(output).toMatch(/^Error: no active node.*\nWarning: shop_db .*(LOCAL_DATA|SERVICE_STOPS)/s);
  });

  it('prints one sentence for each operation, and the records on request', async () => {
    await run(`node label ${dbNode} zone=a --reason 'new rack'`);
    expect((await type('skep audit -n 1')).output).toMatch(
      /^\d{4}-\d\d-\d\d \d\d:\d\d UTC {2}first admin added the label zone=a to calm2: "new rack"$/,
    );
    const records = await run('audit -n 2');
    expect(records).toMatch(/^SEQ .*\n.* INTENT .*\n.* OUTCOME /);
    expect((await type('skep audit -n 2 --records', {})).output).toBe(records);
  });

  it('colours states without moving the columns, unless NO_COLOR is set', async () => {
    const piped = await run('node ls');
    const { output } = await type('skep node ls', {});
    expect(output).toContain(`${green('Ready')}    ${green('Active')}`);
    expect(stripVTControlCharacters(output)).toBe(piped);
    expect((await type('skep node ls', { NO_COLOR: '1', FORCE_COLOR: '1' })).output).toBe(piped);
    expect((await type('skep node ls | cat', { FORCE_COLOR: '1' })).output).toBe(piped);
  });

  it('escapes the control characters in what users have typed', async () => {
    const text = "$(printf 'x\\033[5m\\033]0;y\\007')";

    const { output } = await type(
      `skep node label calm1 "note=${text}" --reason "${text}"; skep audit -n 1; skep op ls -n 1; skep drain "${text}"`,
      {},
    );
    expect(output).toContain(green('SUCCEEDED'));
    expect(output.split('x\\u001b[5m').length - 1).toBeGreaterThan(3);
    for (const sequence of ['\x1b[5m', '\x1b]', '\x07']) expect(output).not.toContain(sequence);
  });

  it('shows the clusters and the problems with skep status, and exits as skep problems does', async () => {
    await run(`service pin shop_db`);
    await run(`node drain ${dbNode}`);
    await until(async () => (await skep('problems')).code === 7, 'the stopped database is a problem');
    const { code, output } = await type('skep status');
    expect(output).toMatch(
      /^NAME +STATE +NODES.*\ntest +Has problems +3\/3.*\n\nSEVERITY.*\nerror +shop_db has 0 of 1/,
    );
    expect(code).toBe(7);
    expect(JSON.parse((await skep('status --format json')).out)).toMatchObject({
      clusters: [{ name: 'test' }],
      problems: expect.arrayContaining([expect.objectContaining({ severity: 'ERROR' })]),
    });
  });

  it('completes the new commands and their nodes', async () => {
    expect(await run('complete -- stat')).toMatch(/^status\t/);
    expect(await run('complete -- node act')).toMatch(/^activate\t/);
    for (const name of ['drain', 'activate', 'label'])
      expect(await run(`complete -- node ${name} calm`)).toContain(`${spare}\t`);
  });
});

describe('the swarm commands on a terminal, on SIMULATED engines', () => {
  it('name the host in a summary, in place of the sentences of Docker', async () => {
    const system = await startSystem({
      engines: { kind: 'simulated', version: '28.5', speed: 10 },
      prefix: 'new',
    });
    onTestFinished(() => system.stop());
    const { env } = createAdminCli(system);
    const type = async (line: string): Promise<string> => {
      const terminal = runInTerminal({ env: { ...env, NO_COLOR: '1' } }, line);
      expect(await terminal.exitCode, terminal.output()).toBe(0);
      return terminal.output().replace(progressBar, '').replaceAll('\r\n', '\n');
    };
    expect(await type('swarm init --host new1')).toMatch(/^Created a swarm on new1.*\.\n\nTo add a worker/m);
    expect(await type('swarm join --host new2')).toMatch(/^Joined new2 to the swarm as a worker\.\n$/m);
    expect(await type('swarm join --host new2')).toMatch(/new2.*changed nothing\.\n$/);
    await type('swarm join --host new3');
    expect(await type('node promote new2 new3')).toMatch(/^Promoted new2 and new3 to manager\.\n$/m);
    expect(await type('node demote new2 new3 --override no-fault-tolerance --reason test')).toMatch(
      /^Demoted new2 and new3 to worker.*\.\n$/m,
    );
    expect(await type('swarm leave --host new2')).toMatch(/^Made new2 leave the swarm\.\n$/m);
  });
});
