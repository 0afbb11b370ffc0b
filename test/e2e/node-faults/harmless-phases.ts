// What happens on a swarm whose nodes all work. Each phase confirms its own effect, and leaves the swarm as it was.
import { randomBytes } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { expect } from 'vitest';
import { runCommand } from '../../../lab/engines/run-command.ts';
import { fillEngineDisk, fillerFile } from '../../../lab/reference/engine-disk.ts';
import { registryPort } from '../../../lab/reference/registry.ts';
import { at } from '../../support/at.ts';
import { until } from '../../support/until.ts';
import { runOnWorkstation } from '../reference-swarm/installation.ts';
import { releaseTwoServices } from './faults.ts';
import { addFragmentingRouter } from './harmless-networks.ts';
import { findShopTask, listBrokenPaths } from './overlay.ts';
import { formatProblem, type WatchedSwarm } from './watch.ts';

/** `holdSeconds` is how long the state of a phase lasts. */
export type Phase = (watched: WatchedSwarm, holdSeconds: number) => Promise<unknown>;

const maxBusySeconds = 45;
/** Docker writes these lines every five minutes, also without Skep. */
const periodicLogLine = /NetworkDB stats/;

/** A false alarm shows only as time passes. */
const hold = (seconds: number): Promise<unknown> => {
  const endMs = performance.now() + seconds * 1000;
  return until(() => performance.now() >= endMs, 'the time has passed', 2_000 * seconds, 1_000);
};

const waitForProblemOf = ({ listProblems }: WatchedSwarm, name: string): Promise<unknown> =>
  until(
    async () => {
      const problems = await listProblems();
      return (
        problems.find(({ subject }) => subject.name === name) ??
        expect.fail(problems.map(formatProblem).join('\n'))
      );
    },
    `${name} has a problem`,
    300_000,
    1_000,
  );

/** Runs two global services that fail on every node, as many as the rule for rejected tasks needs. */
const runFailingServices = async (
  watched: WatchedSwarm,
  seconds: number,
  imageAndCommand: string,
): Promise<void> => {
  const { swarm, run } = watched;
  const names = ['failing1', 'failing2'];
  for (const name of names)
    await run(
      `docker service create --detach --name ${name} --mode global --network public --endpoint-mode dnsrr ${swarm.lab.address}:${registryPort}/${imageAndCommand}`,
    );
  await Promise.all([hold(seconds), ...names.map((name) => waitForProblemOf(watched, name))]);
  await run(`docker service rm ${names.join(' ')}`);
};

const releaseWrongImage: Phase = async (watched, seconds) => {
  const { swarm, run } = watched;
  const images = Object.entries({ shop_app: 'shop', ops_monitor: 'busybox' });
  for (const [service, image] of images)
    await run(
      `docker service update --detach --image ${swarm.lab.address}:${registryPort}/${image}:missing ${service}`,
    );
  await Promise.all([hold(seconds), ...images.map(([service]) => waitForProblemOf(watched, service))]);
  for (const [service] of images) await run(`skep service rollback ${service}`);
};

/** One worker needs over two minutes for an image that the other nodes pull at once. */
const pullSlowly: Phase = async ({ swarm, run }) => {
  const [host, tag] = [at(swarm.hosts, 1), `r${Date.now()}`];
  const rule = `INPUT -p tcp --sport ${registryPort} -m hashlimit --hashlimit-name pull --hashlimit-above 16kb/s -j DROP`;
  await swarm.pushRelease(tag, randomBytes(2_500_000));
  await host.exec(['sh', '-ec', `iptables -I ${rule}`]);
  const startMs = performance.now();
  await run(
    `docker service create --detach --name slow --mode global ${swarm.lab.address}:${registryPort}/busybox:${tag} sleep 86400`,
  );
  await until(
    async () => (await swarm.listContainers('slow')).length === swarm.hosts.length,
    'every node has pulled the image',
    600_000,
    2_000,
  );
  expect(performance.now() - startMs).toBeGreaterThan(120_000);
  await host.exec(['sh', '-ec', `iptables -D ${rule}`]);
  await run('docker service rm slow');
};

/** The writer downloads 16 MB from each task of the app, over and over, with pauses that leave the CPU to others. */
const sendOverlayTraffic: Phase = async ({ swarm, log }, seconds) => {
  const writer = await findShopTask(swarm, swarm.manager);
  const apps = await swarm.listContainers('shop_app');
  const counts = await Promise.all(
    [...new Set(apps.map(({ host }) => host))].map(async (host) => {
      const { id, address } = await findShopTask(swarm, host);
      await host.exec(['docker', 'exec', id, 'truncate', '-s', '16M', '/www/large']);
      const script = `end=$(($(date +%s) + ${seconds})) count=0
        while [ "$(date +%s)" -lt $end ]; do
          wget -q -T 30 -O /dev/null http://${address}:8080/large; count=$((count + 1)); sleep 0.3
        done
        echo $count`;
      return Number(await writer.host.exec(['docker', 'exec', writer.id, 'sh', '-ec', script]));
    }),
  );
  expect(Math.min(...counts)).toBeGreaterThan(0);
  log(`  ${16 * counts.reduce((sum, count) => sum + count)} MB in ${seconds} s`);
};

