// A stand-in for a database with two volumes. It acknowledges each row outside them, on real and simulated engines.
import type { LabHost } from '../../../../../lab/host.ts';
import { callDocker } from '../../../../support/docker.ts';
import { runOnHost } from '../../../../support/host-shell.ts';
import { gracefulCommand } from '../../../../support/services.ts';
import { getSimulatedEngine, readVolume, writeVolume } from '../../../../support/volumes.ts';

/** What a task found in its volumes: all that was there at first, nothing, or a part. */
type Contents = 'complete' | 'empty' | 'partial';
type Acknowledgement = { hostname: string; contents: Contents; row: string };

export type Database = {
  volumes: readonly [string, string];
  /** The part of a ContainerSpec that runs it. */
  container: object;
  listAcknowledged(): Promise<Acknowledgement[]>;
  /** Returns null if the host lacks the volume with the rows. */
  readRows(host: LabHost): Promise<string[] | null>;
  /** Whether tasks on two hosts have had the data at once. On real engines, that shows as lost rows. */
  hadTwoWriters(): boolean;
  stop(): void;
};

const toVolumes = (name: string): Database['volumes'] => [`${name}_data`, `${name}_wal`];
const toMounts = ([data, wal]: Database['volumes']) => [
  { Type: 'volume', Source: data, Target: '/data' },
  { Type: 'volume', Source: wal, Target: '/wal' },
];
const splitLines = (text: string): string[] => text.split('\n').filter(Boolean);

/** Simulated tasks run no program, so a timer writes for them. */
const createSimulatedDatabase = (name: string, hosts: readonly LabHost[], home: LabHost): Database => {
  const volumes = toVolumes(name);
  const acknowledged: Acknowledgement[] = [];
  let hadTwoWriters = false;
  for (const volume of volumes) writeVolume(home, volume, { a: 'first', rows: '', z: 'last' });
  const getContents = (host: LabHost): Contents => {
    const files = volumes.flatMap((volume) => [readVolume(host, volume)?.a, readVolume(host, volume)?.z]);
    if (files.join() === 'first,last,first,last') return 'complete';
    const isCopy = volumes.some((volume) => getSimulatedEngine(host).disk.volumes.get(volume)?.labels);
    return isCopy || files.some(Boolean) ? 'partial' : 'empty';
  };
  const runsTask = (host: LabHost): boolean =>
    getSimulatedEngine(host)
      .listContainers()
      .some(({ Labels }) => Object(Labels)['com.docker.swarm.service.name'] === name);
  const timer = setInterval(() => {
    const writers = hosts.filter(runsTask).map((host) => ({ host, contents: getContents(host) }));
    hadTwoWriters ||= writers.filter(({ contents }) => contents !== 'empty').length > 1;
    for (const { host, contents } of writers) {
      const row = String(acknowledged.length);
      writeVolume(host, volumes[0], { rows: `${readVolume(host, volumes[0])?.rows ?? ''}${row}\n` });
      writeVolume(host, volumes[1], { rows: row });
      acknowledged.push({ hostname: host.hostname, contents, row });
    }
  }, 10);
  return {
    volumes,
    container: { Command: gracefulCommand, Mounts: toMounts(volumes) },
    listAcknowledged: async () => [...acknowledged],
    readRows: async (host) => {
      const files = readVolume(host, volumes[0]);
      return files && splitLines(files.rows ?? '');
    },
    hadTwoWriters: () => hadTwoWriters,
    stop: () => clearInterval(timer),
  };
};

const writerScript = `
  trap "exit 0" TERM
  case $(cat /data/a /data/z /wal/a /wal/z 2>/dev/null) in
    firstlastfirstlast) contents=complete ;; '') contents=empty ;; *) contents=partial ;;
  esac
  while true; do
    row=$(cat /proc/sys/kernel/random/uuid)
    echo $row >> /data/rows && echo $row > /wal/rows && echo "$contents $row" >> /ack/log
    sleep 0.2
  done`;

const findMountpoint = (host: LabHost, volume: string): Promise<string | null> =>
  callDocker<{ Mountpoint: string }>(host, 'GET', `/volumes/${volume}`).then(
    ({ Mountpoint }) => Mountpoint,
    () => null,
  );

const createRealDatabase = async (
  name: string,
  hosts: readonly LabHost[],
  home: LabHost,
): Promise<Database> => {
  const volumes = toVolumes(name);
  // Lab hosts share their root file system, but each has its own /var/log.
  const folder = `/var/log/acknowledged/${name}`;
  for (const host of hosts) await runOnHost(host, `mkdir -p ${folder} && touch ${folder}/log`);
  for (const Name of volumes) {
    await callDocker(home, 'POST', '/volumes/create', { Name });
    await runOnHost(home, `cd ${await findMountpoint(home, Name)} && printf first > a && printf last > z`);
  }
  const readLog = async (host: LabHost): Promise<Acknowledgement[]> =>
    splitLines(await runOnHost(host, `cat ${folder}/log`)).map((line) => {
      const [contents, row = ''] = line.split(' ');
      return { hostname: host.hostname, contents: contents as Contents, row };
    });
  return {
    volumes,
    container: {
      Command: ['sh', '-c', writerScript],
      Mounts: [...toMounts(volumes), { Type: 'bind', Source: folder, Target: '/ack' }],
    },
    listAcknowledged: async () => (await Promise.all(hosts.map(readLog))).flat(),
    readRows: async (host) => {
      const path = await findMountpoint(host, volumes[0]);
      return path === null ? null : splitLines(await runOnHost(host, `cat ${path}/rows || true`));
    },
    hadTwoWriters: () => false,
    stop: () => undefined,
  };
};

/** Creates the volumes on `home`. The service needs the label `skep.disposable-volumes=/ack`. */
export const createDatabase = async (
  name: string,
  hosts: readonly LabHost[],
  home: LabHost,
): Promise<Database> =>
  home.exec ? createRealDatabase(name, hosts, home) : createSimulatedDatabase(name, hosts, home);
