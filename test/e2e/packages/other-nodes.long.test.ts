// Runs the build with the oldest Node versions that it supports, from the npm registry, on SIMULATED engines.
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { copyFileSync, existsSync, mkdtempSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { agentAndClientNodeRange, minNodeMajor } from '../../../scripts/node-versions.mjs';
import { type System, startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';

const dist = fileURLToPath(new URL('../../../dist', import.meta.url));
const oldest = '20.19.0';

const run = promisify(execFile);

/** The program of another Node. Beside this process, whose open connections would not outlive that it stands still. */
const fetchNode = async (version: string): Promise<string> => {
  const nodes = fileURLToPath(new URL('../../../scripts/install-node.mjs', import.meta.url));
  const script = `import(${JSON.stringify(nodes)}).then(({ installNode }) => console.log(installNode(${JSON.stringify(version)})))`;
  const { stdout } = await run(process.execPath, ['-e', script]);
  return stdout.trim();
};

describe('the build', () => {
  let system: System;
  const children: ChildProcess[] = [];

  beforeAll(async () => {
    system = await startSystem({ engines: { kind: 'simulated', version: '28.5', speed: 4 }, hosts: 1 });
  });
  afterAll(async () => {
    for (const child of children) child.kill('SIGKILL');
    await system?.stop();
  });

  it.each([oldest, '24'])('runs a single-file agent with Node %s', async (version) => {
    const node = await fetchNode(version);
    const folder = mkdtempSync(join(system.dir, `alone-${version}-`));
    copyFileSync(join(dist, 'agent.cjs'), join(folder, 'agent.cjs'));
    const host = await system.machines.addHost();
    const { createEnrolment } = await system.graphql(
      'mutation($name: String) { createEnrolment(input: { name: $name }) { secret } }',
      { name: host.hostname },
    );
    children.push(
      spawn(node, [join(folder, 'agent.cjs')], {
        cwd: folder,
        stdio: 'ignore',
        env: {
          SKEP_AGENT_SERVER: system.server.agentUrl,
          SKEP_AGENT_STATE: join(folder, 'state'),
          SKEP_AGENT_DOCKER_SOCKET: host.socketPath,
          SKEP_AGENT_ENROLMENT: createEnrolment.secret,
          SKEP_AGENT_ADDRESSES: host.address,
          SKEP_AGENT_INTERFACES: 'none',
        },
      }),
    );
    await until(async () => {
      const { hosts } = await system.graphql('{ hosts { edges { node { name engine { id } } } } }');
      return hosts.edges.some(
        ({ node: { name, engine } }: { node: { name: string; engine: unknown } }) =>
          name === host.hostname && engine !== null,
      );
    }, `the agent on Node ${version} has reported`);
  });

  it.each([`${minNodeMajor}.0.0`])('runs the server with Node %s', async (version) => {
    const child = spawn(await fetchNode(version), [join(dist, 'server.cjs')], {
      stdio: ['ignore', 'pipe', 'pipe'],
      env: { SKEP_DATA_DIR: join(system.dir, `data-${version}`), SKEP_PORT: '0' },
    });
    children.push(child);
    let output = '';
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (data) => {
        output += data;
      });
    const [, url = ''] = await until(() => /"url":"([^"]+)"/.exec(output), 'it listens');
    expect((await fetch(new URL('/readyz', url))).status).toBe(200);
    const [key = ''] = /skep_key_\w{8}_[\w-]{43}/.exec(output) ?? [];
    const response = await fetch(url, {
      method: 'POST',
      headers: { authorization: `Bearer ${key}`, 'content-type': 'application/json' },
      body: JSON.stringify({ query: '{ verifyAudit { ok } }' }),
    });
    expect(await response.json()).toEqual({ data: { verifyAudit: { ok: true } } });
  });

  it.each([oldest, '24'])(
    'says that the server needs a newer Node than %s, and changes nothing',
    async (version) => {
      const data = join(system.dir, `data-${version}`);
      const started = run(await fetchNode(version), [join(dist, 'server.cjs')], {
        env: { SKEP_DATA_DIR: data, SKEP_PORT: '0' },
      });
      await expect(started).rejects.toMatchObject({
        code: 2,
        stderr: expect.stringMatching(
          `^skep-server: the server needs Node 26 or newer, but .+ is v${version}`,
        ),
      });
      expect(existsSync(data)).toBe(false);
    },
  );

  it('declares these versions', () => {
    const { engines } = JSON.parse(readFileSync(join(dist, '../package.json'), 'utf8'));
    expect(engines.node).toBe(`>=${minNodeMajor}`);
    expect(agentAndClientNodeRange).toBe(`^${oldest.replace(/\.0$/, '')} || >=22.3`);
  });
});