/** All hosts share this machine's cores, so one busy process competes with every engine and agent. */
const keepCpuBusy: Phase = ({ swarm }, seconds) =>
  swarm.manager.exec([
    'sh',
    '-c',
    `timeout ${Math.min(seconds, maxBusySeconds)} sh -c 'while :; do :; done'; [ $? = 124 ]`,
  ]);

const rebootInMaintenance: Phase = async ({ swarm, run, log }) => {
  const started = await runOnWorkstation(
    swarm,
    "skep maintenance roll --all --graceful --managers-first --override manager-outage --reason 'kernel update' --no-wait",
  );
  expect(started.code, started.out + started.err).toBe(4);
  const waitForTurn = () =>
    until(
      async () => {
        const { out } = await runOnWorkstation(swarm, 'skep maintenance show --format json');
        const { state, maintenance, targets } = JSON.parse(out);
        const node = maintenance.nodes.find(({ phase, wentOn }: any) => phase === 'GO_AHEAD' && !wentOn);
        if (!node && ['QUEUED', 'RUNNING'].includes(state)) expect.fail(out);
        return { out, state, name: targets.find(({ id }: any) => id === node?.id)?.name };
      },
      'the maintenance waits or has ended',
      600_000,
      2_000,
    );
  for (const _ of swarm.hosts) {
    const { name, out } = await waitForTurn();
    const host = swarm.hosts.find(({ hostname }) => hostname === name) ?? expect.fail(out);
    log(`  rebooting ${name}`);
    await host.stop();
    await host.powerOff();
    await host.start();
    await run('skep maintenance proceed');
  }
  const { state, out } = await waitForTurn();
  expect(state, out).toBe('SUCCEEDED');
};

const lowerHostMtu: Phase = async ({ swarm }, seconds) => {
  // The workstation is in the same network, and its open connections to the agents would lose large packets.
  const setMtu = (mtu: number): Promise<unknown> =>
    Promise.all([
      runCommand('nsenter', [`--net=${swarm.lab.netns}`, 'ip', 'link', 'set', 'br0', 'mtu', String(mtu)]),
      ...swarm.hosts.map((host) => host.exec(['ip', 'link', 'set', 'eth0', 'mtu', String(mtu)])),
    ]);
  await setMtu(1_450);
  // The full-size probes run every minute, and a failure needs a confirmation.
  await hold(1.5 * seconds);
  await setMtu(1_500);
};

const fragmentBetweenWorkers: Phase = async ({ swarm, log }, seconds) => {
  const router = await addFragmentingRouter(swarm, at(swarm.hosts, 1), at(swarm.hosts, 2));
  try {
    expect(await listBrokenPaths(swarm)).toEqual([]);
    await until(
      async () => Math.min(...(await router.countProbes())) > 0,
      'full-size probes cross the router in both directions',
      240_000,
      1_000,
    );
    // A loss would be confirmed 35 seconds later.
    await hold(Math.max(50, seconds));
    log(`  full-size probes through the router: ${(await router.countProbes()).join(' and ')}`);
  } finally {
    await router.remove();
  }
};

const fillDiskNearly: Phase = async (watched, seconds) => {
  const { host } = at(await watched.swarm.listContainers('shop_db'), 0);
  await fillEngineDisk(host, 90);
  await Promise.all([hold(seconds), waitForProblemOf(watched, host.hostname)]);
  await host.exec(['rm', fillerFile]);
};

const expectQuietLogs: Phase = async ({ swarm }, seconds) => {
  const readLogs = (): Promise<string[]> =>
    Promise.all(swarm.hosts.map(({ logPath }) => readFile(logPath, 'utf8')));
  // The engines still clean up after the previous phase.
  await hold(60);
  const before = await readLogs();
  await hold(2 * seconds);
  const added = (await readLogs()).flatMap((text, index) =>
    text
      .slice(at(before, index).length)
      .split('\n')
      .filter((line) => line !== '' && !periodicLogLine.test(line))
      .map((line) => `${at(swarm.hosts, index).hostname}: ${line}`),
  );
  expect.soft(added, 'Docker logs nothing while nothing changes').toEqual([]);
};

export const harmlessPhases: Readonly<Record<string, Phase>> = {
  updates: async (watched) => {
    for (let count = 0; count < 2; count++) await releaseTwoServices(watched);
  },
  quiet: expectQuietLogs,
  'wrong-image': async (watched, seconds) => {
    await releaseWrongImage(watched, seconds);
    await runFailingServices(watched, seconds / 2, 'busybox:missing');
  },
  crashes: (watched, seconds) => runFailingServices(watched, seconds, 'busybox:1 false'),
  'slow-pull': pullSlowly,
  traffic: sendOverlayTraffic,
  cpu: keepCpuBusy,
  maintenance: rebootInMaintenance,
  mtu: lowerHostMtu,
  fragments: fragmentBetweenWorkers,
  disk: fillDiskNearly,
};
