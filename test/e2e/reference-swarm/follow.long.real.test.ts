// The stacks of the reference swarm move into one repository, and follow it without a restart.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { stackNames } from '../../../lab/reference/swarm.ts';
import { type Receiver, startReceiver } from '../../server/features/monitoring/webhooks/receiver.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { type GitServer, type ServedRepository, startGitServer } from '../../support/git/http-server.ts';
import { readProblemHistory } from '../../support/problem-log.ts';
import { until } from '../../support/until.ts';
import { adoptWithCli, type Installation, startInstallation, startTimeoutMs } from './installation.ts';

const timeoutMs = 300_000;
/** A problem is sent after 30 seconds, so the absence of a second message shows only later. */
const messageDueMs = 45_000;

describe.skipIf(engines.kind !== 'real')(
  `following git on the reference swarm (${enginesLabel})`,
  { timeout: 2 * timeoutMs },
  () => {
    let installation: Installation;
    let gitServer: GitServer;
    let origin: ServedRepository;
    let receiver: Receiver;

    const readStackFile = (path: string): string =>
      readFileSync(join(installation.swarm.workstation.stacksFolder, path), 'utf8');
    /** The cleanup is left out, because it runs only for a moment. */
    const listContainerIds = async (except?: string): Promise<string[]> =>
      (await installation.swarm.listContainers())
        .filter(({ service }) => service !== except && service !== 'ops_cleanup')
        .map(({ id }) => id)
        .sort();
    const countRuns = (): number[] =>
      ['shop_migrate', 'shop_backup', 'ops_cleanup'].map(installation.swarm.countRuns);
    const waitForPage = (text: string): Promise<unknown> =>
      until(
        async () => (await installation.swarm.fetchPage()).includes(text),
        `the page has "${text}"`,
        timeoutMs,
      );
    const listProblemChanges = async () =>
      (await readProblemHistory(installation.swarm.workstation.home)).filter(
        ({ severity }) => severity !== 'NOTE',
      );

    beforeAll(async () => {
      installation = await startInstallation();
      await adoptWithCli(installation);
      const { lab, workstation } = installation.swarm;
      [gitServer, receiver] = await Promise.all([
        startGitServer({ netns: lab.netns }),
        startReceiver(lab.netns),
      ]);
      await installation.run('skep notify create all --type json --url-file -', receiver.url);
      origin = await gitServer.createRepository('infra');
      const paths = stackNames.flatMap((stack) =>
        readdirSync(join(workstation.stacksFolder, stack)).map((name) => `${stack}/${name}`),
      );
      await origin.commit(Object.fromEntries(paths.map((path) => [path, readStackFile(path)])));
    }, startTimeoutMs);
    afterAll(async () => {
      await Promise.all([receiver?.close(), gitServer?.close()]);
      await installation?.swarm.down();
    });

    it('takes two commands, and restarts no task', async () => {
      const { run } = installation;
      const before = [await listContainerIds(), countRuns()];
      await run(`skep repo add infra ${origin.url} --interval 5s`);
      await run(
        `skep stack follow --repo infra -c '*/stack.yml' --approve --root /var/run/docker.sock --root /proc --yes`,
      );
      expect([await listContainerIds(), countRuns()]).toEqual(before);
      for (const stack of stackNames)
        expect((await run(`skep stack history ${stack}`)).out).toContain('git:infra');
      expect(await listProblemChanges()).toEqual([]);
    });

    it('rolls a bad commit back, reports it once, and deploys its fix', async () => {
      const { run, swarm } = installation;
      const others = [await listContainerIds('shop_app'), countRuns()];
      const file = readStackFile('shop/stack.yml');
      const broken = file.replace('    env_file: app.env\n', '$&    command: shop srve\n');
      const bad = await origin.commit({ 'shop/stack.yml': broken }, { subject: 'Name the command' });
      const readProblems = (): Promise<string> => run('skep problems').then(() => '', String);
      const what = `the sync of shop to commit ${bad.slice(0, 7)} failed and was rolled back`;
      await until(
        async () =>
          (await readProblems()).includes(what) ||
          expect.fail((await run('skep stack history shop; skep problems || true')).out),
        'the rollback is listed',
        timeoutMs,
      );
      await waitForPage('from shop 1');
      await until(() => receiver.received.length > 0, 'a message arrives', timeoutMs);
      const dueAt = Date.now() + messageDueMs;
      await until(() => Date.now() >= dueAt, 'another message would be due', timeoutMs);

      await origin.commit({
        'shop/stack.yml': broken.replace('srve', 'serve').replace('/shop:1', '/shop:2'),
      });
      await waitForPage('from shop 2');
      await until(async () => (await readProblems()) === '', 'the problem has ended', timeoutMs);
      const messages = receiver.received.filter(({ body }) => body.type !== 'problem.resolved');
      expect(messages.map(({ body }) => `${body.type} ${body.data.problem.kind}`)).toEqual([
        'problem.started SYNC_FAILED',
      ]);
      const added = (await listProblemChanges()).filter(
        ({ change, kind }) => change === 'ADDED' && kind === 'SYNC_FAILED',
      );
      expect(added).toHaveLength(1);
      expect([await listContainerIds('shop_app'), countRuns()]).toEqual(others);
      expect((await swarm.checkRows()).lost).toEqual([]);
    });

    it('deploys a changed config of the proxy, which has the engine’s socket', async () => {
      const { run, swarm } = installation;
      const [before] = await swarm.listContainers('proxy_nginx');
      const id = await origin.commit({
        'proxy/nginx.conf': `# Changed\n${readStackFile('proxy/nginx.conf')}`,
      });
      const isDeployed = new RegExp(`Succeeded.*${id.slice(0, 7)}|${id.slice(0, 7)}.*Succeeded`);
      await until(
        async () => isDeployed.test((await run('skep stack history proxy')).out),
        'the commit is deployed',
        timeoutMs,
      );
      expect((await swarm.listContainers('proxy_nginx')).map((container) => container.id)).not.toContain(
        before?.id,
      );
      await waitForPage('from shop 2');
    });
  },
);
