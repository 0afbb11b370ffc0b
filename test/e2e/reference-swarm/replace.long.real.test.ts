// Replaces the database's machine of the reference swarm with a blank one, and then a manager of three.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { LabHost } from '../../../lab/engines/host.ts';
import { at } from '../../support/at.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { until } from '../../support/until.ts';
import { adoptWithCli, type Installation, startInstallation, startTimeoutMs } from './installation.ts';

describe.skipIf(engines.kind !== 'real')(
  `a replaced machine of the reference swarm (${enginesLabel})`,
  { timeout: 400_000 },
  () => {
    let installation: Installation;
    let databaseHost: LabHost;

    const run = async (line: string): Promise<string> => {
      const { out, err } = await installation.run(line);
      return out + err;
    };
    const listLines = async (line: string): Promise<string[]> => (await run(line)).trim().split('\n').sort();
    /** Returns a command that `skep problems` prints. */
    const waitForStep = (pattern: RegExp): Promise<string> =>
      until(
        async () => {
          const text = await run('skep problems || true');
          return pattern.exec(text)?.[0] ?? expect.fail(text);
        },
        `a problem suggests ${pattern}`,
        120_000,
      );
    const waitForNoProblems = () => until(() => run('skep problems'), 'skep problems exits with 0', 120_000);
    const swapAndEnrol = async (host: LabHost): Promise<void> => {
      await installation.swarm.replaceHost(host);
      await host.exec(['sh', '-c', (await installation.run('skep host add --allow full')).out]);
    };
    const expectNoLeftovers = async (): Promise<void> => {
      const names = ['manager', 'worker1', 'worker2'];
      expect(await listLines("docker node ls --format '{{.Hostname}} {{.Status}}'")).toEqual(
        names.map((name) => `${name} Ready`),
      );
      const hosts: { name: string }[] = JSON.parse(await run('skep host ls --format json'));
      expect(hosts.map(({ name }) => name)).toEqual(names);
    };

    beforeAll(async () => {
      installation = await startInstallation();
      const findDatabase = async () => at(await installation.swarm.listContainers('shop_db'), 0);
      databaseHost = (await findDatabase()).host;
      const { hostname } = databaseHost;
      await run(`
      docker service update --detach --constraint-rm node.role==worker --constraint-add node.hostname==${hostname} shop_db
      docker node update --label-add tier=db ${hostname}`);
      await adoptWithCli(installation);
      await until(
        async () => (await run(`skep decommission ${hostname} --dry-run || true`)).includes('(shop_db)'),
        'Skep knows the data',
        120_000,
      );
    }, startTimeoutMs);
    afterAll(() => installation?.swarm.down());

    it('takes one command, and starts PostgreSQL on the blank machine only when that is accepted', async () => {
      const { hostname, address } = databaseHost;
      await swapAndEnrol(databaseHost);
      const replace = await waitForStep(/skep host replace .*/);
      expect(replace).toBe(`skep host replace ${hostname} ${hostname}-2`);
      expect(await run(`skep swarm join --host ${hostname}-2 --dry-run`)).toMatch(
        /shop_db would start without its data/,
      );

      const output = await run(`${replace} --yes`);
      expect(output).toContain(`${hostname}-2 at ${address}`);
      expect(output).toMatch(new RegExp(`${hostname} stays drained, because .*shop_db`));
      await expectNoLeftovers();
      expect(
        await run(`docker node inspect --format '{{.Spec.Availability}} {{.Spec.Labels}}' ${hostname}`),
      ).toBe('drain map[tier:db]\n');
      expect(await run(`${replace} --yes`)).toContain('Nothing changed.');
      const accept = await waitForStep(/skep service accept-move .*/);
      // A container of the database would have created its volume.
      expect(await databaseHost.exec(['docker', 'volume', 'ls', '--quiet'])).not.toContain('shop_db');
      expect(await run(`docker node ps --quiet ${hostname}`)).toBe('');

      await run(accept);
      await until(
        async () =>
          (await installation.swarm.listContainers('shop_db')).some(({ host }) => host === databaseHost),
        'the database starts',
        120_000,
      );
      expect(await run('skep problems || true')).not.toMatch(/shop_db (?:runs|may run) without its data/);
    });

    it('replaces a destroyed manager of three with two commands', async () => {
      // The writer fails without its table, and the other worker has a folder of the application.
      await run('skep stack rm shop --yes && skep node promote worker1 worker2 --yes');
      await waitForNoProblems();
      const lost = at(
        installation.swarm.hosts.slice(1).filter((host) => host !== databaseHost),
        0,
      );
      await swapAndEnrol(lost);
      const replace = await waitForStep(/skep host replace .*/);
      expect(replace).toBe(`skep host replace ${lost.hostname} ${lost.hostname}-2 --role manager`);
      await run(replace);
      await expectNoLeftovers();
      expect(await listLines("docker node ls --format '{{.ManagerStatus}} {{.Availability}}'")).toEqual([
        'Leader Active',
        'Reachable Active',
        'Reachable Active',
      ]);
      await waitForNoProblems();
    });
  },
);
