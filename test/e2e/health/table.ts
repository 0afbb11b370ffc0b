// Breaks the nodes of a swarm in each way, and checks what Skep says and whether its steps repair the swarm.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { healthCauses } from '../../../server/swarm/clusters/health/node-health.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import type { Member } from '../../support/system.ts';
import { until } from '../../support/until.ts';
import { waitForProblem } from '../../support/wait-for-problem.ts';
import { type Fault, type HealthLab, type SwarmOptions, startHealthLab } from './lab.ts';
import { followPrintedSteps, listOwnProblems, listProblems } from './operator.ts';

type Victim = 'a worker' | 'a follower' | 'the leader' | 'the only manager' | 'a majority';
/** The health that lasts, as `STATE CAUSE`, and the kind of the first problem. */
type Case = [victim: Victim, fault: Fault, health: string, problem: string];
type Node = { id: string; hostname: string; managerStatus: { leader: boolean } | null; health: Health };
type Health = { state: string; cause: keyof typeof healthCauses | null };

const maxFirstEventMs = 45_000;
const pauseMs = 250;
const timeoutMs = engines.kind === 'real' ? 200_000 : 30_000;

const silentCauses = ['AGENT_SILENT', 'MISSING', 'MANAGER_UNREACHABLE', 'HOST_UNREACHABLE'];
/** What is true of a broken node, although the last of its causes says more. */
const trueCauses: Record<Fault, string[]> = {
  'powered off': silentCauses,
  replaced: silentCauses,
  'replaced and brought back': silentCauses,
  'cut off': ['MISSING', 'MANAGER_UNREACHABLE', 'NO_HEARTBEAT', 'NO_QUORUM'],
  locked: ['ENGINE_DOWN', 'SWARM_LOCKED'],
  'without engine': ['ENGINE_DOWN'],
  'without agent': ['AGENT_SILENT'],
};

const formatHealth = ({ state, cause }: Health): string => [state, cause].filter(Boolean).join(' ');

const listNodes = async ({ system }: HealthLab): Promise<Node[]> => {
  const { nodes } = await system.graphql(
    '{ nodes { edges { node { id hostname managerStatus { leader } health { state cause } } } } }',
  );
  return nodes.edges.map(({ node }: { node: Node }) => node);
};

const chooseNodes = (nodes: Node[], victim: Victim): Node[] => {
  const leader = nodes.filter(({ managerStatus }) => managerStatus?.leader);
  const follower = nodes.filter(({ managerStatus }) => managerStatus?.leader === false).slice(0, 1);
  if (victim === 'a worker') return nodes.filter(({ managerStatus }) => !managerStatus);
  if (victim === 'a follower') return follower;
  return victim === 'a majority' ? [...leader, ...follower] : leader;
};

const waitUntilHealthy = (lab: HealthLab): Promise<Node[]> =>
  until(
    async () => {
      const nodes = await listNodes(lab);
      expect(nodes.filter(({ health }) => health.state !== 'HEALTHY')).toEqual([]);
      expect(await listOwnProblems(lab)).toEqual([]);
      return nodes;
    },
    'all nodes are healthy',
    timeoutMs,
    pauseMs,
  );

/** The problem, the outage and the advice must have the node's cause, where they exist. */
const checkAgreement = async (lab: HealthLab, node: Node, [, fault, , kind]: Case): Promise<void> => {
  const { state, cause } = node.health;
  const clause = healthCauses[cause ?? 'MISSING'];
  const problems = (await listOwnProblems(lab)).filter(({ causedById }) => causedById === null);
  expect(problems[0]?.kind, JSON.stringify(problems)).toBe(kind);
  const down = problems.find(
    (problem) => problem.kind === 'NODE_DOWN' && problem.subject.name === node.hostname,
  );
  if (down) expect([state, down.cause]).toEqual(['DOWN', expect.stringContaining(clause)]);
  // Everything else is listed under the problem of the node or the cluster.
  if (down || fault === 'locked') expect(problems, JSON.stringify(problems)).toHaveLength(1);
  const { outages, cluster } = await lab.system.graphql(
    'query($node: String!) { outages(filter: { machines: [$node], ongoing: true }) { edges { node { summary } } } cluster(id: "test") { quorum { adviceCause } } }',
    { node: node.id },
  );
  const summaries = outages.edges.map((edge: any) => edge.node.summary);
  expect(summaries).toEqual(state === 'DOWN' ? [expect.stringContaining(clause)] : []);
  const advice: string = cluster.quorum.adviceCause ?? '';
  if (node.managerStatus && state !== 'IMPAIRED') expect(advice).toContain(`${node.hostname} (${clause})`);
  else expect(advice).not.toContain(`${node.hostname} (`);
};

