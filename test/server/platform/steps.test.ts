// The catalogue of `skep` commands: whom to ask for each, and where it names its cluster.
import { describe, expect, it } from 'vitest';
import type { Grants } from '../../../server/access/grants.ts';
import { findWhomToAsk } from '../../../server/access/step-access.ts';
import { diffProblems } from '../../../server/features/monitoring/problems/publish.ts';
import { mutationStep, nameCluster, nextStep, type SkepCommand } from '../../../server/platform/next-step.ts';
import { chain, regardless } from '../../../server/platform/steps/command.ts';
import { skep } from '../../../server/platform/steps/skep.ts';
import { nameClusterInText } from '../../../shared/name-cluster.ts';
import { stackMutationRules } from '../access/grants/rules.ts';

const named = { id: 'i', name: 'n' };

/** The commands that are not listed here take only strings. */
const samples: { [Name in keyof typeof skep]?: Parameters<(typeof skep)[Name]>[] } = {
  acceptMove: [['s', { to: 'n' }]],
  addHosts: [[{ hosts: 2 }]],
  decommission: [['n'], ['n', { forget: true }], ['n', { moveData: true }]],
  dissolveCluster: [['c']],
  followStack: [['s', 'r', ['a.yml'], ['--approve']]],
  forgetCluster: [[named]],
  joinSwarm: [['h'], ['h', 'MANAGER', true]],
  labelNodes: [['k', 'v', ['n']]],
  leaveSwarm: [[['h']]],
  listObjects: [['network'], ['secret'], ['config']],
  moveService: [['s']],
  pinService: [['s', ['h']]],
  preflight: [[['h']]],
  promoteNodes: [[['n']]],
  pruneHost: [['h']],
  rebuildCluster: [['a', 'b', []]],
  releaseHost: [[named]],
  removeNodes: [[['n']]],
  removeServices: [[['s']]],
  renameCluster: [[named, 'b']],
  replaceHost: [['a', 'b', { hostId: 'a', replacementId: 'b', role: 'MANAGER' }]],
  rollGracefully: [[['n']]],
  scaleServices: [[[{ name: 's', replicas: 1 }]]],
  setAvailability: [['PAUSE', ['n']]],
  setProtection: [[named, 'FULL']],
  testReceiver: [[named], [{ ...named, channel: {} }]],
  unlockHosts: [[['h']]],
  unlockWithKey: [[['h']]],
  updateAgents: [[['h']]],
  updateCluster: [['c', { autolock: true }]],
  updateReceiver: [[named, { enable: true }]],
  updateRepository: [['r', { url: 'URL' }]],
  updateService: ['image', 'mount', 'network-add', 'label-rm', 'update-order', 'reserve-cpu'].map((flag) => [
    's',
    { [flag]: 'v' },
  ]),
};

const commands = Object.entries(skep).flatMap(([name, build]) =>
  ((samples as Record<string, unknown[][]>)[name] ?? [['a', 'b', 'c']]).map((args) =>
    (build as (...args: unknown[]) => SkepCommand)(...args),
  ),
);

it.each([
  'Pause it: COMMAND',
  'run COMMAND. Or wait',
  'fix it (COMMAND), then wait',
  'see: COMMAND; or wait\nCode: 1',
])('names the cluster in the sentence "%s" as in the step', (sentence) => {
  const odd = skep.labelNodes('k', 'v.', ["it's; skep service ls", 'a,b', '-x', 'line\nbreak', 'n.']);
  for (const command of [...commands, odd, chain(odd, regardless(odd), skep.listHosts(), odd)]) {
    const write = (text: string): string => sentence.replace('COMMAND', () => text);
    const named = write(nameCluster(command, 'my swarm').command);
    expect(nameClusterInText(write(command.command), 'my swarm')).toBe(named);
    expect(nameClusterInText(named, 'other')).toBe(named);
  }
});

const callers = (['viewer', 'operator', 'admin', 'owner'] as const).flatMap((role) =>
  [null, ['shop']].map((stacks): Grants => [{ role, permissions: [], clusters: null, stacks }]),
);

/** No release stored these steps as text, so the frozen parser does not know them. */
const storedCommands = commands.filter(({ command }) =>
  /^skep (?!stack (?:revoke|mark) |dismiss |node activate )/.test(command),
);

describe.each(storedCommands)('$command', (command) => {
  it('asks the same people as its stored form', () => {
    const stored = { text: '', command: command.command, mutation: null };
    const place = { cluster: 'c', stack: 'shop' };
    for (const grants of callers)
      for (const hostAccess of [null, 'service:privileged'] as const)
        expect(findWhomToAsk(grants, nextStep('', command), place, () => hostAccess)).toBe(
          findWhomToAsk(grants, stored, place, () => hostAccess),
        );
  });
});

it('lets a grant for stacks run exactly the mutations that the server allows it', () => {
  for (const { mutation, inStack = false } of commands.flatMap(({ calls }) => calls))
    if (mutation) expect(inStack, mutation).toBe(mutation in stackMutationRules);
});

it('names the cluster once in each call that needs it', () => {
  const command = chain(skep.leaveSwarm(['h']), skep.joinSwarm('h'), regardless(skep.listServices()));
  const step = nameCluster(nameCluster(nextStep('', command), 'my $wa rm'), 'other');
  expect(step.command).toBe(
    "skep swarm leave --host h && skep swarm join --host h --cluster 'my $wa rm'; skep service ls --cluster 'my $wa rm'",
  );
  expect(nameCluster(nextStep('', 'docker ps'), 'c').command).toBe('docker ps');
});

it('gives a chain no mutation', () => {
  const pin = skep.pinService('db');
  expect(mutationStep('', pin, 'c').mutation).toEqual({
    name: 'pinService',
    input: { cluster: 'c', service: 'db' },
  });
  expect(mutationStep('', chain(pin, skep.forceUpdate('db')), 'c').mutation).toBeNull();
});

it('does not report the calls of a step as a change of its problem', () => {
  const { calls: _, ...stored } = nextStep('See them', skep.listNodes());
  const toProblem = (next: object): any => ({ id: 'p', next });
  expect(diffProblems(toProblem(stored), toProblem(nextStep('See them', skep.listNodes())))).toEqual([]);
});
