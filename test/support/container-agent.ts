// Runs the built agent in a container on a real lab host, with the options of `run_in_container` in
// packages/install/agent.sh. Pass `startContainerAgent` as `launchAgent` to `startSystem` or to `system.enrol`.
import { copyFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { fileURLToPath } from 'node:url';
import Docker from 'dockerode';
import type { startAgent } from '../../lab/processes.ts';
import { relayServerSocket } from './unit-agent.ts';

const program = fileURLToPath(new URL('../../dist/agent.cjs', import.meta.url));

/** Its log is that of the container `skep-agent`. */
export const startContainerAgent: typeof startAgent = async ({ host, server, enrolment, env = {} }) => {
  // The host sees this folder as /run/skep, which may not allow programs.
  const socketFolder = dirname(host.socketPath);
  const programFolder = `${host.files?.()}/var/lib/docker`;
  copyFileSync(process.execPath, join(programFolder, 'node'));
  copyFileSync(program, join(socketFolder, 'agent.cjs'));
  const relay = await relayServerSocket(server, join(socketFolder, 'server.sock'));
  const docker = new Docker({ socketPath: host.socketPath });
  await finished(
    (await docker.importImage(Readable.from([Buffer.alloc(10_240)]), { repo: 'skep-agent-host' })).resume(),
  );
  const container = await docker.createContainer({
    name: 'skep-agent',
    Image: 'skep-agent-host',
    Cmd: ['/node', '/run/skep/agent.cjs'],
    Env: Object.entries({
      SKEP_AGENT_SERVER: 'ws+unix:/run/skep/server.sock:/agent',
      SKEP_AGENT_DOCKER_SOCKET: '/run/skep/docker.sock',
      SKEP_AGENT_STATE: '/run/skep/agent',
      SKEP_AGENT_ALLOW: 'default,services',
      SKEP_AGENT_ENROLMENT: enrolment,
      ...env,
    }).flatMap(([name, value]) => (value === undefined ? [] : [`${name}=${value}`])),
    HostConfig: {
      NetworkMode: 'host',
      CapDrop: ['ALL'],
      Binds: [
        '/run/skep:/run/skep',
        '/var/lib/docker/node:/node:ro',
        '/proc/1/mountinfo:/host/proc/1/mountinfo:ro',
        ...['/usr', '/bin', '/lib', '/lib64'].map((folder) => `${folder}:${folder}:ro`),
      ],
    },
  });
  await container.start();
  const { State } = await container.inspect();
  return {
    stateDir: join(socketFolder, 'agent'),
    logPath: '/dev/null',
    /** This is its pid on the host. */
    pid: () => State.Pid,
    whenEnded: async () => ({ code: (await container.wait()).StatusCode, signal: null }),
    kill9: () => container.kill(),
    stop: () => container.stop(),
    start: () => container.start(),
    end: async () => {
      // The container is gone if its host was powered off.
      await container.remove({ force: true }).catch(() => undefined);
      relay.close();
    },
  };
};
