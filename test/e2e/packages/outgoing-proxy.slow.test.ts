// The built agent and server behind HTTPS_PROXY.
import { spawn } from 'node:child_process';
import { appendFileSync, copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';
import { reservePort } from '../../../lab/processes.ts';
import { startFakeEngine } from '../../agent/fake-engine.ts';
import { startConnectProxy } from '../../support/connect-proxy.ts';
import { signInAsUser, startOidcFixture } from '../../support/oidc-fixture.ts';
import { startSecureApp } from '../../support/secure-app.ts';
import { until } from '../../support/until.ts';

const builtAgent = fileURLToPath(new URL('../../../dist/agent.cjs', import.meta.url));

it('an agent enrols with the TLS binding, and downloads its update', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'skep-'));
  const server = await startSecureApp(folder, { SKEP_TLS: 'self-signed' });
  const engine = await startFakeEngine(join(folder, 'engine.sock'));
  const proxy = await startConnectProxy();
  // Nothing listens on this port, so the server is reached only through the proxy.
  const port = await reservePort();
  proxy.route(port, server.app.port);
  const program = join(folder, 'state/bin/agent.cjs');
  mkdirSync(join(folder, 'state/bin'), { recursive: true, mode: 0o700 });
  copyFileSync(builtAgent, program);
  appendFileSync(program, '\n// An earlier version.\n');
  const { createEnrolment } = await server.graphql('mutation { createEnrolment(input: {}) { secret } }');
  const env = {
    ...proxy.env,
    SKEP_AGENT_SERVER: `wss://127.0.0.1:${port}/agent`,
    SKEP_AGENT_STATE: join(folder, 'state'),
    SKEP_AGENT_ENROLMENT: createEnrolment.secret,
    SKEP_AGENT_DOCKER_SOCKET: engine.socketPath,
    SKEP_AGENT_ALLOW: 'default,update',
  };
  const start = () => spawn(process.execPath, [program], { env, stdio: 'ignore' });
  let agent = start().once('exit', (code) => {
    if (code === 0) agent = start();
  });
  onTestFinished(async () => {
    agent.kill('SIGKILL');
    await Promise.all([server.app.close(), engine.close(), proxy.close()]);
    rmSync(folder, { recursive: true });
  });

  await until(async () => {
    const { hosts } = await server.graphql('{ hosts { edges { node { engine { id } } } } }');
    return hosts.edges[0]?.node.engine;
  }, 'the agent has reported');
  const { updateAgents } = await server.graphql(
    'mutation { updateAgents(input: {}) { state failure { message } } }',
  );
  expect(updateAgents).toEqual({ state: 'SUCCEEDED', failure: null });
  expect(readFileSync(program).equals(readFileSync(builtAgent))).toBe(true);
});

it('a user signs in at an OpenID provider', async () => {
  const proxy = await startConnectProxy();
  const fixture = await startOidcFixture({
    rules: readFileSync(new URL('../../../docs/examples/groups.yaml', import.meta.url), 'utf8'),
    accounts: { admin: { preferred_username: 'admin', groups: ['ops'] } },
    env: proxy.env,
  });
  onTestFinished(async () => {
    await fixture.stop();
    await proxy.close();
  });
  const refused = await fetch(new URL('/session/oidc', fixture.server.url), { redirect: 'manual' });
  expect(refused.headers.get('location')).toContain('PROVIDER_UNREACHABLE');
  await until(
    () => readFileSync(fixture.server.logPath, 'utf8').includes('refused the tunnel'),
    'the log names the proxy',
  );

  proxy.route(Number(new URL(fixture.provider.issuer).port));
  const user = await signInAsUser(fixture.server, 'admin');
  expect(await user.graphql('{ viewer { name } }')).toEqual({ viewer: { name: 'admin' } });
});
