// Prepares a server that was installed on a lab host for repositories, which need a cluster.
import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'vitest';
import type { LabHost } from '../../../lab/engines/host.ts';
import type { LabServerClient } from '../lab-server-client.ts';
import { until } from '../until.ts';

const agentProgram = fileURLToPath(new URL('../../../dist/agent.cjs', import.meta.url));

/** The agent runs in the host's network, so it ends with the lab. */
export const createCluster = async (server: LabServerClient, host: LabHost): Promise<void> => {
  const { payload } = await server.perform('createEnrolment', { name: 'first' });
  const stateDir = mkdtempSync(join(tmpdir(), 'skep-agent-'));
  const agent = spawn('nsenter', [`--net=${host.netns}`, process.execPath, agentProgram], {
    stdio: 'ignore',
    env: {
      PATH: process.env.PATH,
      SKEP_AGENT_SERVER: `wss://${host.address}:4000/agent`,
      SKEP_AGENT_ENROLMENT: payload.secret,
      SKEP_AGENT_DOCKER_SOCKET: host.socketPath,
      SKEP_AGENT_STATE: stateDir,
    },
  });
  agent.once('exit', () => rmSync(stateDir, { recursive: true, force: true }));
  const input = { host: await server.waitForHost('first'), advertiseAddr: host.address, name: 'first' };
  expect(await server.perform('initCluster', input)).toMatchObject({ state: 'SUCCEEDED' });
};

/** Waits until a repository has this commit id, or this kind of failure. */
export const waitForFetch = (server: LabServerClient, name: string, expected: string): Promise<unknown> =>
  until(async () => {
    const { repositories } = await server.graphql(
      '{ repositories { name head { id } fetchFailure { kind message } } }',
    );
    const { head, fetchFailure } = repositories.find(
      (repository: { name: string }) => repository.name === name,
    );
    if ((fetchFailure?.kind ?? head?.id) !== expected)
      throw new Error(JSON.stringify({ head, fetchFailure }));
    return true;
  }, `the fetch of ${name} ends with ${expected}`);
