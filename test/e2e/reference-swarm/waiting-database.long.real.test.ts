// The pinned database is changed while it waits for its node. It returns with every row, by the printed steps alone.
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import type { LabHost } from '../../../lab/host.ts';
import { at } from '../../support/at.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { until } from '../../support/until.ts';
import { adoptWithCli, type Installation, startInstallation, startTimeoutMs } from './installation.ts';
import { editShop, expectEveryRow } from './shop.ts';

const timeoutMs = 180_000;

describe.skipIf(engines.kind !== 'real')(
  `a change of the waiting database (${enginesLabel})`,
  { timeout: startTimeoutMs },
  () => {
    let installation: Installation;
    let home: LabHost;
    let passes = 0;

    const run = async (line: string): Promise<string> => (await installation.run(line)).out.trim();
    const listProblems = async (): Promise<any[]> =>
      JSON.parse(await run('skep problems --format json || [ $? = 7 ]'));
    const waitForMaintenance = (isDone: (operation: any) => boolean): Promise<any> =>
      until(
        async () => {
          const text = await run('sleep 1; skep maintenance show --format json');
          return isDone(JSON.parse(text)) ? JSON.parse(text) : expect.fail(text);
        },
        'the maintenance has advanced',
        timeoutMs,
      );

    const changeWhileWaiting = async (line: string): Promise<void> => {
      const listTasks = "docker service ps --filter desired-state=running --format '{{.Error}}' shop_db";
      await until(async () => (await run(listTasks)).includes('no suitable node'), 'it waits', timeoutMs);
      await run(line);
      // Swarm gives a task up in its next attempt to place it, which any change of a node causes.
      passes += 1;
      await run(`docker node update --label-add pass=${passes} manager`);
    };

    /** @returns the names of the maintenance's steps. */
    const changeInMaintenance = async (line: string): Promise<string[]> => {
      await run(`skep maintenance roll ${home.hostname} --graceful --no-wait || [ $? = 4 ]`);
      await waitForMaintenance(({ maintenance }) => maintenance.nodes[0]?.phase === 'GO_AHEAD');
      await changeWhileWaiting(line);
      await run('skep maintenance proceed');
      const { id, state } = await waitForMaintenance((operation) => operation.state !== 'RUNNING');
      expect(state).toBe('SUCCEEDED');
      const { steps } = JSON.parse(await run(`skep op show ${id} --format json`));
      return steps.map(({ name }: any) => name);
    };

    const changeWhilePoweredOff = async (line: string): Promise<void> => {
      await home.powerOff();
      await changeWhileWaiting(line);
      await home.start();
    };

    beforeAll(async () => {
      installation = await startInstallation();
      await adoptWithCli(installation, { protection: '--protect-data' });
      editShop(
        installation.swarm,
        'replicas: 2',
        'replicas: 2\n      labels: { skep.disposable-volumes: /data }',
      );
      await run('skep stack deploy -c stacks/shop/stack.yml shop && skep service pin --all');
      home = at(await installation.swarm.listContainers('shop_db'), 0).host;
    }, startTimeoutMs);
    afterEach(async () => {
      const { swarm } = installation;
      await until(async () => (await swarm.listContainers('shop_db')).length > 0, 'it runs', timeoutMs);
      await expectEveryRow(swarm);
      expect(swarm.countRuns('shop_migrate')).toBe(1);
    }, startTimeoutMs);
    afterAll(() => installation?.swarm.down());

    it('survives a deployment through Skep while the node is off, which then plans no change', async () => {
      const placement = '      placement:\n        constraints: [node.role==worker]\n\n  writer:';
      editShop(installation.swarm, placement, `      labels: { tier: data }\n${placement}`);
      const deploy = 'skep stack deploy --detach -c stacks/shop/stack.yml shop';
      await changeWhilePoweredOff(deploy);
      const inspect = "docker service inspect --format '{{json .Spec}} {{json .PreviousSpec}}' shop_db";
      const specs = await run(inspect);
      expect(specs).toContain('"tier":"data"');
      await run(deploy);
      expect(await run(inspect)).toBe(specs);
    });

    it('survives an update through Skep in a maintenance, whose rollback restarts nothing', async () => {
      const steps = await changeInMaintenance('skep service update -d --label-add owner=ops shop_db');
      expect(steps).not.toContain('restart service');
      const runs = installation.swarm.countRuns('shop_db');
      await run('skep service rollback shop_db');
      expect(await run("docker service inspect --format '{{.Spec.Labels}}' shop_db")).not.toContain('owner');
      expect(installation.swarm.countRuns('shop_db')).toBe(runs);
    });

    it('is restarted once after an update with docker in a maintenance', async () => {
      const runs = installation.swarm.countRuns('shop_db');
      const steps = await changeInMaintenance('docker service update -d --label-add owner=dba shop_db');
      // The maintenance and the follow-up of the pin's hold both notice the task. The first one restarts it.
      const operations = JSON.parse(await run('skep op ls --format json'));
      const restarts = [
        ...steps.filter((name) => name === 'restart service'),
        ...operations.filter(({ action, unchanged }: any) => action === 'restartAfterPinHold' && !unchanged),
      ];
      expect(restarts).toHaveLength(1);
      expect(installation.swarm.countRuns('shop_db')).toBe(runs + 1);
    });

    it('is explained after an update with docker while the node is off', async () => {
      await changeWhilePoweredOff('docker service update -d --label-add owner=sre shop_db');
      const { cause, nextStep } = await until(
        async () => {
          const problems = await listProblems();
          return (
            problems.find((problem) => problem.cause.includes('was changed while')) ??
            expect.fail(JSON.stringify(problems))
          );
        },
        'the cause is named',
        timeoutMs,
      );
      expect(cause).not.toContain('255');
      expect(nextStep.command).toBe('skep service update --force shop_db');
      await run(nextStep.command);
    });
  },
);
