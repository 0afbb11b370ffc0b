// Pipelines without host access run the stacks of the reference swarm, with approvals.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { engines, enginesLabel } from '../../support/engines.ts';
import { until } from '../../support/until.ts';
import { adoptWithCli, type Installation, startInstallation, startTimeoutMs } from './installation.ts';

describe.skipIf(engines.kind !== 'real')(
  `approvals on the reference swarm (${enginesLabel})`,
  { timeout: 400_000 },
  () => {
    let installation: Installation;
    const run = async (line: string): Promise<string> => {
      const { out, err } = await installation.run(line);
      return out + err;
    };
    const runAs = (key: string, args: string): Promise<string> => run(`skep --key-file ${key}.key ${args}`);
    const expectForbidden = (result: Promise<string>, text: string): Promise<void> =>
      expect(result).rejects.toThrow(new RegExp(`exit code 5\n.*${text}`, 's'));
    const deployShop = 'stack deploy -c stacks/shop/stack.yml shop';
    const expectAnswer = (): Promise<unknown> =>
      until(
        async () =>
          (await run(`curl -sf http://${installation.swarm.manager.address} || true`)).includes(
            'Hello from shop',
          ),
        'the shop answers',
        120_000,
      );
    const findAppTask = async (): Promise<string> =>
      (await run('skep service ps --quiet --filter desired-state=running shop_app | head -1')).trim();

    beforeAll(async () => {
      installation = await startInstallation();
      await adoptWithCli(installation);
      await run(`
      skep key create shop-ci --grant operator:stack=shop,permission=secret:write,task:exec --output shop-ci.key
      skep key create proxy-ci --grant operator:stack=proxy --output proxy-ci.key
      skep key create operator --role operator --output operator.key
      skep stack rm shop`);
    }, startTimeoutMs);
    afterAll(() => installation?.swarm.down());

    it('deploys the app from nothing after one approval, and again after its removal', async () => {
      await expectForbidden(runAs('shop-ci', deployShop), 'skep stack approve shop -c stacks/shop/stack.yml');
      await expect(runAs('shop-ci', 'stack approve shop -c stacks/shop/stack.yml --yes')).rejects.toThrow(
        'Not approved',
      );
      expect(await run('skep stack approve shop -c stacks/shop/stack.yml --yes')).toContain(
        'Approved 2 resources',
      );
      await runAs('shop-ci', deployShop);
      await expectAnswer();
      await runAs('shop-ci', 'stack rm shop');
      await runAs('shop-ci', deployShop);
      await expectAnswer();
    });

    it('refuses another path, a sub-path, a writable mount of a read-only path and the engine’s socket', async () => {
      const saveVariant = (mount: string) =>
        run(`sed 's#/srv/shop/data:/data#${mount}#' stacks/shop/stack.yml > stacks/shop/variant.yml`);
      const deployVariant = 'stack deploy -c stacks/shop/variant.yml shop';
      await saveVariant('/srv/assets:/data:ro');
      await run('skep stack approve shop -c stacks/shop/variant.yml --yes');
      await runAs('shop-ci', `${deployVariant} --dry-run`);
      const before = await run('docker service inspect --format "{{json .Spec}}" shop_app');
      for (const path of ['/srv/other', '/srv/shop/data/uploads', '/srv/assets', '/var/run/docker.sock']) {
        await saveVariant(`${path}:/data`);
        await expectForbidden(runAs('shop-ci', deployVariant), `bind mount of ${path}`);
      }
      expect(await run('docker service inspect --format "{{json .Spec}}" shop_app')).toBe(before);
    });

    it('gives no approval to a service that is created or relabelled outside a deployment', async () => {
      const label = 'com.docker.stack.namespace=shop';
      const rest =
        '--replicas 0 --mount type=bind,source=/srv/shop/data,target=/data 10.88.0.254:5000/busybox:1';
      await expectForbidden(
        runAs('operator', `service create --name shop_extra --label ${label} ${rest}`),
        '/srv/shop/data',
      );
      await run(`skep service create --name reports ${rest}`);
      await runAs('operator', `service update --label-add ${label} reports`);
      await expectForbidden(
        runAs('operator', 'service update --image 10.88.0.254:5000/busybox:2 reports'),
        '/srv/shop/data',
      );
      await run('skep service rm reports');
    });

    it('gives the proxy’s socket to one key, and nothing to other operators', async () => {
      const deployProxy = 'stack deploy -c stacks/proxy/stack.yml proxy';
      await run(`
      sed -i s/nginx:1/nginx:2/ stacks/proxy/stack.yml
      skep stack approve proxy --root /var/run/docker.sock --for proxy-ci --yes`);
      await expectForbidden(runAs('operator', deployProxy), 'service:engine');
      await expectForbidden(
        runAs('operator', 'service update --image 10.88.0.254:5000/nginx:2 proxy_nginx'),
        'service:engine',
      );
      await expect(
        runAs('proxy-ci', 'stack approve proxy --root /var/run/docker.sock --for operator --yes'),
      ).rejects.toThrow('service:engine');
      expect(await runAs('proxy-ci', deployProxy)).toContain('proxy_nginx updated');
      await expectAnswer();
    });

    it('updates the app’s image and opens a shell in it, until the approval is revoked', async () => {
      await runAs('shop-ci', 'service update --image 10.88.0.254:5000/shop:2 shop_app');
      const task = await findAppTask();
      const shell = runAs('shop-ci', `exec ${task} sh -c 'touch /tmp/open; sleep 300'`).catch(String);
      await until(
        async () => (await run(`skep exec ${task} ls /tmp`)).includes('open'),
        'the shell is open',
        60_000,
      );
      await run('skep stack revoke shop /srv/shop/data');
      expect(await shell).toContain('an approval that shop_app needs was revoked');
      await expect(runAs('shop-ci', `exec ${task} true`)).rejects.toThrow('skep stack approve shop');
    });
  },
);
