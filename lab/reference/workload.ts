// Observes and drives the services of the reference swarm through its engines, without Skep.
import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import { callEngine } from '../engines/engine-http.ts';
import type { LabHost } from '../engines/host.ts';
import type { RowCounter } from './row-counter.ts';
import { waitFor } from './wait-for.ts';

type TaskContainer = {
  id: string;
  service: string;
  host: LabHost;
  /** Without registry and digest, such as `shop:1`. */
  image: string;
  /** The names of the volumes that it can write to. */
  writableVolumes: string[];
};

/**
 * The writer's rows are numbered from 1 to `acknowledged`. `lost` has those that the database lacks, or that a
 * writer on a blank machine wrote again.
 */
type RowReport = { acknowledged: number; lost: number[] };

export type Workload = {
  /** Lists the running containers of all services, or of one. Engines that are down are skipped. */
  listContainers(service?: string): Promise<TaskContainer[]>;
  /** Requests the app's page through the proxy. */
  fetchPage(): Promise<string>;
  /** Starts shop_backup as swarm-cronjob does, and returns the final state of its task, such as `complete`. */
  tickScheduler(): Promise<string>;
  /** Compares the acknowledged rows with the database, as soon as that responds. */
  checkRows(): Promise<RowReport>;
  /**
   * Checks that the shop answers, that rows are written and none is lost, and that no volume has two writers.
   * @returns a sentence for each check that fails.
   */
  check(): Promise<string[]>;
  /** Waits until the services are as the stack files describe them, and the writer has written a new row. */
  waitUntilReady(): Promise<void>;
};

type EngineTask = { ID: string; Status: { State: string; Err?: string } };
type EngineContainer = {
  Id: string;
  Image: string;
  Labels: Record<string, string>;
  Mounts: { Type: string; Name: string; RW: boolean }[];
};

/** The writer pauses for two seconds between rows, and a busy machine delays it further. */
const newRowTimeoutMs = 15_000;

async function readEngine<T>({ socketPath }: LabHost, path: string): Promise<T> {
  const { status, text } = await callEngine(socketPath, { path });
  assert(status === 200, `GET ${path}: ${status} ${text}`);
  return JSON.parse(text);
}

async function listHostContainers(host: LabHost): Promise<TaskContainer[]> {
  const containers = await readEngine<EngineContainer[]>(host, '/containers/json').catch(() => []);
  return containers.flatMap(({ Id, Image, Labels, Mounts }) => {
    const service = Labels['com.docker.swarm.service.name'];
    const writableVolumes = Mounts.filter(({ Type, RW }) => Type === 'volume' && RW).map(({ Name }) => Name);
    return service
      ? [{ id: Id, service, host, image: Image.replace(/^.*\/|@.*$/g, ''), writableVolumes }]
      : [];
  });
}

/** Volumes of one name on two hosts count as one, because their writers split the data. */
function describeSharedVolumes(containers: readonly TaskContainer[]): string[] {
  return [...new Set(containers.flatMap(({ writableVolumes }) => writableVolumes))].flatMap((volume) => {
    const writers = containers
      .filter(({ writableVolumes }) => writableVolumes.includes(volume))
      .map(({ service, host }) => `${service} on ${host.hostname}`);
    return writers.length > 1
      ? `The volume ${volume} has ${writers.length} writers: ${writers.join(', ')}`
      : [];
  });
}

