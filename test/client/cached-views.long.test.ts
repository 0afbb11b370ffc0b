// Runs the manual's examples for Apollo, urql and Relay through a seeded life of a swarm. Each example prints two
// views from its cache, which must equal a fresh query after every step.
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { expect, it, onTestFinished } from 'vitest';
import { at } from '../support/at.ts';
import { changeNode } from '../support/docker.ts';
import { installExamples } from '../support/examples.ts';
import { waitForAgents } from '../support/operations.ts';
import { createPerform } from '../support/perform.ts';
import { createRandom } from '../support/random.ts';
import { type Member, type System, startSystem } from '../support/system.ts';
import { until } from '../support/until.ts';
import { connect, subscribe } from '../support/ws-subscriber.ts';

const freshQuery = `query ($ref: NodeRef!) {
  nodes { edges { node { id hostname role availability health { state } lastAvailabilityChange { at } } } }
  node(ref: $ref) {
    id availability labels { key value } health { cause } lastAvailabilityChange { reason }
    events(first: 3) { at node { id availability } }
  }
}`;
/** Makes an example print a line for each of its HTTP requests. */
const requestLogger = `const { fetch } = globalThis;
  globalThis.fetch = (...args) => (console.log('request'), fetch(...args));`;

const startExample = (system: System, folder: string, file: string, ref: string) => {
  const preload = `data:text/javascript,${encodeURIComponent(requestLogger)}`;
  const env = { SKEP_URL: system.server.url, SKEP_KEY: system.server.adminKey };
  const child = spawn(process.execPath, ['--import', preload, file, ref], { cwd: folder, env });
  onTestFinished(() => void child.kill('SIGKILL'));
  const lines: string[] = [];
  const warnings: string[] = [];
  createInterface({ input: child.stdout }).on('line', (line) => lines.push(line));
  createInterface({ input: child.stderr }).on('line', (line) => warnings.push(line));
  const readView = (name: string): unknown => {
    const text = lines.findLast((line) => line.startsWith(`${name} `))?.slice(name.length);
    return text && JSON.parse(text, (key, value) => (key === '__typename' ? undefined : value));
  };
  return {
    file,
    readViews: () => ({ list: readView('list'), detail: readView('detail') }),
    countRequests: () => lines.filter((line) => line === 'request').length,
    listChangedPaths: () =>
      lines.flatMap((line) => /^(?:\{"path":"|\S+ (?=\S+ .*→))([^" ]+)/.exec(line)?.[1] ?? []),
    listWarnings: () => warnings.filter((line) => !line.startsWith('Retrying')),
  };
};

type Step = 'join' | 'label' | 'drain' | 'activate' | 'fail' | 'recover' | 'remove' | 'restart';
const round: readonly Step[] = ['join', 'label', 'label', 'drain', 'activate', 'fail', 'recover', 'remove'];
const rounds = 3;
const random = createRandom();

