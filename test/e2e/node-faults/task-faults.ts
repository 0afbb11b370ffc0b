// The faults of the game that keep one node from preparing tasks: read-only volumes and a stalled pull.
import { randomBytes } from 'node:crypto';
import { expect } from 'vitest';
import type { LabHost } from '../../../lab/engines/host.ts';
import { registryPort } from '../../../lab/reference/registry.ts';
import { until } from '../../support/until.ts';
import type { Fault, Target } from './faults.ts';

const volumesFolder = '/var/lib/docker/volumes';
const service = 'newcomer';

const runShell = (host: LabHost, script: string): Promise<string> => host.exec(['sh', '-ec', script]);

/** Drops or passes the registry's packets of 1,400 bytes or more to a host. The registry is not told. */
export const setRegistryPathWidth = (host: LabHost, width: 'narrow' | 'full'): Promise<unknown> => {
  const rule = `INPUT -p tcp --sport ${registryPort} -m length --length 1400: -j DROP`;
  return runShell(host, width === 'narrow' ? `iptables -I ${rule}` : `iptables -D ${rule} || true`);
};

/** Creates a service with one task on every node, and waits until the task on the host has this state and error. */
const createService = async (
  { watched, swarm, host }: Target,
  { tag, flags = '', status }: { tag: string; flags?: string; status: RegExp },
): Promise<void> => {
  await watched.run(
    `docker service create --detach --name ${service} --mode global --stop-grace-period 1s ${flags} ${swarm.lab.address}:${registryPort}/busybox:${tag} sleep 86400`,
  );
  const list = `docker service ps --no-trunc --filter node=${host.hostname} --format '{{.CurrentState}} {{.Error}}' ${service}`;
  await until(
    async () => status.test(await runShell(swarm.manager, list)),
    `a task shows ${status}`,
    240_000,
    500,
  );
};

const expectTaskToRun = ({ swarm, host }: Target): Promise<unknown> =>
  until(async () => {
    expect((await swarm.listContainers(service)).map((container) => container.host)).toContain(host);
    return true;
  }, `${service} runs on ${host.hostname}`);

const removeService = ({ swarm }: Target): Promise<unknown> =>
  runShell(swarm.manager, `docker service rm ${service} || true`);

export const readOnlyVolumes: Fault = {
  isOutage: true,
  inject: async (target) => {
    await runShell(target.host, `mount --rbind ${volumesFolder} ${volumesFolder}`);
    await runShell(target.host, `mount -o remount,bind,ro ${volumesFolder}`);
    // The lab's check takes volumes with the same name for one volume with several writers.
    const flags = `--mount 'source=cache${Date.now()}-{{.Node.Hostname}},target=/cache' --label skep.disposable-volumes=true`;
    await createService(target, { tag: '1', flags, status: /read-only file system/ });
  },
  isNamedBy: ({ kind, cause }) => kind === 'TASKS_REJECTED' && /volumes .* is read-only/.test(cause),
  healthCauses: ['TASKS_REJECTED'],
  expectRepaired: expectTaskToRun,
  // The mount stays until the next reboot, because running containers use it.
  cleanUp: async (target) => {
    await runShell(target.host, `test -w ${volumesFolder} || mount -o remount,bind,rw ${volumesFolder}`);
    await removeService(target);
  },
};

export const stalledPull: Fault = {
  inject: async (target) => {
    const tag = `r${Date.now()}`;
    await target.swarm.pushRelease(tag, randomBytes(2 ** 20));
    await setRegistryPathWidth(target.host, 'narrow');
    await createService(target, { tag, status: /^Preparing/ });
  },
  isNamedBy: ({ kind, cause }) => kind === 'PULL_STALLED' && cause.includes(`:${registryPort}`),
  healthCauses: ['PULL_STALLED'],
  expectRepaired: expectTaskToRun,
  cleanUp: async (target) => {
    await setRegistryPathWidth(target.host, 'full');
    await removeService(target);
  },
};
