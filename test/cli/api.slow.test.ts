// Tests `skep api`: its input, its output and its exit codes.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { at } from '../support/at.ts';
import { type DrainFixture, startDrainFixture } from '../support/drain-fixture.ts';
import { enginesLabel } from '../support/engines.ts';
import { type CliRunner, createAdminCli } from '../support/skep.ts';
import { until } from '../support/until.ts';

describe(`skep api, on ${enginesLabel}`, () => {
  let lab: DrainFixture;
  let skep: CliRunner;
  let id: string;
  beforeAll(async () => {
    lab = await startDrainFixture({ hosts: 2 });
    skep = createAdminCli(lab.system);
    id = at(lab.ids, 1);
  });
  afterAll(() => lab?.system.stop());

  const api = async (line: string, input = '') => {
    const { code, out, err } = await skep(`api ${line}`, { input });
    return { code, err, ...(out && JSON.parse(out)) };
  };

  it('takes the document and the variables in each form', async () => {
    const query = 'query ($ref: NodeRef!) { node(ref: $ref) { id } }';
    const file = join(lab.system.dir, 'node.graphql');
    writeFileSync(
      file,
      Buffer.from(`\ufeff${query}\r\nquery Other { eventCursor }`.replace('query', 'query One'), 'utf16le'),
    );
    const results = await Promise.all([
      api(`'${query}' -f ref=${id}`),
      api(`graphql -f 'query=${query}' -F 'ref="${id}"'`),
      api(`- --variables '{"ref":"${id}"}'`, query),
      api(`@${file} --operation-name One --variables -`, `{"ref":"${id}"}`),
    ]);
    for (const result of results) expect(result).toEqual({ code: 0, err: '', data: { node: { id } } });
  });

  it.each([
    ['node.graphql', 'skep api @FILE'],
    ["'{ nods }'", 'Cannot query field "nods"'],
    ["'{ eventCursor }' -F 'a=[1'", 'not valid JSON'],
    ["'{ eventCursor }' --variables vars.json", '--variables @FILE'],
    ["'{ eventCursor }' --variables @/dev/null", '/dev/null is empty'],
    ["'{ eventCursor }' --cluster test", 'in the document'],
  ])('rejects %s', async (line, message) => {
    expect(await api(line)).toMatchObject({ code: 2, err: expect.stringContaining(message) });
  });

  const drain = (dryRun = '$dryRun: Boolean') =>
    `mutation Drain($node: NodeRef!, ${dryRun}) { drainNodes(input: { nodes: [$node], dryRun: $dryRun }) { dryRun } }`;

  it('refuses a mutation with a misspelled variable, however that is passed', async () => {
    const file = join(lab.system.dir, 'variables.json');
    writeFileSync(file, '{"dry-run":true}');
    const other = 'mutation Other($dryrun: Boolean) { rotateCA(input: { dryRun: $dryrun }) { id } }';
    const results = await Promise.all([
      api(`'${drain()}' --variables '{"node":"${id}","dryrun":true}'`),
      api(`'${drain()}' -f node=${id} --variables @${file}`),
      api(`'${drain()}' -f node=${id} --variables -`, '{"$DRY_RUN":true,"dryRun":null}'),
      api(`'${drain()}' -f node=${id} -f dry=true`),
      api(`graphql -f 'query=${drain()}' -f node=${id} -F dyrRun=true`),
      api(`'${drain('$dryRun: Boolean = false')}' -f node=${id} -F DryRun=true`),
      api(`'${other} ${drain()}' --operation-name Drain -f node=${id} -F dryrun=true`),
    ]);
    for (const result of results)
      expect(result).toEqual({ code: 2, err: expect.stringContaining('Did you mean dryRun?') });
    const { node } = await lab.system.graphql(`{ node(ref: "${id}") { availability } }`);
    expect(node.availability).toBe('ACTIVE');
  });

  it('warns of any other variable that the operation does not declare', async () => {
    expect(await api(`'${drain()}' -q -f node=${id} -F dryRun=true -f nodes=a -f zone=b`)).toEqual({
      code: 0,
      data: { drainNodes: { dryRun: true } },
      err: expect.stringMatching(
        /^Warning: .* nodes, .*Did you mean node\?\nWarning: .* zone, .*ignored\.\n$/,
      ),
    });
    expect(await api("'query ($first: Int) { nodes(first: $first) { totalCount } }' -F frist=1")).toEqual({
      code: 0,
      data: { nodes: { totalCount: 2 } },
      err: expect.stringMatching(/^Warning: .*Did you mean first\?\n$/),
    });
  });

  it('fails with a refusal that the document does not select', async () => {
    expect(
      await api(`'mutation { drainNodes(input: { nodes: ${JSON.stringify(lab.ids)} }) { dryRun } }'`),
    ).toEqual({
      code: 3,
      err: expect.stringContaining('LAST_ACTIVE_NODE'),
      data: { drainNodes: { dryRun: false } },
    });
  });

  it('prints only what a mutation with a payload selects', async () => {
    const reveal = (fields: string) =>
      api(`'mutation { revealJoinToken(input: { role: WORKER }) { ${fields} } }'`);
    expect((await reveal('token')).data).toEqual({
      revealJoinToken: { token: expect.stringMatching(/^SWMTKN/) },
    });
    expect((await reveal('op: operation { state }')).data).toEqual({
      revealJoinToken: { op: { state: 'SUCCEEDED' } },
    });
  });

  it('waits until the operation ends, unless it is told not to', async () => {
    const roll = (input: string) =>
      `'mutation { rollMaintenance(input: { nodes: ["${id}"], waitSeconds: 0, idempotencyKey: "a" ${input} }) { id state } }'`;
    const started = await api(`${roll('')} --no-wait`);
    expect(started.code).toBe(4);
    const operation = started.data.rollMaintenance.id;
    await lab.waitForStep(operation, 'go-ahead');
    const withVariable = roll('requireSuccess: $strict').replace('mutation', 'mutation ($strict: Boolean)');
    const results = [api(roll('requireSuccess: true')), api(`${withVariable} -F strict=true`)];
    await skep('maintenance proceed');
    for (const result of results)
      expect(await result).toMatchObject({
        code: 0,
        data: { rollMaintenance: { id: operation, state: 'SUCCEEDED' } },
      });
  });

  it('prints a line for each event, from the given cursor and across a restart', async () => {
    const { eventCursor } = await lab.system.graphql('{ eventCursor }');
    const label = (key: string) => lab.perform('updateNodeLabels', { nodes: [id], set: [{ key }] });
    await label('first');
    const query =
      'subscription ($from: String) { nodeChanged(after: $from, fields: [LABELS]) { changes { path } } }';
    const child = skep.start(`api '${query}' -f from=${eventCursor}`);
    onTestFinished(() => void child.kill());
    let out = '';
    child.stdout?.on('data', (text) => {
      out += text;
    });
    await until(() => out.includes('first'), 'the first event');
    await lab.system.server.stop();
    await lab.system.server.start();
    await until(async () => (await label('second')).state === 'SUCCEEDED', 'the label is set');
    await until(() => out.includes('second'), 'the second event', 60_000);
    expect(out).toBe(
      ['first', 'second']
        .map((key) => `{"data":{"nodeChanged":{"changes":[{"path":"labels.${key}"}]}}}\n`)
        .join(''),
    );
  });
});