it(`keeps two views equal to a fresh query in each cache, with seed ${random.seed}`, {
  timeout: 400_000,
}, async () => {
  const system = await startSystem({ engines: { kind: 'simulated', version: '28.5', speed: 10 }, hosts: 4 });
  onTestFinished(() => system.stop());
  await system.formSwarm();
  const perform = createPerform(system.server.url, system.server.adminKey);
  const succeed = async (mutation: string, input: Record<string, unknown>): Promise<void> =>
    expect(await perform(mutation, input)).toMatchObject({ failure: null, state: 'SUCCEEDED' });
  const manager = at(system.members, 0);
  const workers = system.members.slice(1);
  const shown = at(workers, 0);
  const ref = shown.host.hostname;

  const readFresh = async () => {
    const { nodes, node } = await system.graphql(freshQuery, { ref });
    return { list: nodes.edges.map((edge: any) => edge.node) as Record<string, any>[], detail: node };
  };
  const findRow = async ({ host }: Member) =>
    (await readFresh()).list.find(({ hostname }) => hostname === host.hostname);
  const stopped = new Set<Member>();
  const waitForHealth = (member: Member) =>
    until(
      async () => (await findRow(member))?.health.state === (stopped.has(member) ? 'DOWN' : 'HEALTHY'),
      `the health of ${member.host.hostname}`,
    );
  const setLabel = ({ host }: Member, key: string, value: string) =>
    succeed('updateNodeLabels', { nodes: [host.hostname], set: [{ key, value }] });

  const canTake = (step: Step, member: Member, row: Record<string, any> | undefined): boolean => {
    if (!row) return step === 'join';
    if (step === 'recover' || stopped.has(member)) return step === 'recover' && stopped.has(member);
    if (step === 'drain' || step === 'activate')
      return (row.availability === 'ACTIVE') === (step === 'drain');
    return step !== 'join';
  };
  const actions: Record<Step, (member: Member, reason: string) => Promise<unknown>> = {
    join: async (member) => {
      await succeed('joinHosts', { hosts: [{ host: member.hostId }] });
      await waitForHealth(member);
    },
    label: (member, reason) => setLabel(member, random.pick(['disk', 'rack', 'zone']), reason),
    drain: ({ host }, reason) => succeed('drainNodes', { nodes: [host.hostname], reason }),
    activate: ({ host }, reason) =>
      succeed('setNodeAvailability', { nodes: [host.hostname], availability: 'ACTIVE', reason }),
    fail: async (member) => {
      stopped.add(member);
      await member.host.stop();
      await waitForHealth(member);
    },
    recover: async (member) => {
      stopped.delete(member);
      await member.host.start();
      await waitForHealth(member);
    },
    remove: async (member) => {
      await succeed('leaveSwarm', { hosts: [member.hostId] });
      const row = await findRow(member);
      if (row) await succeed('removeNodes', { nodes: [row.id] });
    },
    restart: async (member, reason) => {
      const id = (await findRow(member))?.id;
      await system.server.stop();
      await changeNode(manager.host, id, () => ({ Labels: { missed: reason } }));
      await system.server.start();
      await waitForAgents(system.graphql);
      await until(async () => {
        const { node } = await system.graphql(`{ node(ref: "${id}") { labels { value } } }`);
        return node.labels[0]?.value === reason;
      }, 'the server sees the label');
    },
  };

  const folder = join(system.dir, 'examples');
  await installExamples(folder);
  const examples = ['apollo.mjs', 'urql.mjs', 'relay/main.js'].map((file) =>
    startExample(system, folder, file, ref),
  );
  const checkViews = (title: string) =>
    until(async () => {
      const fresh = await readFresh();
      for (const { file, readViews, listWarnings } of examples)
        expect({ ...readViews(), warnings: listWarnings() }, file).toEqual({ ...fresh, warnings: [] });
      return true;
    }, `the views are current after ${title}`);
  /** An example that prints the mark has subscribed, and has handled every earlier event. */
  const mark = async (key: string): Promise<void> => {
    await setLabel(manager, key, 'yes');
    await until(
      () => examples.every(({ listChangedPaths }) => listChangedPaths().includes(`labels.${key}`)),
      `every example has received the label ${key}`,
    );
  };
  await until(async () => (await readFresh()).detail.labels.length > 0, 'the urql example has set its label');
  await checkViews('the start');
  const { eventCursor } = await system.graphql('{ eventCursor }');
  await mark('first');

  const remaining: Step[] = [...Array.from({ length: rounds }, () => round).flat(), 'restart'];
  const taken: string[] = [];
  while (remaining.length > 0) {
    const rows = await Promise.all(workers.map(findRow));
    const choices = remaining.flatMap((step) =>
      workers
        .filter((member, index) => canTake(step, member, rows[index]))
        .map((member) => ({ step, member })),
    );
    // An activation is left over if its drained node was removed.
    if (choices.length === 0) break;
    // Both views show one of the nodes, so that node is chosen more often.
    const { step, member } = random.pick([...choices, ...choices.filter(({ member }) => member === shown)]);
    remaining.splice(remaining.indexOf(step), 1);
    taken.push(`${step} ${workers.indexOf(member)}`);
    const requests = examples.map(({ countRequests }) => countRequests());
    await actions[step](member, `step-${taken.length}`);
    await checkViews(taken.join(', '));
    if (step === 'join' || step === 'remove') await mark(`step-${taken.length}`);
    else
      expect(
        examples.map(({ countRequests }) => countRequests()),
        `${step} needs no request`,
      ).toEqual(requests);
  }
  expect(remaining.filter((step) => step !== 'activate')).toEqual([]);
  await mark('last');
  await checkViews('the end');

  const socket = connect(system.server.socketUrl, system.server.adminKey);
  onTestFinished(async () => void (await socket.dispose()));
  const replay = subscribe(
    socket,
    `subscription { nodeChanged(after: "${eventCursor}") { changes { path } } }`,
  );
  await replay.next(({ changes }) => changes[0]?.path === 'labels.last', 'the last label');
  const betweenMarks = (paths: string[]) =>
    paths.slice(paths.indexOf('labels.first'), paths.indexOf('labels.last'));
  const expected = betweenMarks(
    replay.received.flatMap(({ changes }) => changes.map(({ path }: any) => path)),
  );
  for (const { file, listChangedPaths } of examples)
    expect(betweenMarks(listChangedPaths()), `${file} receives every event once`).toEqual(expected);
});
