// The faults of the game: how each is injected, how the engines show its effect, and what Skep must say about it.
import { expect } from 'vitest';
import type { LabHost } from '../../../lab/engines/host.ts';
import { fillEngineDisk, fillerFile } from '../../../lab/reference/engine-disk.ts';
import type { PortRule } from '../../../lab/reference/firewall.ts';
import { registryPort } from '../../../lab/reference/registry.ts';
import type { ReferenceSwarm } from '../../../lab/reference/swarm.ts';
import { callDocker } from '../../support/docker.ts';
import { until } from '../../support/until.ts';
import { changedAddress, changedFixedAddress, lateInterface } from './address-faults.ts';
import { listBrokenPaths, setPathWidth } from './overlay.ts';
import { serverLinkFault } from './server-link.ts';
import { secondSourceAddress } from './source-address.ts';
import { readOnlyVolumes, stalledPull } from './task-faults.ts';
import type { Problem, WatchedSwarm } from './watch.ts';

export type Target = { watched: WatchedSwarm; swarm: ReferenceSwarm; host: LabHost };

export type Fault = {
  /** test/e2e/health/ breaks the engine of an only manager. */
  canHitManager?: boolean;
  /** Whether the node may go Down, which counts towards the warning that it keeps dropping out. */
  isOutage?: boolean;
  /** Whether the first round hits the node of the database, and not a random one. */
  hitsDatabase?: boolean;
  /** Whether the repair makes the host a new node, which is healthy from its start and so has no event. */
  joinsAgain?: boolean;
  /** How soon Skep must name the fault, if that is sooner than for all faults. */
  limitSeconds?: number;
  /** Resolves at the first effect. */
  inject(target: Target): Promise<unknown>;
  /** Whether a problem that names the host also names this cause. */
  isNamedBy(problem: Problem): boolean;
  /** A subscriber must receive one of these causes. There is none for a fault that is a service's problem. */
  healthCauses: readonly string[];
  /** Throws if the host still has the fault. The round itself tests the overlay network. */
  expectRepaired?(target: Target): Promise<unknown>;
  /** Removes what is left of the fault, after the round was judged. */
  cleanUp(target: Target): Promise<unknown>;
};

type EngineTask = { ID: string; Status: { Err?: string } };

const containersFolder = '/var/lib/docker/containers';
/** Where the files of /srv/shop are while its storage is not mounted. */
const storageFolder = '/srv/storage';
const registryRule: PortRule = { direction: 'out', port: registryPort, protocol: 'tcp' };
const effectTimeoutMs = 240_000;

const runShell = (host: LabHost, script: string): Promise<string> => host.exec(['sh', '-ec', script]);
const listPeers = ({ swarm, host }: Target): LabHost[] => swarm.hosts.filter((peer) => peer !== host);

/** Updates shop_app and ops_monitor to images that no host has yet. */
export const releaseTwoServices = async ({ swarm, run }: WatchedSwarm, flags = ''): Promise<void> => {
  const tag = `r${Date.now()}`;
  const registry = `${swarm.lab.address}:${registryPort}`;
  await swarm.pushRelease(tag);
  await run(`skep service update ${flags} --image ${registry}/shop:${tag} shop_app`);
  await run(`skep service update ${flags} --image ${registry}/busybox:${tag} ops_monitor`);
};

/** Runs `cause`, and waits until a task on the host newly fails with this error. */
const provokeTaskError = async (
  { swarm, host }: Target,
  error: RegExp,
  cause: () => Promise<unknown>,
  timeoutMs = effectTimeoutMs,
): Promise<void> => {
  const path = `/tasks?filters=${encodeURIComponent(JSON.stringify({ node: [host.hostname] }))}`;
  const listFailed = async (): Promise<string[]> =>
    (await callDocker<EngineTask[]>(swarm.manager, 'GET', path))
      .filter(({ Status }) => error.test(Status.Err ?? ''))
      .map(({ ID }) => ID);
  const earlier = await listFailed();
  await cause();
  await until(
    async () => (await listFailed()).some((id) => !earlier.includes(id)),
    `a task on ${host.hostname} fails with ${error}`,
    timeoutMs,
    500,
  );
};

const closePorts = (cause: string, rules: readonly PortRule[]): Fault => ({
  canHitManager: true,
  inject: async ({ swarm: { firewall }, host }) => {
    for (const rule of rules) await firewall.close(host, rule);
    await until(
      async () => (await firewall.countDropped(host)) > 0,
      'a packet is dropped',
      effectTimeoutMs,
      500,
    );
  },
  isNamedBy: ({ kind }) => kind === cause,
  healthCauses: [cause],
  cleanUp: async ({ swarm, host }) => {
    for (const rule of rules) await swarm.firewall.open(host, rule);
  },
});

const closeDataPath = (direction: PortRule['direction']): Fault =>
  closePorts('DATA_PATH_BLOCKED', [{ direction, port: 4789, protocol: 'udp' }]);

const closeGossip = (direction: PortRule['direction']): Fault =>
  closePorts('GOSSIP_BROKEN', [
    { direction, port: 7946, protocol: 'tcp' },
    { direction, port: 7946, protocol: 'udp' },
  ]);

