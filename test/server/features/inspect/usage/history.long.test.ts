// The usage history, from kernel files to the API and the console, across restarts of the server.
import { rmSync } from 'node:fs';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { startServer } from '../../../../../lab/processes.ts';
import { createHostRoot, gib } from '../../../../../lab/simulated/host-root.ts';
import {
  browserSkipReason,
  findViolations,
  getConsoleUrl,
  openBrowser,
  openBrowserSession,
  signIn,
} from '../../../../support/browser.ts';
import { queryDatabase } from '../../../../support/database.ts';
import { waitForAgents } from '../../../../support/operations.ts';
import { type StackSystem, service, startStackSystem } from '../../../../support/stack-system.ts';
import { until } from '../../../../support/until.ts';

const root = createHostRoot(2);
let serverEnv: NodeJS.ProcessEnv;
let lab: StackSystem;

const chartFields = `times memoryUsedBytes { current peaks } memoryLimitBytes { current } cpuLimitPercent { current }
  marks { kind at serviceName image }`;
const readStack = async (stack: string, request = lab.system.graphql) =>
  (await request(`{ stackUsageChart(stack: "${stack}", range: DAY) { ${chartFields} } }`)).stackUsageChart;
const historyFields = `usageChart(range: WEEK) { ${chartFields} } usageHistory { memoryUsedBytes }`;
const readService = async (name: string, request = lab.system.graphql) =>
  (await request(`{ service(id: "${name}") { stack ${historyFields} } }`)).service;
const readNode = async () =>
  (await lab.system.graphql(`{ nodes(first: 1) { edges { node { id ${historyFields} } } } }`)).nodes.edges[0]
    .node;
const listMarks = ({ marks }: { marks: Record<string, string>[] }): string[] =>
  marks.map(({ kind, serviceName }) => `${kind} ${serviceName}`).sort();
const createTeam = async (stack: string) => {
  const { createApiKey } = await lab.system.graphql(
    `mutation { createApiKey(input: { name: "${stack}", grants: [{ role: VIEWER, clusters: ["${lab.cluster}"], stacks: ["${stack}"] }] }) { key } }`,
  );
  return lab.system.as(createApiKey.key);
};
const restart = async (): Promise<void> => {
  await lab.system.server.stop();
  await lab.system.server.start();
  await waitForAgents(lab.system.graphql);
};

beforeAll(async () => {
  lab = await startStackSystem({
    engines: { kind: 'simulated', version: '28.5', speed: 10 },
    agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services', SKEP_AGENT_HOST_ROOT: root.path }),
    launch: (options) => {
      serverEnv = { ...options.env };
      return startServer({ ...options, env: serverEnv });
    },
  });
  const deploy = { replicas: 2, resources: { limits: { cpus: '0.5' } } };
  await lab.deploy('shop', { web: service('1', { deploy }), db: service('1') });
});
afterAll(async () => {
  await lab.system.stop();
  rmSync(root.path, { recursive: true });
});

it('adds up the tasks of services and stacks, with their limits', async () => {
  const containers = await lab.engine.get('/containers/json');
  for (const { Id } of containers) root.addContainer(Id, { used: gib, cache: 0, limit: 2 * gib });
  await until(
    async () => (await readStack('shop')).memoryUsedBytes.peaks.includes(3 * gib),
    'all tasks are sampled',
  );
  expect(await readStack('shop')).toMatchObject({
    memoryLimitBytes: { current: 6 * gib },
    cpuLimitPercent: { current: null },
  });
  expect((await readService('shop_web')).usageChart).toMatchObject({
    memoryUsedBytes: { current: 2 * gib },
    cpuLimitPercent: { current: 100 },
  });
  for (const { Id } of containers) root.removeContainer(Id);
  await until(async () => (await readStack('shop')).memoryUsedBytes.current === null, 'nothing is reported');
});

it('marks deployments by docker and kills, but neither restarts nor scaling', async () => {
  const target = { cluster: lab.cluster, service: 'shop_db' };
  expect(await lab.perform('updateService', { ...target, forceUpdate: true })).toMatchObject({
    state: 'SUCCEEDED',
  });
  expect(await lab.perform('updateService', { ...target, replicas: 2 })).toMatchObject({
    state: 'SUCCEEDED',
  });
  await lab.changeWithDocker('shop_web', (spec) => {
    spec.TaskTemplate.ContainerSpec.Env = ['V=2'];
  });
  const greedy = service('1', {
    entrypoint: ['sh', '-c', 'exec head -c 60000000 /dev/zero > /dev/shm/full'],
    deploy: { resources: { limits: { memory: '20M' } }, restart_policy: { condition: 'none' } },
  });
  await lab.deploy('blog', { greedy }, { detach: true });
  await until(
    async () => (await readStack('blog')).marks.length >= 2 && (await readStack('shop')).marks.length >= 3,
    'both are marked',
  );
  expect(listMarks(await readStack('shop'))).toEqual([
    'DEPLOYMENT shop_db',
    'DEPLOYMENT shop_web',
    'DEPLOYMENT shop_web',
  ]);
  expect(listMarks(await readStack('blog'))).toEqual(['DEPLOYMENT blog_greedy', 'OUT_OF_MEMORY blog_greedy']);
  expect(listMarks((await readNode()).usageChart)).toEqual(['OUT_OF_MEMORY blog_greedy']);
});

