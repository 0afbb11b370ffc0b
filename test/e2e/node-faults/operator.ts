// An operator of the reference swarm who does what a printed step says, and knows nothing about the injected fault.
import { dirname } from 'node:path';
import { expect } from 'vitest';
import type { LabHost } from '../../../lab/engines/host.ts';
import { fillerFile } from '../../../lab/reference/engine-disk.ts';
import { registryPort } from '../../../lab/reference/registry.ts';
import type { ReferenceSwarm } from '../../../lab/reference/swarm.ts';
import { runOnWorkstation } from '../reference-swarm/installation.ts';
import { setPathWidth } from './overlay.ts';
import { setRegistryPathWidth } from './task-faults.ts';
import { formatStep, type Problem, type Step, type WatchedSwarm } from './watch.ts';

type Path = readonly [from: LabHost, to: LabHost];
/** `hosts` are those that the step names, or else the subject of its problem. */
type Action = (context: {
  swarm: ReferenceSwarm;
  hosts: LabHost[];
  text: string;
  command: string;
}) => Promise<unknown>;

const hostName = String.raw`(?:manager|worker\d|(?:(?:all|every|the) )?other (?:nodes?|hosts?))`;
const hostList = `${hostName}(?:(?:,? and |, )${hostName})*`;

const findHosts = ({ hosts }: ReferenceSwarm, text: string): LabHost[] =>
  [...text.matchAll(new RegExp(`\\b${hostName}\\b`, 'g'))].flatMap(([name]) =>
    hosts.filter(({ hostname }) => hostname === name || name.includes('other')),
  );

/** Reads "from A and B to C", and "between A and B and C", which connects A with the others in both directions. */
const parsePaths = (swarm: ReferenceSwarm, text: string): Path[] => {
  const connect = (sources: LabHost[], targets: LabHost[]): Path[] =>
    sources.flatMap((from) => targets.filter((to) => to !== from).map((to): Path => [from, to]));
  const oneWay = [...text.matchAll(new RegExp(`from (${hostList}) to (${hostList})`, 'g'))].flatMap(
    ([, sources = '', targets = '']) => connect(findHosts(swarm, sources), findHosts(swarm, targets)),
  );
  const bothWays = [...text.matchAll(new RegExp(`between (${hostList})`, 'g'))].flatMap(([, list = '']) => {
    const hosts = findHosts(swarm, list);
    return [...connect(hosts.slice(0, 1), hosts), ...connect(hosts, hosts.slice(0, 1))];
  });
  const paths = [...oneWay, ...bothWays];
  return paths.length > 0 ? paths : expect.fail(`the step names no path: ${text}`);
};

/** Returns the output, also of a command that fails. */
const runOnHost = (host: LabHost, command: string): Promise<string> =>
  host.exec(['sh', '-c', `{ ${command}; } 2>&1 || true`]);

const onEachHost =
  (act: (host: LabHost, context: Parameters<Action>[0]) => Promise<unknown>): Action =>
  async (context) => {
    expect(context.hosts, `the step names no host: ${context.text}`).not.toEqual([]);
    for (const host of context.hosts) await act(host, context);
  };

const openPorts: Action = async ({ swarm, text: sentences }) => {
  // The later sentences are background, and may name every port.
  const [text = ''] = sentences.split('. ');
  for (const [, number, name] of text.matchAll(/(\d+)\/(tcp|udp)/g))
    for (const [from, to] of parsePaths(swarm, text)) {
      const port = { port: Number(number), protocol: name === 'tcp' ? 'tcp' : 'udp' } as const;
      await swarm.firewall.open(from, { ...port, direction: 'out', peer: to.address });
      await swarm.firewall.open(to, { ...port, direction: 'in', peer: from.address });
    }
};

const raiseMtu: Action = async ({ swarm, text }) => {
  for (const path of parsePaths(swarm, text)) await setPathWidth(swarm, path, 'full');
};

/** The hosts have no systemd. */
const restartEngine = onEachHost(async (host, { command }) => {
  await host.exec(['sh', '-ec', command.replace(/systemctl restart docker$/, 'true')]);
  await host.stop();
  await host.start();
});

const deleteLargestFiles = onEachHost(async (host, { command }) => {
  if ((await runOnHost(host, command)).includes(dirname(fillerFile))) await host.exec(['rm', fillerFile]);
});

