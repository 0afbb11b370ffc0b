// Reboots three managers under load through HAProxy and the routing mesh, set up as in the manual: `npm test -- --mesh`.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { createRequester, type GraphQLRequester } from '../../../lab/client.ts';
import { createLifetime } from '../../../lab/lifetime.ts';
import { type MeshHost, type MeshSwarm, startMeshSwarm } from '../../../lab/mesh/swarm.ts';
import { startAgent, startServer } from '../../../lab/processes.ts';
import { at } from '../../support/at.ts';
import { readShellBlocks } from '../../support/doc-commands.ts';
import { engines } from '../../support/engines.ts';
import { readOperation } from '../../support/operations.ts';
import { type CliRunner, createCliRunner, splitArgs } from '../../support/skep.ts';
import { readSnippets } from '../../support/snippets.ts';
import { until } from '../../support/until.ts';
import { type MeasureTraffic, startHaproxy } from './haproxy.ts';

const page = 'docs/nodes/load-balancers.md';
const timeoutMs = 900_000;
/** The settle time in the manual's command. */
const settleMs = 10_000;

/** Returns the first command under a heading of the manual, without its program name and comment. */
const readArguments = (heading: string): string =>
  at(readShellBlocks(page, heading), 0)
    .replace(/(?: #|\n).*/s, '')
    .replace(/^\S+ /, '');

/** Polls slowly, because each call takes time from the emulated CPU. */
const untilDocker = (host: MeshHost, line: string, expected: RegExp): Promise<boolean> =>
  until(
    async () => {
      await delay(1_000);
      return expected.test(await host.docker(...splitArgs(line)));
    },
    `docker ${line} prints ${expected}`,
    120_000,
  );

const waitForServices = (host: MeshHost): Promise<boolean> =>
  untilDocker(host, 'service ls --format {{.Replicas}}', /^3\/3\n1\/1\n2\/2\n$/);

const createServices = async (host: MeshHost): Promise<void> => {
  const common =
    "--detach --no-resolve-image --health-cmd 'wget -q -O /dev/null 127.0.0.1' --health-start-period 1m --health-start-interval 2s --health-interval 5m nginx";
  for (const line of [
    readArguments('## Set up the health check').replace('create', 'create --detach'),
    `service create --name web --publish 8080:80 --replicas 2 ${common}`,
    `service create --name single --publish 8081:80 --update-order start-first ${common}`,
  ])
    await host.docker(...splitArgs(line));
  await waitForServices(host);
};

describe.skipIf(engines.kind !== 'real')('three managers behind HAProxy', { timeout: timeoutMs }, () => {
  const lifetime = createLifetime();
  let hosts: MeshSwarm['hosts'];
  let graphql: GraphQLRequester;
  let skep: CliRunner;
  let measure: MeasureTraffic;

  const installSkep = async (dir: string): Promise<void> => {
    const server = await lifetime.manage(
      () => startServer({ dir }),
      ({ stop }) => stop(),
    );
    graphql = createRequester(() => server.url, server.adminKey);
    skep = createCliRunner(dir, { SKEP_SERVER: server.url, SKEP_KEY: server.adminKey });
    for (const host of hosts) {
      const { createEnrolment } = await graphql(
        'mutation($name: String) { createEnrolment(input: { name: $name }) { secret } }',
        { name: host.hostname },
      );
      await lifetime.manage(
        () => startAgent({ dir, host, server: server.agentUrl, enrolment: createEnrolment.secret }),
        ({ end }) => end(),
      );
    }
    await until(async () => {
      const { edges } = (await graphql('{ hosts { edges { node { node { id } } } } }')).hosts;
      return edges.filter(({ node }: any) => node.node).length === hosts.length;
    }, 'each host is linked to its node');
    expect(await skep('cluster adopt')).toMatchObject({ code: 0 });
  };

  beforeAll(async () => {
    const dir = await lifetime.manage(
      () => mkdtemp(join(tmpdir(), 'skep-mesh-')),
      (path) => (process.env.SKEP_KEEP_TEST_DIRS ? undefined : rm(path, { recursive: true })),
    );
    const swarm = await startMeshSwarm(lifetime, dir);
    hosts = swarm.hosts;
    await createServices(hosts[0]);
    await installSkep(dir);
    const configs = readSnippets(page).filter(({ language }) => language === 'haproxy');
    measure = await startHaproxy(lifetime, swarm, dir, at(configs, 0).text);
  }, timeoutMs);
  afterAll(() => lifetime.end());

  /** Reboots each host as soon as the maintenance waits for that. */
  const rollWithSkep = async (): Promise<void> => {
    const started = await skep(readArguments('## Reboot the nodes'));
    const { operations } = await graphql('{ operations(first: 1) { edges { node { id } } } }');
    const rebooted = new Set<string>();
    const operation = await until(
      async () => {
        const current = await readOperation(graphql, operations.edges[0].node.id);
        const step = current.steps.find(({ name, state }: any) => name === 'go-ahead' && state === 'RUNNING');
        const name = current.targets.find(({ id }: any) => id === step?.target)?.name;
        if (name && !rebooted.has(name)) {
          rebooted.add(name);
          await hosts.find(({ hostname }) => hostname === name)?.reboot();
        }
        return current.endedAt === null ? null : current;
      },
      'the maintenance ends',
      timeoutMs,
    );
    console.log(
      operation.steps
        .map(({ startedAt, name, detail }: any) => `${startedAt} ${name} ${detail ?? ''}`)
        .join('\n'),
    );
    expect(operation, started.err).toMatchObject({
      action: 'rollMaintenance',
      state: 'SUCCEEDED',
      failure: null,
    });
    expect(rebooted.size).toBe(3);
    expect(operation.steps.filter(({ name }: any) => name === 'check ports')).toHaveLength(3);
    expect(operation.warnings.filter(({ code }: any) => code.startsWith('PUBLISHED_PORT'))).toEqual([]);
  };

  /** A careful script: it waits for the same conditions as Skep, and pauses as long. */
  const rollWithDocker = async (): Promise<void> => {
    for (const [index, host] of hosts.entries()) {
      const other = at(hosts, (index + 1) % hosts.length);
      await other.docker('node', 'update', '--availability', 'drain', host.hostname);
      await untilDocker(host, 'ps --quiet', /^$/);
      await delay(settleMs);
      await host.reboot();
      await untilDocker(
        host,
        'node ls --format {{.Status}}{{.ManagerStatus}}',
        /^(Ready(Leader|Reachable)\n){3}$/,
      );
      await other.docker('node', 'update', '--availability', 'active', host.hostname);
      await waitForServices(other);
      await delay(settleMs);
    }
  };

  it.each([1, 2, 3])('roll %i with Skep loses no request', async (round) => {
    const { newConnections, keepAlive, singleReplica } = await measure(`Skep ${round}`, rollWithSkep);
    expect(newConnections.sent).toBeGreaterThanOrEqual(1_000);
    expect(keepAlive.reused).toBeGreaterThan(keepAlive.sent / 2);
    expect([newConnections, keepAlive, singleReplica].map(({ failures }) => failures)).toEqual([[], [], []]);
  });

  it('a preflight finds a node whose routing mesh is dead', async () => {
    const preflight = async (): Promise<string> =>
      (await skep(readArguments('## Check the published ports'))).out;
    expect(await preflight()).not.toContain('PUBLISHED_PORT_UNREACHABLE');
    const setForwarding = async (value: 0 | 1): Promise<void> => {
      await hosts[1].exec(
        `nsenter --net=/run/docker/netns/ingress_sbox sysctl -w net.ipv4.ip_forward=${value}`,
      );
    };
    await setForwarding(0);
    onTestFinished(() => setForwarding(1));
    const documented = readSnippets(page).filter(({ text }) => text.includes('PUBLISHED_PORT_UNREACHABLE'));
    expect(await preflight()).toContain(at(documented, 0).text);
  });

  it('a roll with the docker CLI loses requests', async () => {
    const { singleReplica } = await measure('docker', rollWithDocker);
    expect(singleReplica.failures).not.toEqual([]);
  });
});
