// Runs shell scripts for a real lab host: on the host itself, or with the docker CLI against its engine.
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import type { LabHost } from '../../lab/host.ts';

export const runOnHost = (host: LabHost, script: string): Promise<string> => {
  if (!host.exec) throw new Error('a simulated host has no shell');
  return host.exec(['sh', '-c', script]);
};

/** Only hosts with engine 20.10 have the docker CLI. For the others, it must be in this machine's PATH. */
export const runDockerScript = async (host: LabHost, script: string): Promise<string> => {
  if (host.version === '20.10')
    return runOnHost(host, `export DOCKER_HOST=unix:///run/skep/docker.sock; ${script}`);
  const env = { PATH: process.env.PATH, DOCKER_HOST: `unix://${host.socketPath}` };
  return (await promisify(execFile)('sh', ['-c', script], { env })).stdout;
};
