// After `skep cluster adopt --protect` and nothing else, databases arrive by every route, and each node is off for a minute.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { at } from '../../support/at.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { startGitServer } from '../../support/git/http-server.ts';
import { connectToLabServer, findFirstAdminKey } from '../../support/lab-server-client.ts';
import { gracefulCommand } from '../../support/services.ts';
import { listWarningCodes } from '../../support/stack-system.ts';
import { until } from '../../support/until.ts';
import type { Installation } from './installation.ts';
import { adoptWithCli, startInstallation, startTimeoutMs } from './installation.ts';
import { expectEveryRow } from './shop.ts';

const timeoutMs = 900_000;
const registry = '10.88.0.254:5000';
const databases = ['cli_db', 'api_db', 'git_db', 'docker_db'];

const toDatabaseFile = (release = 1, ...constraints: string[]): string =>
  JSON.stringify({
    version: '3.8',
    services: {
      db: {
        image: `${registry}/postgres:${release}`,
        environment: { POSTGRES_PASSWORD_FILE: '/etc/hostname' },
        volumes: ['data:/var/lib/postgresql/data'],
        deploy: { endpoint_mode: 'dnsrr', placement: { constraints } },
      },
    },
    volumes: { data: {} },
  });

const toStatelessService = (volume: string, label: string) => ({
  image: `${registry}/busybox:1`,
  command: gracefulCommand,
  volumes: [`${volume}:/data`],
  deploy: {
    endpoint_mode: 'dnsrr',
    labels: { [label]: 'true' },
    placement: { constraints: ['node.role==worker'] },
  },
});

