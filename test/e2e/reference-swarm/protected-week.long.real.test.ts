// After `skep cluster adopt --protect`, ordinary work on the reference swarm needs no override for data and no pin by hand.
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { at } from '../../support/at.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { startGitServer } from '../../support/git/http-server.ts';
import { until } from '../../support/until.ts';
import {
  adoptWithCli,
  dataWarning,
  type Installation,
  startInstallation,
  startTimeoutMs,
} from './installation.ts';
import { editShop, expectEveryRow, readShopFiles } from './shop.ts';

const timeoutMs = 900_000;

describe.skipIf(engines.kind !== 'real')(
  `a week of work on a protected cluster (${enginesLabel})`,
  { timeout: timeoutMs },
  () => {
    let installation: Installation;

    const run = async (line: string): Promise<string> => {
      const { out, err } = await installation.run(line);
      expect(out + err).not.toMatch(dataWarning);
      return out + err;
    };
    const deploy = (text: string, replacement: string): Promise<string> => {
      editShop(installation.swarm, text, replacement);
      return run('skep stack deploy -c stacks/shop/stack.yml shop');
    };
    const findDatabase = async () => at(await installation.swarm.listContainers('shop_db'), 0);

    beforeAll(async () => {
      installation = await startInstallation();
      expect(await adoptWithCli(installation, { protection: '--protect' })).toContain('Skep pins shop_db');
    }, startTimeoutMs);
    afterEach(() => expectEveryRow(installation.swarm), timeoutMs);
    afterAll(() => installation?.swarm.down());

    it('marks the folder of the application as disposable, and restarts no database for its pin', async () => {
      await deploy('replicas: 2', 'replicas: 2\n      labels: { skep.disposable-volumes: /data }');
      expect(installation.swarm.countRuns('shop_db')).toBe(1);
    });

    it('changes nothing with an unchanged deployment', async () => {
      const inspect = (): Promise<string> => run('docker service inspect shop_db shop_app');
      const before = await inspect();
      await run('skep stack deploy -c stacks/shop/stack.yml shop');
      expect(await inspect()).toBe(before);
    });

    it('releases the application and the database, and rolls back', async () => {
      await deploy('shop:1', 'shop:2');
      await deploy('postgres:1', 'postgres:2');
      expect((await findDatabase()).image).toBe('postgres:2');
      await run('skep stack rollback shop');
      expect((await findDatabase()).image).toBe('postgres:1');
    });

    it('lets Docker roll a crashing release of the database back', async () => {
      await run(
        'docker service update --quiet --update-failure-action rollback --update-monitor 30s --entrypoint false shop_db || true',
      );
      await until(
        async () =>
          (await run("docker service inspect --format '{{.UpdateStatus.State}}' shop_db")).includes(
            'rollback_completed',
          ),
        'Docker has rolled back',
        120_000,
      );
      expect((await findDatabase()).image).toBe('postgres:1');
    });

    it('syncs from git', async () => {
      const { swarm } = installation;
      const gitServer = await startGitServer({ netns: swarm.lab.netns });
      onTestFinished(() => gitServer.close());
      const origin = await gitServer.createRepository('infra');
      await origin.commit(readShopFiles(swarm));
      await run(`skep repo add infra ${origin.url}`);
      await run('skep stack follow --repo infra -c stack.yml shop --approve --yes');
      editShop(swarm, 'postgres:2', 'postgres:3');
      await origin.commit(readShopFiles(swarm));
      await run('skep repo sync infra');
      expect((await findDatabase()).image).toBe('postgres:3');
      await run('skep stack unfollow shop --yes && skep repo rm infra --yes');
    });

    it('scales the application, and rotates the secret of the database', async () => {
      await run('skep service scale shop_app=3');
      const { id } = await findDatabase();
      const secret = await run(
        "docker service inspect --format '{{(index .Spec.TaskTemplate.ContainerSpec.Secrets 0).SecretName}}' shop_db",
      );
      await run(`printf example-password | skep secret rotate ${secret.trim()} -`);
      expect((await findDatabase()).id).not.toBe(id);
    });

    it('adds a worker', async () => {
      const worker = await installation.swarm.addHost('worker3');
      await worker.exec(['sh', '-c', (await installation.run('skep host add --allow full')).out]);
      await run('skep swarm join --host worker3');
    });

    it('maintains all nodes', async () => {
      await run(
        'skep maintenance roll --all --graceful --proceed none --override manager-outage --reason patch',
      );
    });

    it('decommissions the node of the database with its data', async () => {
      const { host } = await findDatabase();
      await run(`skep decommission ${host.hostname} --move-data`);
      expect((await findDatabase()).host).not.toBe(host);
      await until(() => run('skep problems'), 'no problem is left', 120_000);
    });
  },
);
