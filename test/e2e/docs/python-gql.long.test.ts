// Runs docs/examples/gql_client.py with Python's gql from conda-forge, against a self-signed server.
import { execFile, spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { at } from '../../support/at.ts';
import { installPackages, isInstalled } from '../../support/conda-program.ts';
import { findCommands, readShellBlocks } from '../../support/doc-commands.ts';
import { prepare } from '../../support/manual-shell.ts';
import { type SecureManual, startSecureManual } from '../../support/secure-manual.ts';
import { until } from '../../support/until.ts';

const resolve = (path: string): string => fileURLToPath(new URL(`../../../${path}`, import.meta.url));

describe.skipIf(!isInstalled('micromamba'))('Python’s gql (needs micromamba)', () => {
  let manual: SecureManual;
  let python: string;

  beforeAll(async () => {
    python = await installPackages('gql', ['gql=4.0', 'aiohttp', 'websockets'], 'python3');
    manual = await startSecureManual(2);
    await prepare(
      manual.shell,
      `skep swarm init --host web-1 --name production
      skep swarm join --host web-2
      ${at(findCommands(at(readShellBlocks('docs/api/basics.md', '## Connect'), 0), 'skep key create'), 0)}`,
    );
  });
  afterAll(() => manual?.system.stop());

  it('fetches the schema, pages, mutates and subscribes', async () => {
    const example = readFileSync(resolve('docs/examples/gql_client.py'), 'utf8');
    const withSmallPages = example.replace('PAGE_SIZE = 100', 'PAGE_SIZE = 1');
    expect(withSmallPages).not.toBe(example);
    const variables = at(readShellBlocks('docs/api/clients.md', '## Run an example'), 0);
    const child = spawn(
      'bash',
      ['--norc', '-e', '-c', `${manual.localize(variables)}\nexec ${python} -u - web-2`],
      {
        cwd: (await prepare(manual.shell, 'pwd')).trim(),
        env: { PATH: process.env.PATH },
      },
    );
    onTestFinished(() => void child.kill());
    child.stdin.end(withSmallPages);
    let output = '';
    for (const stream of [child.stdout, child.stderr])
      stream.setEncoding('utf8').on('data', (text: string) => {
        output += text;
      });
    const waitForLabel = (value: string) =>
      until(() => output.includes(`"new": "${value}"`) || expect.fail(output), `the label ${value}`, 60_000);

    await waitForLabel('by-gql');
    const [first, second, mutation] = output.split('\n', 3).map((line) => JSON.parse(line));
    expect([first, second, mutation]).toMatchObject([
      { hostname: 'web-1', role: 'MANAGER' },
      { hostname: 'web-2', role: 'WORKER' },
      { updateNodeLabels: { state: 'SUCCEEDED' } },
    ]);
    await manual.system.graphql(
      'mutation { updateNodeLabels(input: { nodes: ["web-1"], set: [{ key: "seen", value: "later" }] }) { state } }',
    );
    await waitForLabel('later');
  });

  it('reads schema.graphql', async () => {
    const script =
      'import sys, graphql; print(graphql.validate_schema(graphql.build_schema(open(sys.argv[1]).read())))';
    const { stdout } = await promisify(execFile)(python, ['-c', script, resolve('schema.graphql')]);
    expect(stdout).toBe('[]\n');
  });
});