it('has the same peaks and marks after a restart', async () => {
  const before = await readStack('shop');
  await restart();
  await lab.deploy('wiki', { app: service('1') });
  await until(async () => (await readStack('wiki')).marks.length > 0, 'the services were examined again');
  const after = await readStack('shop');
  expect(after.marks).toEqual(before.marks);
  expect(after.memoryUsedBytes.peaks).toContain(3 * gib);
  expect((await readService('shop_db')).usageHistory).toContainEqual({ memoryUsedBytes: gib });
  expect((await readNode()).usageHistory).toContainEqual({ memoryUsedBytes: 2 * gib });
});

it('shows a team only the history of its stack, also of a service that came from another', async () => {
  const [shop, blog] = [await createTeam('shop'), await createTeam('blog')];
  expect((await readStack('shop', shop)).memoryUsedBytes.peaks).toContain(3 * gib);
  expect((await readService('shop_db', shop)).usageChart.memoryUsedBytes.peaks).toContain(gib);
  expect(await readStack('shop', blog)).toBeNull();
  await lab.changeWithDocker('shop_db', (spec) => {
    spec.Labels['com.docker.stack.namespace'] = 'blog';
  });
  const moved = await until(() => readService('shop_db', blog), 'the service has moved');
  expect(moved).toMatchObject({ usageHistory: [], usageChart: { marks: [] } });
});

it.skipIf(browserSkipReason)('lets the keyboard and the mouse read a chart on a narrow screen', async () => {
  const browser = await openBrowser();
  onTestFinished(() => browser.close());
  const { page, faults } = await openBrowserSession(browser);
  await signIn(
    page,
    `${getConsoleUrl(lab.system)}nodes/${(await readNode()).id}`,
    lab.system.server.adminKey,
  );
  await page.getByRole('button', { name: '7 days' }).click();
  const chart = page.getByRole('slider', { name: 'Memory over time' });
  const readHourAt = async (key: string): Promise<number> => {
    await chart.press(key);
    return Number(/(\d\d):\d\d/.exec((await chart.getAttribute('aria-valuetext')) ?? '')?.[1]);
  };
  // The week has one step for each hour. The chart leaves out the empty ones at its start, down to six steps.
  expect((await readNode()).usageChart.times).toHaveLength(168);
  await until(
    async () => ((await readHourAt('End')) - (await readHourAt('Home')) + 24) % 24 === 5,
    'the last hours of the week are shown',
  );
  expect(await chart.getAttribute('aria-valuemax')).toBe('5');
  await page.setViewportSize({ width: 390, height: 844 });
  await chart.press('Home');
  await chart.press('PageUp');
  await chart.getByText('blog_greedy ran out of memory').waitFor();
  expect(await chart.getAttribute('aria-valuetext')).toContain(
    'Average 2.0 GiB, peak 2.0 GiB. Limit 8.0 GiB',
  );
  await chart.hover();
  await chart.getByText('No data').waitFor();
  expect(await page.evaluate('document.documentElement.scrollWidth')).toBeLessThanOrEqual(390);
  expect(await findViolations(page)).toEqual([]);
  expect(faults).toEqual([]);
});

it('deletes the history when it is turned off, and still has current values', async () => {
  const countRows = async (): Promise<number> =>
    (await queryDatabase(lab.system.dir, 'SELECT 1 FROM "UsageBlock" UNION ALL SELECT 1 FROM "UsageMark"'))
      .length;
  expect(await countRows()).toBeGreaterThan(0);
  serverEnv.SKEP_USAGE_HISTORY = 'no';
  await restart();
  await until(
    async () => (await readNode()).usageChart.memoryUsedBytes.current === 2 * gib,
    'the host has reported',
  );
  expect(await readNode()).toMatchObject({ usageHistory: [], usageChart: { times: [], marks: [] } });
  await until(async () => (await countRows()) === 0, 'the history is deleted');
  await restart();
  expect(await countRows()).toBe(0);
});
