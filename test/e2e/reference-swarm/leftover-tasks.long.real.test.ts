// An engine in the state `error` leaves its swarm without stopping its tasks. A user who then follows only the printed
// steps keeps every row of the pinned database.
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import type { LabHost } from '../../../lab/engines/host.ts';
import { at } from '../../support/at.ts';
import { createEngineApi } from '../../support/engine-api.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { closePort, getFirewallSkipReason } from '../../support/firewall.ts';
import {
  connectToLabServer,
  findFirstAdminKey,
  type LabServerClient,
} from '../../support/lab-server-client.ts';
import { until } from '../../support/until.ts';
import { waitForProblem, waitForProblemToEnd } from '../../support/wait-for-problem.ts';
import {
  adoptWithCli,
  type Installation,
  runOnWorkstation,
  startInstallation,
  startTimeoutMs,
} from './installation.ts';
import { expectEveryRow } from './shop.ts';

const timeoutMs = 600_000;

describe.skipIf(engines.kind !== 'real' || getFirewallSkipReason() !== null)(
  `tasks that a leave has left running (${enginesLabel})`,
  { timeout: timeoutMs },
  () => {
    let installation: Installation;
    let client: LabServerClient;
    let home: LabHost;

    const type = (line: string) => runOnWorkstation(installation.swarm, line);
    const typeOnHome = (line: string): Promise<string> => home.exec(['sh', '-ec', line]);
    const listServicesOnHome = async (): Promise<string[]> =>
      (await installation.swarm.listContainers()).flatMap(({ host, service }) =>
        host === home ? service : [],
      );
    const readSwarmInfo = async () => (await createEngineApi(home).get('/info')).Swarm;

    /** Fails a promotion, and runs `leave` while the engine is in the state `error`. */
    const leaveAfterFailedPromotion = async (leave: () => Promise<unknown>): Promise<void> => {
      const { manager } = installation.swarm;
      const { NodeID } = await readSwarmInfo();
      const open = await closePort(home, {
        from: manager.address,
        port: 2377,
        protocol: 'tcp',
        target: 'REJECT',
      });
      await installation.run(`docker node promote ${NodeID}`);
      // The engine tries again after a delay that doubles, and has a node id during each attempt.
      let errorSince = Number.POSITIVE_INFINITY;
      await until(
        async () => {
          const { LocalNodeState, NodeID } = await readSwarmInfo();
          errorSince = LocalNodeState === 'error' && !NodeID ? Math.min(errorSince, Date.now()) : Infinity;
          return Date.now() - errorSince > 8_000;
        },
        'the engine has stopped its node',
        180_000,
      );
      await leave();
      await open();
    };
    const removeOldNode = async (): Promise<void> => {
      await installation.run((await waitForProblem(client, 'NODE_STALE')).nextStep.command);
      await waitForProblemToEnd(client, 'NODE_STALE');
    };

    beforeAll(async () => {
      installation = await startInstallation();
      const { swarm, server, run } = installation;
      await adoptWithCli(installation, { protection: '--protect-data' });
      client = await connectToLabServer(swarm.lab, swarm.lab, findFirstAdminKey(server.stdout));
      home = at(await swarm.listContainers('shop_db'), 0).host;
      await run('skep service update --label-add skep.disposable-volumes=/data shop_app');
      await run('skep service pin --all');
      await run('skep service update --constraint-rm node.role==worker shop_db');
      await expectEveryRow(swarm);
    }, 2 * startTimeoutMs);
    afterEach(() => expectEveryRow(installation.swarm), timeoutMs);
    afterAll(async () => {
      await client?.close();
      await installation?.swarm.down();
    });

    it('are stopped by the leave, each with the grace period of its service', async () => {
      const { run } = installation;
      // It needs longer than Docker's default of 10 seconds, which is all that its container knows.
      await run(
        `docker service create --quiet --name slow --constraint node.hostname==${home.hostname} --stop-grace-period 50s ` +
          `--mount type=bind,src=/srv,dst=/srv 10.88.0.254:5000/busybox:1 ` +
          `sh -c 'trap "sleep 14; echo saved > /srv/slow; exit 0" TERM; sleep 86400 & wait'`,
      );
      await leaveAfterFailedPromotion(() => run(`skep swarm leave --host ${home.hostname}`));
      expect(await listServicesOnHome()).toEqual([]);
      expect(await typeOnHome('cat /srv/slow')).toBe('saved\n');
      await run('docker service rm slow');
      await run(`skep swarm join --host ${home.hostname}`);
      await removeOldNode();
    });

    it('keep the host out of every swarm after a leave with docker, until the printed step has stopped them', async () => {
      const { run } = installation;
      await leaveAfterFailedPromotion(() => typeOnHome('docker swarm leave --force'));
      expect(await listServicesOnHome()).toContain('shop_db');
      const { what, nextStep } = await waitForProblem(client, 'TASK_LEFT_RUNNING');
      expect(what).toMatch(/has left its swarm, but still runs \d tasks of .*shop_db/);
      for (const command of ['join', `init --advertise-addr ${home.address}`]) {
        const { err } = await type(`skep swarm ${command} --host ${home.hostname}`);
        expect(err).toContain('TASKS_RUNNING');
        expect(err).toContain(nextStep.command);
      }
      expect((await readSwarmInfo()).LocalNodeState).toBe('inactive');
      await run(nextStep.command);
      expect(await listServicesOnHome()).toEqual([]);
      await waitForProblemToEnd(client, 'TASK_LEFT_RUNNING');
      await run(`skep swarm join --host ${home.hostname}`);
      await removeOldNode();
    });

    it('are an error beside a new task after a join with docker, whose steps save the data', async () => {
      const { swarm, run } = installation;
      await leaveAfterFailedPromotion(() => typeOnHome('docker swarm leave --force'));
      const token = (await run('docker swarm join-token --quiet worker')).out.trim();
      await typeOnHome(`docker swarm join --token ${token} ${swarm.manager.address}`);
      await run(`docker node update --label-add skep.pin.shop_db=true ${(await readSwarmInfo()).NodeID}`);

      const problem = await waitForProblem(client, 'TWO_WRITERS');
      expect(problem).toMatchObject({
        severity: 'ERROR',
        cause: expect.stringMatching(/left the swarm without stopping the task.* volume shop_db_data/),
        nextStep: { text: expect.stringMatching(/^First stop the clients of shop_db, and save a dump/) },
      });
      expect(await swarm.listContainers('shop_db')).toHaveLength(2);
      expect((await type(`skep swarm leave --host ${home.hostname}`)).err).toContain(
        problem.nextStep.command,
      );

      await run('skep service scale shop_writer=0');
      await until(
        async () => (await swarm.listContainers('shop_writer')).length === 0,
        'the client has stopped',
      );
      expect(await swarm.tickScheduler(), 'the dump').toBe('complete');
      await typeOnHome(problem.nextStep.command);
      await waitForProblemToEnd(client, 'TWO_WRITERS');
      // The rows must be on the disk too, and not only in the memory of the new server.
      await run('skep service update --force shop_db');
      await run('skep service scale shop_writer=1');
      await removeOldNode();
    });
  },
);