const runCase = async (lab: HealthLab, row: Case): Promise<void> => {
  const [victim, fault, health, kind] = row;
  const { system, subscriber } = lab;
  const before = await waitUntilHealthy(lab);
  const broken = chooseNodes(before, victim);
  // An only manager that is cut off works, and misses its worker.
  const affected =
    victim === 'the only manager' && fault === 'cut off' ? chooseNodes(before, 'a worker') : broken;
  const isAffected = ({ id }: Pick<Node, 'id'>): boolean => affected.some((node) => node.id === id);
  // A simulated engine that is cut off cannot even lead itself, so its only link is cut at the other end.
  const members = (engines.kind === 'simulated' ? affected : broken).map(
    ({ hostname }) => system.members.find(({ host }) => host.hostname === hostname) as Member,
  );
  if (fault !== 'without agent')
    for (const { id } of affected) lab.outageCounts.set(id, (lab.outageCounts.get(id) ?? 0) + 1);
  const startedAt = system.now();
  const listEvents = () => subscriber.received.filter(({ at }) => new Date(at) >= startedAt);
  await Promise.all(members.map((member) => lab.inject(member, fault)));
  // Stopping an agent takes real time, in which the simulated clock runs on.
  const brokenAt = engines.kind === 'simulated' ? system.now() : startedAt;

  const first = await until(
    () => listEvents().find(({ node }) => isAffected(node)),
    'an event arrives',
    timeoutMs,
  );
  const firstEventMs = Date.parse(first.at) - brokenAt.getTime();
  if (engines.kind === 'simulated') expect(firstEventMs).toBeLessThanOrEqual(maxFirstEventMs);
  else
    process.stdout.write(`${victim}, ${fault}: first event after ${(firstEventMs / 1_000).toFixed(1)} s\n`);

  await until(
    async () => {
      for (const node of (await listNodes(lab)).filter(isAffected)) {
        expect(formatHealth(node.health)).toBe(health);
        expect(listEvents().findLast((event) => event.node.id === node.id)?.node.health).toMatchObject(
          node.health,
        );
        await checkAgreement(lab, node, row);
      }
      return true;
    },
    'the node, the problem, the outage and the advice agree',
    timeoutMs,
    pauseMs,
  );
  const isClusterLost = kind === 'QUORUM_LOST' || kind === 'CLUSTER_UNREACHABLE';
  // While the cluster works, also after an election, no other node gets an event.
  const otherCauses = isClusterLost ? ['NO_QUORUM', 'CLUSTER_UNREACHABLE'] : [];
  if (isClusterLost && fault === 'cut off')
    otherCauses.push('MISSING', 'NO_HEARTBEAT', 'MANAGER_UNREACHABLE');
  for (const { node } of listEvents())
    expect(isAffected(node) ? trueCauses[fault] : otherCauses, node.health.summary).toContain(
      node.health.cause,
    );
  if (isClusterLost)
    await until(
      async () => (await listNodes(lab)).every((node) => node.health.state !== 'HEALTHY'),
      'no node counts as healthy',
      timeoutMs,
    );

  // The steps of a rebuild include the installation of the new manager.
  const isReplaced = fault.startsWith('replaced');
  if (isReplaced && victim !== 'the only manager')
    for (const member of members) await lab.addReplacement(member);
  const steps = await followPrintedSteps(lab);
  if (fault === 'replaced and brought back') {
    for (const member of members) await lab.bringBack(member);
    await waitForProblem(system, 'HOST_REJECTED');
    steps.push(...(await followPrintedSteps(lab)));
  }
  if (engines.kind === 'real') process.stdout.write(`${steps.join('\n').replaceAll(/^/gm, '    ')}\n`);
  lab.faults.clear();
  await lab.waitForService();
  const after = await waitUntilHealthy(lab);
  const { code, out } = await lab.skep('problems');
  // A node may be flapping, and the disk or the memory of this machine may be nearly full.
  expect(code, out).toBe((await listProblems(lab)).length === 0 ? 0 : code);
  // The removal of a replaced node is an event of MEMBERSHIP.
  for (const { id } of after.filter(isAffected))
    await subscriber.next(
      (event) =>
        event === listEvents().findLast(({ node }) => node.id === id) &&
        event.node.health.state === 'HEALTHY',
      'the subscriber learns of the end',
    );
  expect(after.filter(isAffected)).toHaveLength(isReplaced ? 0 : affected.length);
  expect(subscriber.errors).toEqual([]);
};