describe.skipIf(engines.kind !== 'real')(
  `protection that lasts (${enginesLabel})`,
  { timeout: timeoutMs },
  () => {
    let installation: Installation;

    const run = async (line: string): Promise<string> => {
      const { out, err } = await installation.run(line);
      return out + err;
    };
    const writeStackFile = (name: string, content: string): string => {
      writeFileSync(join(installation.swarm.workstation.stacksFolder, `${name}.yml`), content);
      return `stacks/${name}.yml`;
    };
    const findContainer = async (name: string) => at(await installation.swarm.listContainers(name), 0);
    /** The server that initializes a database listens on no port, so only the final one responds here. */
    const query = (name: string, sql: string): Promise<string> =>
      until(
        async () => {
          const { host, id } = await findContainer(name);
          const script = `pg_isready -q -h 127.0.0.1 && psql -U postgres -Atc '${sql}'`;
          return (await host.exec(['docker', 'exec', id, 'sh', '-c', script])).trim();
        },
        `${name} responds`,
        180_000,
      );
    const expectAllRows = async (): Promise<void> => {
      for (const name of databases)
        expect(await query(name, 'SELECT count(*) FROM numbers'), name).toBe('1000');
      await expectEveryRow(installation.swarm);
    };
    const waitUntilPinned = (name: string): Promise<unknown> =>
      until(
        async () =>
          (await run(`docker service inspect --format '{{.Spec.TaskTemplate.Placement}}' ${name}`)).includes(
            'skep.pin.',
          ),
        `${name} is pinned`,
        120_000,
      );
    const listProblems = async (name: string): Promise<any[]> =>
      JSON.parse((await installation.run('skep problems --format json || [ $? = 7 ]')).out).filter(
        ({ subject }: any) => subject.name === name,
      );

    beforeAll(async () => {
      installation = await startInstallation();
      await adoptWithCli(installation, { protection: '--protect' });
    }, startTimeoutMs);
    afterAll(() => installation?.swarm.down());

    it('pins the databases of skep, GraphQL, git and docker, and restarts none', async () => {
      const { swarm, server } = installation;
      const file = toDatabaseFile(1, 'node.role==worker');
      expect(await run(`skep stack deploy -c ${writeStackFile('db', file)} cli`)).toContain(
        'Skep pins cli_db',
      );

      const client = await connectToLabServer(swarm.lab, swarm.lab, findFirstAdminKey(server.stdout));
      onTestFinished(() => client.close());
      const files = [{ name: 'stack.yml', content: toDatabaseFile(1, 'node.role==manager') }];
      const deployment = await client.perform('deployStack', { stack: 'api', files, waitSeconds: 120 });
      expect(deployment.state).toBe('SUCCEEDED');
      expect(listWarningCodes(deployment)).toContain('PIN_ADDED');

      const gitServer = await startGitServer({ netns: swarm.lab.netns });
      onTestFinished(() => gitServer.close());
      const origin = await gitServer.createRepository('infra');
      await origin.commit({ 'stack.yml': file });
      await run(`skep repo add infra ${origin.url} && skep stack follow --repo infra -c stack.yml git --yes`);

      await run('docker stack deploy -c stacks/db.yml docker');
      for (const name of databases) {
        await waitUntilPinned(name);
        await query(name, 'CREATE TABLE numbers AS SELECT generate_series(1, 1000)');
      }
      expect(['shop_db', ...databases].map(swarm.countRuns)).toEqual([1, 1, 1, 1, 1]);
      await run('skep stack unfollow git --yes && skep repo rm infra --yes');
    });

    it('prints the line that makes the pin outlast docker stack deploy', async () => {
      await run('docker stack deploy -c stacks/db.yml docker');
      const { nextStep } = await until(
        async () => (await listProblems('docker_db')).find(({ cause }) => cause.includes('pinned it again')),
        'Skep reports the dropped pin',
        120_000,
      );
      const constraint = /"- (.+?)"/.exec(nextStep.text)?.[1] ?? expect.fail(nextStep.text);
      const { host } = await findContainer('docker_db');
      await run(
        `docker stack deploy -c ${writeStackFile('db', toDatabaseFile(2, 'node.role==worker', constraint))} docker`,
      );
      await until(
        async () => (await findContainer('docker_db')).image === 'postgres:2',
        'the release runs',
        120_000,
      );
      expect((await findContainer('docker_db')).host).toBe(host);
      await until(async () => (await listProblems('docker_db')).length === 0, 'the problem ends', 120_000);
      await expectAllRows();
    });

    // The agents of the reference swarm run in containers, and know from the mount table that a folder is local.
    it('pins a folder, and repairs that pin too', async () => {
      const files = {
        image: `${registry}/busybox:1`,
        command: gracefulCommand,
        volumes: ['/srv/shop/data:/data'],
        deploy: { endpoint_mode: 'dnsrr' },
      };
      const file = writeStackFile('folder', JSON.stringify({ version: '3.8', services: { files } }));
      expect(await run(`skep stack deploy -c ${file} folder`)).toContain('PIN_ADDED');
      await run(`docker stack deploy -c ${file} folder`);
      await waitUntilPinned('folder_files');
      await run('skep stack rm folder --yes');
    });

    it('returns every database with its rows after each node was off, and fails the others over', async () => {
      const { swarm } = installation;
      const services = {
        cache: toStatelessService('cache', 'skep.disposable-volumes'),
        files: toStatelessService('files', 'skep.shared-volumes'),
      };
      const file = writeStackFile('free', JSON.stringify({ services, volumes: { cache: {}, files: {} } }));
      expect(await run(`skep stack deploy -c ${file} free`)).not.toContain('PIN_ADDED');
      const pinned = ['shop_db', ...databases];
      const listHomes = (): Promise<string[]> =>
        Promise.all(pinned.map(async (name) => (await findContainer(name)).host.hostname));
      const homes = await listHomes();
      for (const host of swarm.hosts) {
        await host.powerOff();
        // The length of the outage is the input of this test: Swarm needs half of it to replace the tasks.
        await delay(60_000);
        for (const name of ['free_cache', 'free_files'])
          await until(() => findContainer(name), `${name} runs`, 120_000);
        for (const [index, name] of pinned.entries())
          if (homes[index] === host.hostname) expect(await swarm.listContainers(name), name).toEqual([]);
        await host.start();
        await expectAllRows();
        expect(await listHomes()).toEqual(homes);
      }
      // A task that had started on another node would have left a volume there.
      for (const name of databases) {
        const volume = name.replace('_db', '_data');
        const lists = await Promise.all(
          swarm.hosts.map((host) => host.exec(['docker', 'volume', 'ls', '--quiet'])),
        );
        expect(
          lists.filter((list) => list.split('\n').includes(volume)),
          volume,
        ).toHaveLength(1);
      }
    });
  },
);