export function createWorkload(manager: LabHost, hosts: readonly LabHost[], rows: RowCounter): Workload {
  // Spare machines are added to `hosts` later.
  const nodeCount = hosts.length;
  const listTasks = (service: string): Promise<EngineTask[]> =>
    readEngine(manager, `/tasks?filters=${encodeURIComponent(JSON.stringify({ service: [service] }))}`);

  const fetchPage = (): Promise<string> =>
    manager.exec(['curl', '-fsS', '--max-time', '10', `http://${manager.address}/`]);

  async function listContainers(service?: string): Promise<TaskContainer[]> {
    const containers = (await Promise.all(hosts.map(listHostContainers))).flat();
    return containers.filter((container) => service === undefined || container.service === service);
  }

  /** Returns when each row was written, by its number. */
  async function readStoredRows(): Promise<Map<number, number>> {
    const [db] = await listContainers('shop_db');
    assert(db, 'shop_db has no container');
    const query = (sql: string): Promise<string> =>
      db.host.exec(['docker', 'exec', db.id, 'psql', '-U', 'postgres', '-Atc', sql]);
    // A database that started on an empty volume has no table.
    if ((await query("SELECT to_regclass('orders')")).trim() === '') return new Map();
    const lines = (
      await query('SELECT number, floor(extract(epoch FROM written_at) * 1000) FROM orders')
    ).split('\n');
    return new Map(lines.map((line) => line.split('|').map(Number) as [number, number]));
  }

  async function compareRows(readStored: typeof readStoredRows): Promise<RowReport> {
    await rows.read();
    const times = rows.listAcknowledgedTimes();
    const stored = await readStored();
    const lost = times.flatMap((acknowledgedAt, index) =>
      (stored.get(index + 1) ?? Number.POSITIVE_INFINITY) <= acknowledgedAt ? [] : index + 1,
    );
    return { acknowledged: times.length, lost };
  }

  async function isWritingRows(): Promise<boolean> {
    const before = await rows.read();
    const deadline = performance.now() + newRowTimeoutMs;
    while (performance.now() < deadline) {
      await delay(500);
      if ((await rows.read()) > before) return true;
    }
    return false;
  }

  async function check(): Promise<string[]> {
    const failures = await Promise.all([
      fetchPage().then(
        (page) => (page.includes(' from shop ') ? [] : [`The shop answers with another page: ${page}`]),
        (error: Error) => [`The shop does not answer: ${error.message}`],
      ),
      isWritingRows().then((isWriting) =>
        isWriting ? [] : [`No row was written in ${newRowTimeoutMs / 1000} seconds`],
      ),
      compareRows(readStoredRows).then(
        ({ acknowledged, lost }) =>
          lost.length > 0 ? [`${lost.length} of ${acknowledged} rows are lost`] : [],
        (error: Error) => [`The rows cannot be read: ${error.message}`],
      ),
      listContainers().then(describeSharedVolumes),
    ]);
    return failures.flat();
  }

  const waitForTasks = (service: string, state: string, count = 1): Promise<void> =>
    waitFor(`${count} ${state} tasks of ${service}`, async () => {
      const statuses = (await listTasks(service)).map(({ Status }) => Status);
      const summary = statuses.map(({ State, Err }) => Err ?? State).join(', ');
      assert(statuses.filter(({ State }) => State === state).length >= count, summary);
    });

  return {
    listContainers,
    fetchPage,
    async tickScheduler() {
      const earlier = new Set((await listTasks('shop_backup')).map(({ ID }) => ID));
      await manager.exec('docker service update --detach --force --replicas 1 shop_backup'.split(' '));
      return waitFor('the end of the backup', async () => {
        const state = (await listTasks('shop_backup')).find(({ ID }) => !earlier.has(ID))?.Status.State ?? '';
        assert.match(state, /^(complete|failed|rejected|shutdown)$/);
        return state;
      });
    },
    checkRows: () => compareRows(() => waitFor('the database', readStoredRows)),
    check,
    async waitUntilReady() {
      await waitForTasks('shop_db', 'running');
      await waitForTasks('shop_app', 'running', 2);
      await waitForTasks('ops_monitor', 'running', nodeCount);
      await waitForTasks('shop_migrate', 'complete');
      await waitForTasks('ops_cleanup', 'complete');
      await waitFor('the proxy', fetchPage);
      const before = await rows.read();
      await waitFor('the writer', async () => assert((await rows.read()) > before, 'no new row'));
    },
  };
}
