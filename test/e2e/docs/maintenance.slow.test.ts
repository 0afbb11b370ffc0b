// Runs the pages about maintenance on simulated engines, and compares their output.
import { expect, it } from 'vitest';
import { checkConsoleExamples } from '../../support/console-examples.ts';
import { prepare, startManualSwarm } from '../../support/manual-shell.ts';
import type { System } from '../../support/system.ts';
import { until } from '../../support/until.ts';

const openStates = [/(?<= is )(?:QUEUED|RUNNING)/];

const listDrained = async (system: System): Promise<string[]> => {
  const { nodes } = await system.graphql('{ nodes { edges { node { hostname availability } } } }');
  return nodes.edges.flatMap(({ node }: any) => (node.availability === 'DRAIN' ? [node.hostname] : []));
};

const readMaintenance = async (system: System) => {
  const { operations } = await system.graphql(
    '{ operations(first: 20) { edges { node { action state steps { name state target } targets { id name } } } } }',
  );
  return operations.edges.find(({ node }: any) => node.action === 'rollMaintenance').node;
};

const waitForTurn = async (system: System, hostname: string): Promise<void> => {
  await until(async () => {
    const { steps, targets } = await readMaintenance(system);
    const step = steps.find(({ name, state }: any) => name === 'go-ahead' && state === 'RUNNING');
    return targets.find(({ id }: any) => id === step?.target)?.name === hostname;
  }, `${hostname} waits for the user`);
  await until(async () => (await listDrained(system)).join() === hostname, `only ${hostname} is drained`);
};

/** Either follower may come first. */
const waitForFirstNode = async (system: System): Promise<void> =>
  waitForTurn(system, await until(async () => (await listDrained(system))[0], 'a node is drained'));

it('docs/nodes/maintenance.md: patches and upgrades', async () => {
  const { system, shell } = await startManualSwarm();
  await checkConsoleExamples('docs/nodes/maintenance.md', shell, {
    section: '## Patch and reboot nodes in turn',
    varying: openStates,
    before: { 'skep maintenance show': () => waitForTurn(system, 'web-2') },
  });
  await waitForTurn(system, 'web-3');
  await prepare(shell, 'skep maintenance proceed web-3');
  await until(async () => (await readMaintenance(system)).state === 'SUCCEEDED', 'the maintenance succeeds');
  expect(await listDrained(system)).toEqual([]);

  // test/e2e/reference-swarm/engine-upgrade.long.real.test.ts runs this command to the end, with real upgrades.
  await checkConsoleExamples('docs/nodes/maintenance.md', shell, {
    section: '## Swarms with one or two managers',
    varying: openStates,
  });
  await waitForTurn(system, 'web-1');
});

it('docs/nodes/maintenance.md: an upgrade with three managers needs no override', async () => {
  const { system, shell } = await startManualSwarm();
  await prepare(shell, 'skep node promote web-2 web-3');
  await checkConsoleExamples('docs/nodes/maintenance.md', shell, {
    section: '## Upgrade Docker Engine',
    varying: [...openStates, /web-[23]/],
    before: { 'skep maintenance proceed': () => waitForFirstNode(system) },
  });
});

it('docs/nodes/maintenance.md: a graceful drain and a rebalance', async () => {
  const { system, shell } = await startManualSwarm();
  await prepare(shell, 'skep service create --name web --replicas 3 --health-cmd true nginx:1.27-alpine');
  await checkConsoleExamples('docs/nodes/maintenance.md', shell, { section: '## Drain without downtime' });
  expect(await listDrained(system)).toEqual([]);
  expect(await prepare(shell, 'skep cluster rebalance --dry-run')).toMatch(
    /EXTRA_REPLICA.*Nothing was changed/s,
  );
  await checkConsoleExamples('docs/nodes/maintenance.md', shell, {
    section: '## Rebalance tasks',
    varying: [/web-[12]: [12]/],
  });
});

// test/e2e/mesh/load-balancer.long.real.test.ts runs this maintenance to the end, with real traffic.
it('docs/nodes/load-balancers.md', async () => {
  const { system, shell } = await startManualSwarm();
  await prepare(shell, 'skep node promote web-2 web-3');
  await checkConsoleExamples('docs/nodes/load-balancers.md', shell, { varying: openStates });
  await waitForFirstNode(system);
  expect(await prepare(shell, 'skep maintenance show')).toMatch(
    /web-[23] is drained and continues after a restart of its engine/,
  );
});
