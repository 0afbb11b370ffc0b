// Restarts every engine of a swarm under load, once with Skep and once with the docker CLI.
import type { EngineVersion } from '../../../lab/engines/packages.ts';
import type { LabHost } from '../../../lab/host.ts';
import { callDocker, docker, listNodes } from '../docker.ts';
import { listRunningTasks } from '../services.ts';
import { createAdminCli } from '../skep.ts';
import { type System, startSystem } from '../system.ts';
import { until } from '../until.ts';
import { networkName } from './workload.ts';

export type PatchingLab = {
  system: System;
  manager: LabHost;
  /** The hosts that run the services, managers first. */
  hosts: readonly LabHost[];
  /** One more worker, which only runs the client and is never restarted. */
  client: LabHost;
};

const stepTimeoutMs = 300_000;

export const startPatchingLab = async (
  version: EngineVersion,
  { nodes, managers }: { nodes: number; managers: number },
): Promise<PatchingLab> => {
  const system = await startSystem({
    engines: { kind: 'real', version },
    hosts: nodes + 1,
    processes: 'all',
  });
  try {
    await system.formSwarm({ managers });
    const hosts = system.members.map(({ host }) => host);
    await Promise.all(hosts.map((host) => host.importImage?.()));
    const [manager, client] = [hosts[0], hosts.pop()];
    if (!manager || !client) throw new Error('no host');
    await callDocker(manager, 'POST', '/networks/create', {
      Name: networkName,
      Driver: 'overlay',
      Attachable: true,
    });
    return { system, manager, hosts, client };
  } catch (error) {
    await system.stop();
    throw error;
  }
};

const restartEngine = async (host: LabHost): Promise<void> => {
  await host.stop();
  await host.start();
};

/**
 * Runs `skep maintenance roll --graceful --rebalance`, and restarts each engine when its node waits for the go-ahead.
 * @returns the hostnames of the restarted engines.
 * @throws Error if a command fails.
 */
export const rollWithSkep = async ({ system }: PatchingLab, hosts: readonly LabHost[]): Promise<string[]> => {
  const cli = createAdminCli(system);
  const skep = async (line: string): Promise<string> => {
    const { code, out, err } = await cli(line);
    if (code !== 0) throw new Error(`skep ${line}: exit code ${code}\n${out}${err}`);
    return out;
  };
  const names = hosts.map(({ hostname }) => hostname).join(' ');
  const started = await cli(`maintenance roll ${names} --graceful --rebalance --no-wait --format json`);
  if (started.out === '') throw new Error(`the maintenance did not start: ${started.err}`);
  const { id } = JSON.parse(started.out) as { id: string };
  const restarted: string[] = [];
  for (;;) {
    const next = await until(
      async () => {
        const { operation } = await system.graphql(
          'query($id: ID!) { operation(id: $id) { endedAt targets { id name } steps { name target state } } }',
          { id },
        );
        if (operation.endedAt !== null) return 'ended';
        const step = operation.steps.find(
          ({ name, state }: { name: string; state: string }) => name === 'go-ahead' && state === 'RUNNING',
        );
        const target = operation.targets.find(({ id: nodeId }: { id: string }) => nodeId === step?.target);
        return hosts.find(({ hostname }) => hostname === target?.name && !restarted.includes(hostname));
      },
      'the next node is drained, or the maintenance ends',
      3 * stepTimeoutMs,
    );
    if (next === 'ended') break;
    await restartEngine(next);
    restarted.push(next.hostname);
    await skep(`maintenance proceed ${next.hostname}`);
  }
  await skep(`op wait ${id}`);
  return restarted;
};

/**
 * Follows Docker's manual for each node: drain it, wait until it is empty, restart it, wait until it is ready, and
 * activate it. Workers come first, as with Skep.
 */
export const rollWithDocker = async (lab: PatchingLab, hosts: readonly LabHost[]): Promise<void> => {
  for (const host of hosts.toReversed()) {
    const manager = host === lab.manager ? (lab.hosts[1] ?? host) : lab.manager;
    const findNode = async () =>
      (await listNodes(manager)).find(({ Description }) => Description.Hostname === host.hostname);
    // The command fails while the managers elect a leader.
    const setAvailability = (availability: string): Promise<string> =>
      until(
        () => docker(manager, 'node', 'update', '--availability', availability, host.hostname),
        `${host.hostname} is set to ${availability}`,
        stepTimeoutMs,
      );
    const { ID } = await until(findNode, `${host.hostname} is listed`, stepTimeoutMs);
    await setAvailability('drain');
    await until(
      async () => (await listRunningTasks(manager, ID)).length === 0,
      'the node is empty',
      stepTimeoutMs,
    );
    await restartEngine(host);
    await until(
      async () => {
        const { Swarm } = await callDocker<{ Swarm: { LocalNodeState: string } }>(host, 'GET', '/info');
        const node = await findNode();
        const isReachable = (node?.ManagerStatus?.Reachability ?? 'reachable') === 'reachable';
        return Swarm.LocalNodeState === 'active' && node?.Status.State === 'ready' && isReachable;
      },
      `${host.hostname} is back`,
      stepTimeoutMs,
    );
    await setAvailability('active');
  }
};
