// Follows the README on the reference swarm, with the command line.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { LabHost } from '../../../lab/engines/host.ts';
import { at } from '../../support/at.ts';
import { findCommands, readShellBlocks } from '../../support/doc-commands.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { findFirstAdminKey } from '../../support/lab-server-client.ts';
import { snippet } from '../../support/snippets.ts';
import { answerIfAsked, spawnInTerminal } from '../../support/terminal.ts';
import { until } from '../../support/until.ts';
import { takeStep } from '../node-faults/operator.ts';
import { type WatchedSwarm, watchInstallation } from '../node-faults/watch.ts';
import {
  adoptWithCli,
  dataWarning,
  deployWithCli,
  type Installation,
  runOnWorkstation,
  startInstallation,
  startTimeoutMs,
} from './installation.ts';
import { defineOwnerTests } from './owner-tests.ts';

describe.skipIf(engines.kind !== 'real')(`an owner who follows the README (${enginesLabel})`, () => {
  let installation: Installation;
  let watched: WatchedSwarm;
  let blockedHost: LabHost;
  const run: Installation['run'] = (line, input) => installation.run(line, input);

  const declineInTerminal = (line: string): ReturnType<typeof answerIfAsked> => {
    const command = [installation.swarm.workstation.program, 'sh', '-ec', line];
    return answerIfAsked(spawnInTerminal(command, { PATH: process.env.PATH }), 'n\r');
  };

  const runWithoutQuestion: Installation['run'] = async (line) => {
    const { output, ...result } = await declineInTerminal(line);
    expect(result, output).toEqual({ code: 0, wasAsked: false });
    return { out: output, err: '' };
  };

  beforeAll(async () => {
    installation = await startInstallation({ hasFirewall: true });
    watched = await watchInstallation(installation);
    // Skep probes at the adoption, so a port that is closed before needs no wait for the next round.
    blockedHost = at(await installation.swarm.listContainers('shop_db'), 0).host;
    await installation.swarm.firewall.close(blockedHost, { direction: 'in', port: 4789, protocol: 'udp' });
  }, startTimeoutMs);
  afterAll(async () => {
    await watched?.stopWatching();
    await installation?.swarm.down();
  });

  const repairBlockedPort = async (): Promise<void> => {
    const { swarm, listProblems, listHealthEvents } = watched;
    const { hostname } = blockedHost;
    const findProblem = async () => (await listProblems()).find(({ kind }) => kind === 'DATA_PATH_BLOCKED');
    const waitFor = <T>(check: () => Promise<T> | T, description: string) =>
      until(check, description, 180_000, 500);
    const impaired = { hostname, state: 'IMPAIRED', cause: 'DATA_PATH_BLOCKED' };
    const [failures] = await Promise.all([
      swarm.check(),
      waitFor(() => listHealthEvents().length > 0, 'a subscriber hears of the node'),
    ]);
    expect(failures).toContainEqual(expect.stringContaining('No row was written'));
    expect(listHealthEvents()).toEqual([impaired]);
    const problem = await waitFor(async () => {
      const found = await findProblem();
      return found?.what.endsWith(`the traffic of ${hostname}`) ? found : null;
    }, 'a problem names the node');

    await takeStep(watched, problem);
    await Promise.all([
      waitFor(
        async () => !(await findProblem()) && listHealthEvents().length > 1,
        'the problem ends by itself',
      ),
      waitFor(async () => (await swarm.check()).length === 0, 'the shop works'),
    ]);
    expect(listHealthEvents()).toEqual([impaired, { hostname, state: 'HEALTHY', cause: null }]);
  };

  defineOwnerTests(() => installation.swarm, {
    adopt: () => adoptWithCli(installation, { protection: '--protect' }),
    pinnedServices: ['shop_db', 'shop_writer'],
    defineAdoptionTests: () =>
      it(
        'is told of a closed 4789/udp without asking, and the printed step ends it',
        { timeout: 400_000 },
        repairBlockedPort,
      ),
    deploy: (stack, tag) => deployWithCli({ ...installation, run: runWithoutQuestion }, stack, tag),
    restart: (service) => runWithoutQuestion(`skep service update --force ${service}`),
    rollBack: (stack) => runWithoutQuestion(`skep stack rollback ${stack}`),
    expectLogLine: async (stack, text) => expect((await run(`skep stack logs ${stack}`)).out).toContain(text),
    typeInShell: async (service, line) => {
      const { out } = await run(`skep service ps --quiet --filter desired-state=running ${service}`);
      await run(`skep exec -i ${at(out.split('\n'), 0)} sh`, `${line}\n`);
    },
  });

  it('needs one command to adopt and protect the swarm', () => {
    const block = at(readShellBlocks('README.md', '## Connect your swarm'), 1);
    expect(findCommands(block, 'skep ')).toEqual(['skep cluster adopt --name production --protect']);
  });

  it('refuses no dry run of an image update, because the database is pinned', async () => {
    const images = {
      proxy_nginx: 'nginx',
      shop_app: 'shop',
      shop_writer: 'shop',
      shop_db: 'postgres',
      ops_monitor: 'busybox',
    };
    const atRisk: Record<string, number | null> = {};
    for (const [service, image] of Object.entries(images)) {
      const { code, err } = await runOnWorkstation(
        installation.swarm,
        `skep service update --image 10.88.0.254:5000/${image}:3 --force ${service} --dry-run`,
      );
      if (code !== 0 || dataWarning.test(err)) atRisk[service] = code;
    }
    expect(atRisk).toEqual({});
  });

  it('restarts the database without a question, and without losing a row', async () => {
    const { swarm } = installation;
    await runWithoutQuestion('skep service update --force shop_db');
    expect(swarm.countRuns('shop_db')).toBe(2);
    await swarm.waitUntilReady();
    expect((await swarm.checkRows()).lost).toEqual([]);
  });

  it('is refused the drain of the database’s node, also with --yes', async () => {
    const { host } = at(await installation.swarm.listContainers('shop_db'), 0);
    expect(await declineInTerminal(`skep drain ${host.hostname} --yes`)).toEqual({
      code: 3,
      wasAsked: false,
      output: expect.stringContaining('shop_db'),
    });
  });

  it('invites a colleague', async () => {
    const { out } = await run(at(readShellBlocks('README.md', '## Invite a colleague'), 0));
    expect(out).toMatch(/^https:\/\/10\.88\.0\.254:4000\/#invitation=/m);
  });

  it('labels a node with GraphQL, and finds who did it', async () => {
    const send = async (request: string): Promise<unknown> => {
      const { out } = await run(
        `curl -sS https://10.88.0.254:4000/graphql --cacert data/tls-certificate.pem -d @- \
          -H 'authorization: Bearer ${findFirstAdminKey(installation.server.stdout)}' -H 'content-type: application/json'`,
        JSON.stringify({ query: request.replace('web-2', 'worker1') }),
      );
      return JSON.parse(out).data;
    };
    for (const request of [snippet('README.md', 'Label'), snippet('README.md', 'WhoDidIt')])
      expect(JSON.stringify(await send(request))).toContain('added the label disk=ssd to worker1');
  });

  it('ends without a problem after one hint, and without a warning of Node from the server', async () => {
    const listWarnings = async (): Promise<any[]> =>
      JSON.parse((await run('skep problems --format json || [ $? = 7 ]')).out).filter(
        ({ severity }: any) => severity !== 'NOTE',
      );
    const problems = await listWarnings();
    expect(problems).toMatchObject([{ kind: 'UNPINNED_DATA', subject: { name: 'shop_app' } }]);
    await run(problems[0].alternativeStep.command);
    await until(() => run('skep problems'), 'no problem is left', 60_000);
    expect(installation.server.stderr).toBe('');
  });
});
