// The reference swarm follows git and gets one bad commit after another, while a client requests the app's page.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { stackNames } from '../../../lab/reference/swarm.ts';
import { type Receiver, startReceiver } from '../../server/features/monitoring/webhooks/receiver.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { type GitServer, type ServedRepository, startGitServer } from '../../support/git/http-server.ts';
import { until } from '../../support/until.ts';
import {
  adoptWithCli,
  type Installation,
  runOnWorkstation,
  startInstallation,
  startTimeoutMs,
} from './installation.ts';

const timeoutMs = 300_000;
const maxOutageMs = 60_000;
const requestIntervalMs = 500;
/** Each problem of the stack has the same id, so its end must be sent before the next one begins. */
const settings = { SKEP_NOTIFY_DELAY_SECONDS: '10', SKEP_NOTIFY_RESOLVE_SECONDS: '10' };

const outcomes = { waits: 'is waiting', fails: 'failed', rollsBack: 'failed and was rolled back' };
/** Each replacement changes the first match in the shop's stack file, where the app comes first. */
type BadCommit = [
  kind: string,
  outcome: keyof typeof outcomes,
  cause: string,
  ...replacements: [string, string][],
];

const addToApp = (line: string): [string, string] => ['    env_file: app.env\n', `$&    ${line}\n`];
const dataMount = '      - /srv/shop/data:/data\n';
const badCommits: BadCommit[] = [
  ['a constraint that no node has', 'waits', 'tier=gold', ['node.role==worker', 'node.labels.tier==gold']],
  [
    'a renamed service with data that crashes',
    'rollsBack',
    'exit (2)',
    ['  app:\n', '  web:\n'],
    addToApp('command: shop srve'),
  ],
  [
    'a renamed service without data that crashes',
    'rollsBack',
    'exit (2)',
    ['  app:\n', '  web:\n'],
    addToApp('command: shop srve'),
    [dataMount, ''],
  ],
  ['a crashing command', 'rollsBack', 'exit (2)', addToApp('command: shop srve')],
  ['a failing health check', 'rollsBack', 'health check', ['127.0.0.1:8080', '127.0.0.1:8081']],
  ['a bind mount of a file onto a folder', 'rollsBack', 'mount', [':/etc/localtime:ro', ':/usr:ro']],
  [
    'a reservation that is too large',
    'waits',
    'unreserved',
    ['      replicas: 2\n', '$&      resources: { reservations: { memory: 9000G } }\n'],
  ],
  [
    'a taken port',
    'waits',
    'port 80/tcp',
    ['    command: shop write-rows\n', '$&    ports: [{ target: 80, published: 80, mode: host }]\n'],
  ],
  [
    'a renamed database volume',
    'waits',
    'without its data',
    ['- db_data:', '- pg_data:'],
    ['\n  db_data:', '\n  pg_data:'],
  ],
  [
    'a missing external secret',
    'waits',
    'api_key',
    ['secrets: [db_password]', 'secrets: [db_password, api_key]'],
    ['\nsecrets:\n', '$&  api_key: { external: true }\n'],
  ],
  ['invalid YAML', 'fails', 'stack.yml', ['[default, public]', '[default, public']],
  // biome-ignore lint/suspicious/noTemplateCurlyInString: it is a variable of the stack file.
  ['an unset variable', 'waits', 'RELEASE_TAG', ['/shop:1', '/shop:${RELEASE_TAG}']],
  ['an image that does not exist', 'waits', 'shop:99', ['/shop:1', '/shop:99']],
];

/** Returns a function that ends the requests, and resolves to the longest time between two pages. */
const startClient = (fetchPage: () => Promise<string>): (() => Promise<number>) => {
  let isStopped = false;
  const requests = (async () => {
    let [longestMs, answeredAtMs] = [0, performance.now()];
    let hasFailed = false;
    while (!isStopped) {
      const isUp = (await fetchPage().catch(() => '')).includes('from shop');
      if (!isUp || hasFailed) longestMs = Math.max(longestMs, performance.now() - answeredAtMs);
      if (isUp) answeredAtMs = performance.now();
      hasFailed = !isUp;
      await delay(requestIntervalMs);
    }
    return longestMs;
  })();
  return () => {
    isStopped = true;
    return requests;
  };
};