/** The cases share one swarm, so one that ends in another swarm comes last. */
const describeCases = (title: string, options: SwarmOptions, cases: Case[]): void => {
  describe.concurrent(`${title}, on ${enginesLabel}`, () => {
    describe('each fault', { concurrent: false }, () => {
      let lab: HealthLab;
      beforeAll(async () => {
        lab = await startHealthLab(options);
      }, 400_000);
      afterAll(() => lab?.stop());
      let isBroken = false;
      it.each(cases)('%s is %s: %s', { timeout: 900_000 }, async (...row) => {
        if (isBroken) throw new Error('an earlier case has left the swarm broken');
        isBroken = true;
        if (row[1] === 'locked' && !options.hasAutolock) await lab.turnAutolockOn();
        await runCase(lab, row);
        isBroken = false;
      });
    });
  });
};

/** A worker has three outages before it is replaced, so these cases also cover a flapping node. */
const listNodeCases = (victim: Victim): Case[] => [
  [victim, 'powered off', 'DOWN HOST_UNREACHABLE', 'NODE_DOWN'],
  [victim, 'without agent', 'IMPAIRED AGENT_SILENT', 'AGENT_SILENT'],
  [victim, 'cut off', 'DOWN NO_HEARTBEAT', 'NODE_DOWN'],
  [victim, 'without engine', 'DOWN ENGINE_DOWN', 'NODE_DOWN'],
  [victim, 'replaced', 'DOWN HOST_UNREACHABLE', 'NODE_DOWN'],
  [victim, 'replaced and brought back', 'DOWN HOST_UNREACHABLE', 'NODE_DOWN'],
];

const majorityCases: Case[] = [
  ['a majority', 'powered off', 'DOWN HOST_UNREACHABLE', 'QUORUM_LOST'],
  ['a majority', 'without agent', 'IMPAIRED AGENT_SILENT', 'AGENT_SILENT'],
  ['a majority', 'cut off', 'IMPAIRED NO_QUORUM', 'QUORUM_LOST'],
  ['a majority', 'without engine', 'DOWN ENGINE_DOWN', 'QUORUM_LOST'],
];
const majorityReplaced: Case = ['a majority', 'replaced', 'DOWN HOST_UNREACHABLE', 'QUORUM_LOST'];

export const describeHealthTable = (): void => {
  describeCases('a worker', { managers: 3 }, listNodeCases('a worker'));
  describeCases('a follower', { managers: 3 }, [
    ...listNodeCases('a follower'),
    ['a follower', 'locked', 'DOWN SWARM_LOCKED', 'NODE_DOWN'],
  ]);
  describeCases('the leader', { managers: 3 }, [
    ...listNodeCases('the leader'),
    ['the leader', 'locked', 'DOWN SWARM_LOCKED', 'NODE_DOWN'],
  ]);
  describeCases('the only manager', { managers: 1 }, [
    ['the only manager', 'powered off', 'UNKNOWN AGENT_SILENT', 'CLUSTER_UNREACHABLE'],
    ['the only manager', 'without agent', 'UNKNOWN AGENT_SILENT', 'CLUSTER_UNREACHABLE'],
    ['the only manager', 'cut off', 'DOWN NO_HEARTBEAT', 'NODE_DOWN'],
    ['the only manager', 'without engine', 'DOWN ENGINE_DOWN', 'CLUSTER_UNREACHABLE'],
    ['the only manager', 'locked', 'DOWN SWARM_LOCKED', 'CLUSTER_UNREACHABLE'],
    ['the only manager', 'replaced', 'UNKNOWN AGENT_SILENT', 'CLUSTER_UNREACHABLE'],
  ]);
  describeCases('a majority without autolock', { managers: 3 }, [...majorityCases, majorityReplaced]);
  describeCases('a majority with autolock', { managers: 3, hasAutolock: true }, [
    ...majorityCases,
    ['a majority', 'locked', 'DOWN SWARM_LOCKED', 'QUORUM_LOST'],
    majorityReplaced,
  ]);
};
