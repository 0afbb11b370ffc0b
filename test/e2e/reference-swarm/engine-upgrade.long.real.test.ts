// One maintenance upgrades the reference swarm from the oldest engine to the newest, as the manual describes it.
import { describe, expect, it, onTestFinished } from 'vitest';
import { getLabFolder } from '../../../lab/engines/lab.ts';
import { getRootVersion, prepareEngine } from '../../../lab/engines/packages.ts';
import { startReceiver } from '../../server/features/monitoring/webhooks/receiver.ts';
import { readShellBlocks } from '../../support/doc-commands.ts';
import { engines } from '../../support/engines.ts';
import { until } from '../../support/until.ts';
import { adoptWithCli, startInstallation, startServer, startTimeoutMs } from './installation.ts';

/** A problem is sent after 30 seconds, so the absence of a message shows only later. */
const messageDueMs = 45_000;

describe.skipIf(engines.kind !== 'real')('an engine upgrade with the server killed', () => {
  it.each([
    ['three nodes', false],
    ['a single node', true],
  ])(
    'loses nothing on %s',
    async (_, isSingleNode) => {
      const root = await prepareEngine({ dir: getLabFolder(), version: 'newest' });
      const installation = await startInstallation({ version: '20.10', isSingleNode });
      const { swarm, run } = installation;
      onTestFinished(() => swarm.down());
      // The new engine restarts a service with a health check at its next write, such as the removal of a constraint.
      await run(
        `docker service create --name cache ${isSingleNode ? '' : '--constraint node.role==worker'} --mount source=cache,target=/data --health-cmd true --health-interval 2s --stop-grace-period 1s 10.88.0.254:5000/busybox:1 sh -c 'date >> /data/starts; sleep 86400'`,
      );
      const listCacheNodes = async () =>
        new Set((await run("docker service ps --format '{{.Node}}' cache")).out.trim().split('\n'));
      const cacheNodes = await listCacheNodes();
      await adoptWithCli(installation);
      const receiver = await startReceiver(swarm.lab.netns);
      onTestFinished(() => receiver.close());
      await run('skep notify create all --type json --url-file -', receiver.url);
      expect(await swarm.tickScheduler()).toBe('complete');
      const listServices = async () => (await swarm.listContainers()).map(({ service }) => service).sort();
      const before = await listServices();

      /** Waits until a node needs its go-ahead, or the maintenance has ended. */
      const waitForTurn = () =>
        until(
          async () => {
            const { out } = await run('sleep 1; skep maintenance show --format json');
            const { state, maintenance, targets } = JSON.parse(out);
            const node = maintenance.nodes.find(({ phase, wentOn }: any) => phase === 'GO_AHEAD' && !wentOn);
            if (!node && ['QUEUED', 'RUNNING'].includes(state)) expect.fail(out);
            return { out, state, hostname: targets.find(({ id }: any) => id === node?.id)?.name };
          },
          'the maintenance waits or has ended',
          300_000,
        );

      const [roll = ''] = readShellBlocks('docs/nodes/maintenance.md', '## Swarms with one or two managers');
      const [, proceed = ''] = readShellBlocks('docs/nodes/maintenance.md', '## Upgrade Docker Engine');
      await expect(run(roll)).rejects.toThrow('exit code 4');
      for (const index of swarm.hosts.keys()) {
        const { hostname, out } = await waitForTurn();
        const host = swarm.hosts.find((candidate) => candidate.hostname === hostname) ?? expect.fail(out);
        expect(host === swarm.manager).toBe(index === 0);
        await host.stop();
        await host.replaceEngine(root);
        if (host === swarm.manager) installation.server.kill();
        await Promise.all([host.start(), host === swarm.manager && startServer(swarm)]);
        await run(proceed);
      }
      const { state, out } = await waitForTurn();
      expect(state, out).toBe('SUCCEEDED');
      expect(JSON.parse(out).maintenance.nodes).toMatchObject(
        swarm.hosts.map(() => ({
          engineVersionBefore: expect.stringMatching(/^20\.10\./),
          engineVersionAfter: expect.stringContaining(getRootVersion(root)),
        })),
      );
      const quietUntil = Date.now() + messageDueMs;
      expect(await listServices()).toEqual(before);
      expect(await listCacheNodes()).toEqual(cacheNodes);
      await until(swarm.fetchPage, 'the proxy serves the app');
      const { acknowledged } = await swarm.checkRows();
      await until(() => Date.now() >= quietUntil, 'a message would be due', 2 * messageDueMs);

      const rows = await swarm.checkRows();
      expect(rows.lost).toEqual([]);
      expect(rows.acknowledged).toBeGreaterThan(acknowledged);
      expect(['shop_migrate', 'shop_backup'].map(swarm.countRuns)).toEqual([1, 1]);
      expect(receiver.received).toEqual([]);
      await run('skep problems');
      const versions = (await run("docker node ls --format '{{.EngineVersion}}'")).out.trim().split('\n');
      expect(versions).toEqual(swarm.hosts.map(() => expect.stringContaining(getRootVersion(root))));
    },
    2 * startTimeoutMs,
  );
});
