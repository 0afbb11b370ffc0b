// Destroys the disk of the reference swarm's manager, and follows `skep cluster advice`.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { LabHost } from '../../../lab/engines/host.ts';
import { stackNames } from '../../../lab/reference/swarm.ts';
import { type Receiver, startReceiver } from '../../server/features/monitoring/webhooks/receiver.ts';
import { at } from '../../support/at.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { readSwarmDefinition, type SwarmDefinition } from '../../support/swarm-definition.ts';
import { until } from '../../support/until.ts';
import { adoptWithCli, type Installation, startInstallation, startTimeoutMs } from './installation.ts';

const timeoutMs = 400_000;
const oneShots = ['shop_backup', 'shop_migrate'];
const leftOut = ['shop_migrate'];

type ContainerEvent = { host: string; action: string; id: string; atNs: bigint };

const listOverlayIds = async (host: LabHost): Promise<string[]> =>
  (await host.exec(['docker', 'network', 'ls', '--quiet', '--filter', 'driver=overlay']))
    .split('\n')
    .filter(Boolean);

describe.skipIf(engines.kind !== 'real')(
  `a rebuild of the reference swarm (${enginesLabel})`,
  { timeout: timeoutMs },
  () => {
    let installation: Installation;
    let receiver: Receiver;
    let manager: LabHost;
    let before: SwarmDefinition;
    let oldDatabase: { id: string; host: LabHost };
    let rowsBefore: string;
    let lostAt: number;
    let oldNetworkIds: string[];
    /** An engine forgets its events when it restarts. */
    let eventsBeforeRestart: ContainerEvent[] = [];
    const run = async (line: string): Promise<string> => {
      const { out, err } = await installation.run(line);
      return out + err;
    };
    const findDatabase = async () => at(await installation.swarm.listContainers('shop_db'), 0);
    const query = async (sql: string): Promise<string> => {
      const { host, id } = await findDatabase();
      return host.exec(['docker', 'exec', id, 'psql', '-U', 'postgres', '-Atc', sql]);
    };
    /** A row that the writer inserted again would have another transaction id. */
    const readRows = (): Promise<string> => query('SELECT number, xmin FROM orders ORDER BY number');
    /** All machines share one clock. */
    const listDatabaseEvents = async (): Promise<ContainerEvent[]> => {
      const format = '{{.Action}} {{.Actor.ID}} {{.TimeNano}}';
      const script = `docker events --since ${lostAt / 1_000} --until $(date +%s.%N) --filter event=start --filter event=die --filter label=com.docker.swarm.service.name=shop_db --format '${format}'`;
      const events = [...eventsBeforeRestart];
      for (const host of [manager, ...installation.swarm.hosts.slice(1)])
        for (const line of (await host.exec(['sh', '-c', script])).split('\n').filter(Boolean)) {
          const [action = '', id = '', atNs = ''] = line.split(' ');
          events.push({ host: host.hostname, action, id, atNs: BigInt(atNs) });
        }
      return events.sort((a, b) => Number(a.atNs - b.atNs));
    };
    /** Follows the hint of STALE_NETWORK. A race in the engine causes it, so the named hosts must have such a network. */
    const restartEnginesWithStaleNetworks = async (error: Error): Promise<void> => {
      const hostnames = /restart Docker on (.+?) \(/.exec(error.message)?.[1]?.split(', ');
      if (!hostnames) throw error;
      eventsBeforeRestart = (await listDatabaseEvents()).filter(({ host }) => hostnames.includes(host));
      for (const host of installation.swarm.hosts.filter(({ hostname }) => hostnames.includes(hostname))) {
        expect((await listOverlayIds(host)).filter((id) => oldNetworkIds.includes(id))).not.toEqual([]);
        await host.stop();
        await host.start();
      }
    };

    beforeAll(async () => {
      installation = await startInstallation();
      const { swarm } = installation;
      await run(`
      docker network create --driver overlay --attachable --subnet 10.77.0.0/24 --opt com.docker.network.driver.mtu=1400 tools
      docker service create --detach --name plain --network tools --endpoint-mode dnsrr --env TOKEN=a=b --constraint node.labels.zone==west 10.88.0.254:5000/busybox:1 sleep 86400
      docker node update --label-add zone=west worker2
      docker node update --label-add edge=yes manager
      docker swarm update --task-history-limit 2`);
      await adoptWithCli(installation);
      receiver = await startReceiver(swarm.lab.netns);
      await installation.run(
        'skep notify create team --type json --for-cluster production --url-file -',
        receiver.url,
      );
      await run(`
      skep key create shop-ci --grant operator:stack=shop,cluster=production,permission=secret:write --output shop-ci.key
      skep stack approve shop -c stacks/shop/stack.yml --yes`);
      for (const stack of stackNames)
        await until(
          async () => /^1 /m.test(await run(`skep stack history ${stack} || true`)),
          `${stack} has a version`,
          120_000,
        );
      before = await readSwarmDefinition(swarm.manager);
      oldNetworkIds = await listOverlayIds(swarm.manager);
      oldDatabase = await findDatabase();
    }, startTimeoutMs);
    afterAll(async () => {
      await receiver?.close();
      await installation?.swarm.down();
    });

    it('takes six commands, and one for the secret', async () => {
      const { swarm } = installation;
      lostAt = Date.now();
      ({ manager } = swarm);
      await swarm.replaceHost(manager);
      rowsBefore = await readRows();
      const advice = await until(
        async () => {
          const text = await run('skep cluster advice || true');
          return text.includes('cluster rebuild') ? text : null;
        },
        'the advice knows that the manager is lost',
        120_000,
      );
      expect(advice).toMatch(/one-time services: shop_migrate$/m);
      const commands = [
        ...advice
          .replace(/^To repair it.*?^First save/ms, '')
          .replace(/^If you have a copy.*?^Otherwise/ms, '')
          .matchAll(/^ {7}(\S.*)$/gm),
      ].map(([, line = '']) => line);
      const [save = '', rescue = '', addHost = '', init = '', withData = '', rebuild = '', ...rest] =
        commands;
      // With `host forget` and the line for the new machine, and with one of the two rebuilds, these are six commands after the secret.
      expect(rest, advice).toEqual([]);
      expect(withData).toBe(rebuild.replaceAll(/--start-empty (\S+)/g, '--place $1=HOST'));
      expect(addHost).toBe('skep host forget manager && skep host add manager --allow full');

      await run(save);
      // The lab has no ssh.
      const [, hostname, read = '', file = ''] = /ssh -- (\S+) '(.*)' > (\S+)\)$/.exec(rescue) ?? [];
      const source = swarm.hosts.find((host) => host.hostname === hostname) ?? expect.fail(rescue);
      writeFileSync(join(swarm.workstation.home, file), await source.exec(['sh', '-c', read]));
      await manager.exec([
        'sh',
        '-c',
        at((await installation.run(addHost)).out.trim().split('\n').slice(-1), 0),
      ]);
      await run(init);

      // These change nothing, so they do not count.
      expect(await run('skep cluster advice production || true')).toContain(`${rebuild}\n`);
      await expect(run(rebuild.replaceAll(/ --start-empty \S+/g, ''))).rejects.toThrow(
        /shop_writer would start without the volume shop_writer_state on manager/,
      );
      expect(await run(`${rebuild} --dry-run`)).toContain('create service shop_db');
      expect(await listDatabaseEvents()).toEqual([]);

      const output = await run(rebuild).catch(async (error) => {
        await restartEnginesWithStaleNetworks(error);
        await until(() => run(`${rebuild} --dry-run`), 'the hosts are back', 120_000);
        return run(rebuild);
      });
      expect(output).toContain(`shop_db is pinned to ${oldDatabase.host.hostname}`);
      expect(output.match(/\S+(?= is pinned to)/g)).toEqual(['shop_db']);
      expect(output.match(/\S+(?= is not created)/g)).toEqual(leftOut);
      expect(output.match(/NOT_RESTORED/g), output).toHaveLength(leftOut.length);
      expect(output).toMatch(
        /Left to do.*skep stack deploy -c FILE shop.*skep cluster forget production-lost/s,
      );
    });

    it('starts the database once, on its data, after the old one has ended', async () => {
      const { hostname: host } = oldDatabase.host;
      expect(await listDatabaseEvents()).toMatchObject([
        { host, action: 'die', id: oldDatabase.id },
        { host, action: 'start', id: (await findDatabase()).id },
      ]);
      expect(rowsBefore.split('\n').length).toBeGreaterThan(3);
      expect((await readRows()).slice(0, rowsBefore.length)).toBe(rowsBefore);
      expect(oneShots.map(installation.swarm.countRuns)).toEqual([0, 1]);
    });

    it('has the same specs, networks, nodes and settings', async () => {
      const expected = structuredClone(before);
      for (const name of leftOut) delete expected.services[name];
      // Creating a service writes Docker's default delay into a restart policy that has none.
      expected.services.shop_backup.TaskTemplate.RestartPolicy.Delay = 5e9;
      expected.services.shop_db.TaskTemplate.Placement.Constraints.push('node.labels.skep.pin.shop_db==true');
      expected.services.shop_db.TaskTemplate.Placement.MaxReplicas = 1;
      expected.services.shop_db.Labels['skep.pinned.max-replicas-per-node'] = '0,one-replica';
      expected.nodes[oldDatabase.host.hostname].Labels['skep.pin.shop_db'] = 'true';
      expect(await readSwarmDefinition(manager)).toEqual(expected);
      expect(expected.networks.tools.Options).toEqual({ 'com.docker.network.driver.mtu': '1400' });
      expect(await manager.exec(['curl', '-fsS', `http://${manager.address}/`])).toContain(
        'Hello from shop 1',
      );
    });

    it('lets the old pipeline key deploy, and roll back to the old version', async () => {
      const { id } = await findDatabase();
      const skep = 'skep --key-file shop-ci.key --cluster production';
      await run(
        `sed -i 's#/shop:1#/shop:2#' stacks/shop/stack.yml; ${skep} stack deploy -c stacks/shop/stack.yml shop`,
      );
      expect((await installation.swarm.listContainers('shop_app')).map(({ image }) => image)).toEqual([
        'shop:2',
        'shop:2',
      ]);
      await run(`${skep} stack rollback shop --to 1`);
      expect((await installation.swarm.listContainers('shop_app')).map(({ image }) => image)).toEqual([
        'shop:1',
        'shop:1',
      ]);
      expect((await findDatabase()).id).toBe(id);
    });

    it('sends the next outage to the old channel', async () => {
      await run('skep service update --detach --entrypoint false plain');
      await until(
        () => receiver.received.some(({ body }) => body.data.problem?.subject.name === 'plain'),
        'the channel has the outage',
        300_000,
      );
    });
  },
);