const openAddress = onEachHost((host, { swarm, text }) => {
  const [, peer = '', port] =
    /connect to ([\d.]+):(\d+)/.exec(text) ?? expect.fail(`the step names no address: ${text}`);
  return swarm.firewall.open(host, { direction: 'out', port: Number(port), protocol: 'tcp', peer });
});

const openServerAddress: Action = async ({ swarm, text }) => {
  const [, peer = '', port] =
    /must reach ([\d.]+):(\d+)/.exec(text) ?? expect.fail(`the step names no address: ${text}`);
  for (const host of swarm.hosts)
    await swarm.firewall.open(host, { direction: 'out', port: Number(port), protocol: 'tcp', peer });
};

const openRegistryIfPullFails = onEachHost(async (host, { swarm, command }) => {
  const peer = swarm.lab.address;
  if (new RegExp(`${peer}:${registryPort}.*(timeout|deadline)`, 'i').test(await runOnHost(host, command)))
    await swarm.firewall.open(host, { direction: 'out', port: registryPort, protocol: 'tcp', peer });
});

const widenRegistryPath = onEachHost(async (host, { swarm, text }) => {
  expect(text).toContain(`from ${swarm.lab.address}:${registryPort} to ${host.hostname}`);
  await setRegistryPathWidth(host, 'full');
});

const runOnEveryHost: Action = async ({ swarm, command }) => {
  for (const host of swarm.hosts) await host.exec(['sh', '-ec', command]);
};

const runSkep: Action = async ({ swarm, command }) => {
  for (const line of command.split(' && ')) {
    let { code, out, err } = await runOnWorkstation(swarm, line);
    // The operator answers a question with yes, but overrides no safety check.
    if (code !== 0 && err.includes('--yes'))
      ({ code, out, err } = await runOnWorkstation(swarm, `${line} --yes`));
    // A check exits with 7 if it finds something.
    expect([0, 7], `${line}\n${out}${err}`).toContain(code);
  }
};

const restartIfPortsAreOpen: Action = async (context) => {
  const { swarm, text, command } = context;
  const hosts = findHosts(swarm, text.split('restart Docker on')[1] ?? '');
  if ((await runOnWorkstation(swarm, command)).code === 0)
    await restartEngine({ ...context, hosts, command: 'true' });
};

/**
 * The first pattern that matches "TEXT: COMMAND" wins. A repair in words comes before its command, which would only
 * test again, so the problem has to end by itself.
 */
const actions: readonly (readonly [RegExp, Action])[] = [
  [/^Open \d+\//, openPorts],
  [/^Test the ports .* If they are open, restart Docker on /, restartIfPortsAreOpen],
  [/^Check the server’s own network /, openServerAddress],
  [/^Raise the MTU /, raiseMtu],
  [/^Make \S+ send from /, onEachHost((host, { command }) => host.exec(['sh', '-ec', command]))],
  [/^Start (manager|worker\d)\b/, onEachHost((host) => host.start())],
  [/ systemctl restart docker$/, restartEngine],
  [/: (mount|docker start) /, onEachHost((host, { command }) => host.exec(['sh', '-ec', command]))],
  [/: du /, deleteLargestFiles],
  [/^Let \S+ connect to /, openAddress],
  [/^Check the MTU, firewall and proxy on the path /, widenRegistryPath],
  [/^If it takes long, watch the pull /, onEachHost((host, { command }) => runOnHost(host, command))],
  [/: docker pull /, openRegistryIfPullFails],
  [/on every node .*: mkdir /, runOnEveryHost],
  [/: skep /, runSkep],
];

/** No fault of the game needs a step that moves data, gives it up or overrides its protection. */
const dataLossPattern =
  /--(move-data|leave-data|override|volumes)|service (move|unpin)|accept-move|volume (rm|prune)|decommission/;

export const takeStep = async (
  { swarm, log }: WatchedSwarm,
  { nextStep, subject }: Problem,
): Promise<void> => {
  const { text, command }: Step = nextStep;
  const printed = formatStep(nextStep);
  log(`  step: ${printed}`);
  expect(command ?? '', 'the step keeps all data where it is').not.toMatch(dataLossPattern);
  const [, action] =
    actions.find(([pattern]) => pattern.test(printed)) ?? expect.fail(`unknown step: ${printed}`);
  const named = findHosts(swarm, text);
  const hosts = [...new Set(named.length > 0 ? named : findHosts(swarm, subject.name))];
  await action({ swarm, hosts, text, command: command ?? '' });
};