const setPathsWidth = async (target: Target, width: 'narrow' | 'full'): Promise<void> => {
  for (const peer of listPeers(target)) await setPathWidth(target.swarm, [target.host, peer], width);
};

export const faults = {
  '4789-in': closeDataPath('in'),
  '4789-out': closeDataPath('out'),
  '7946-in': closeGossip('in'),
  '7946-out': closeGossip('out'),
  address: changedAddress,
  'fixed-address': changedFixedAddress,
  'late-interface': lateInterface,
  mtu: {
    canHitManager: true,
    inject: async (target) => {
      await setPathsWidth(target, 'narrow');
      expect(await listBrokenPaths(target.swarm)).toHaveLength(2);
    },
    isNamedBy: ({ kind }) => kind === 'PATH_MTU_LOW',
    healthCauses: ['PATH_MTU_LOW'],
    cleanUp: (target) => setPathsWidth(target, 'full'),
  },
  'source-address': secondSourceAddress,
  disk: {
    inject: async ({ host }) => {
      await fillEngineDisk(host, 100);
      await expect(runShell(host, `head -c 1M /dev/zero >> ${fillerFile}`)).rejects.toThrow('No space left');
    },
    isNamedBy: ({ kind }) => kind === 'DISK_FULL',
    healthCauses: ['DISK_FULL'],
    expectRepaired: ({ host }) => runShell(host, `! test -e ${fillerFile}`),
    cleanUp: ({ host }) => host.exec(['rm', '-f', fillerFile]),
  },
  folder: {
    isOutage: true,
    inject: (target) =>
      provokeTaskError(target, /read-only file system/, async () => {
        await runShell(target.host, `mount --rbind ${containersFolder} ${containersFolder}`);
        await runShell(target.host, `mount -o remount,bind,ro ${containersFolder}`);
        await releaseTwoServices(target.watched, '--detach');
      }),
    isNamedBy: ({ kind, cause }) => kind === 'TASKS_REJECTED' && cause.includes('read-only'),
    healthCauses: ['TASKS_REJECTED'],
    expectRepaired: ({ host }) => host.exec(['touch', containersFolder]),
    // The mount stays until the next reboot, because running containers use it.
    cleanUp: ({ host }) =>
      runShell(host, `test -w ${containersFolder} || mount -o remount,bind,rw ${containersFolder}`),
  },
  registry: {
    inject: (target) =>
      provokeTaskError(target, /No such image|failed to resolve reference/, async () => {
        await target.swarm.firewall.close(target.host, registryRule);
        await releaseTwoServices(target.watched, '--detach');
      }),
    isNamedBy: ({ kind, cause }) => kind === 'TASKS_REJECTED' && cause.includes('registry'),
    healthCauses: ['TASKS_REJECTED'],
    expectRepaired: ({ swarm, host }) =>
      host.exec(['curl', '-fsS', '--max-time', '5', `http://${swarm.lab.address}:${registryPort}/v2/`]),
    cleanUp: ({ swarm, host }) => swarm.firewall.open(host, registryRule),
  },
  volumes: readOnlyVolumes,
  pull: stalledPull,
  mount: {
    isOutage: true,
    inject: async (target) => {
      const { host, watched } = target;
      const error = /bind source path does not exist/;
      const reboot = async (): Promise<void> => {
        await host.stop();
        await runShell(host, `mv /srv/shop ${storageFolder}; mkdir /srv/shop`);
        await host.powerOff();
        await host.start();
      };
      // If Swarm has moved the task during the reboot, only a release brings one back.
      await provokeTaskError(target, error, reboot, 30_000).catch(() =>
        provokeTaskError(target, error, () => releaseTwoServices(watched, '--detach')),
      );
    },
    isNamedBy: ({ cause }) => /\/srv\/shop\/data\b.* is missing/.test(cause),
    healthCauses: [],
    expectRepaired: ({ host }) => host.exec(['ls', '/srv/shop/data']),
    cleanUp: async ({ host }) => {
      await host.start();
      await runShell(
        host,
        `if [ -d ${storageFolder} ]; then rm -r /srv/shop; mv ${storageFolder} /srv/shop; fi`,
      );
    },
  },
  engine: {
    isOutage: true,
    inject: ({ host }) => host.kill9(),
    isNamedBy: ({ what, cause }) => /engine.* does not (respond|answer)/.test(`${what} ${cause}`),
    healthCauses: ['ENGINE_DOWN'],
    expectRepaired: ({ host }) => host.ready(),
    cleanUp: ({ host }) => host.start(),
  },
  power: {
    isOutage: true,
    inject: ({ host }) => host.powerOff(),
    isNamedBy: ({ kind, cause }) => kind === 'NODE_DOWN' && /neither its agent nor its engine/.test(cause),
    healthCauses: ['HOST_UNREACHABLE'],
    expectRepaired: ({ host }) => host.ready(),
    cleanUp: ({ host }) => host.start(),
  },
  'server-link': serverLinkFault,
} satisfies Record<string, Fault>;

export type FaultKind = keyof typeof faults;