describe.skipIf(engines.kind !== 'real')(
  `bad commits on the reference swarm (${enginesLabel})`,
  { timeout: 3 * timeoutMs },
  () => {
    let installation: Installation;
    let gitServer: GitServer;
    let origin: ServedRepository;
    let receiver: Receiver;

    const readStackFile = (path: string): string =>
      readFileSync(join(installation.swarm.workstation.stacksFolder, path), 'utf8');
    const listMessages = (): string[] =>
      receiver.received.map(({ body }) => `${body.type} ${body.data.problem.kind}`);
    const readProblems = async (): Promise<string> => {
      const { out } = await runOnWorkstation(installation.swarm, 'skep problems');
      return out.replace(/\s+/g, ' ');
    };

    beforeAll(async () => {
      installation = await startInstallation({}, settings);
      await adoptWithCli(installation);
      const { run, swarm } = installation;
      [gitServer, receiver] = await Promise.all([
        startGitServer({ netns: swarm.lab.netns }),
        startReceiver(swarm.lab.netns),
      ]);
      await run('skep notify create all --type json --url-file -', receiver.url);
      origin = await gitServer.createRepository('infra');
      const paths = stackNames.flatMap((stack) =>
        readdirSync(join(swarm.workstation.stacksFolder, stack)).map((name) => `${stack}/${name}`),
      );
      await origin.commit(Object.fromEntries(paths.map((path) => [path, readStackFile(path)])));
      await run(`skep repo add infra ${origin.url} --interval 5s`);
      await run(
        `skep stack follow --repo infra -c '*/stack.yml' --prune --approve --root /var/run/docker.sock --root /proc --yes`,
      );
    }, startTimeoutMs);
    afterAll(async () => {
      await Promise.all([receiver?.close(), gitServer?.close()]);
      await installation?.swarm.down();
    });

    for (const [index, [kind, outcome, cause, ...replacements]] of badCommits.entries())
      it(`survives ${kind}, reports it once, and deploys the fix`, async ({ annotate, onTestFinished }) => {
        const { swarm } = installation;
        const earlierMessages = listMessages().length;
        const listNewMessages = (): string[] => listMessages().slice(earlierMessages);
        const file = readStackFile('shop/stack.yml');
        const stopClient = startClient(swarm.fetchPage);
        onTestFinished(async () => void (await stopClient()));

        const broken = replacements.reduce((text, [from, to]) => text.replace(from, to), file);
        const bad = (await origin.commit({ 'shop/stack.yml': broken })).slice(0, 7);
        await until(() => listNewMessages().length > 0, 'a message arrives', timeoutMs);
        const problems = await until(
          async () => {
            const text = await readProblems();
            expect(text).toMatch(new RegExp(`the sync of shop to commit ${bad} (is waiting|failed)`));
            return text;
          },
          'the sync has a result',
          timeoutMs,
          2_000,
        );
        await until(() => swarm.fetchPage(), 'the app is up before the fix', timeoutMs);

        const greeting = `Fix${index}`;
        const env = readStackFile('shop/app.env').replace(/^GREETING=.*/m, `GREETING=${greeting}`);
        await origin.commit({ 'shop/stack.yml': file, 'shop/app.env': env });
        const isResolved = (): boolean => listNewMessages().includes('problem.resolved SYNC_FAILED');
        await until(isResolved, 'the end is sent', timeoutMs);
        const outageMs = await stopClient();
        await annotate(`longest outage: ${(outageMs / 1_000).toFixed(1)} s`);

        expect(await swarm.fetchPage()).toContain(`${greeting} from shop 1`);
        expect(outageMs).toBeLessThanOrEqual(maxOutageMs);
        expect(problems).toContain(`commit ${bad} ${outcomes[outcome]}`);
        expect(problems).toContain(cause);
        expect(listNewMessages()).toEqual(['problem.started SYNC_FAILED', 'problem.resolved SYNC_FAILED']);
        expect((await swarm.checkRows()).lost).toEqual([]);
      });
  },
);
