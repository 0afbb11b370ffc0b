// Measures how long machines that boot at once with one install command take to become labelled workers. The engines are
// simulated in real time. All agents share one other process, so the time includes work that real machines would do
// side by side.
import { setTimeout as delay } from 'node:timers/promises';
import Docker from 'dockerode';
import type { LabHost } from '../../lab/host.ts';
import { startMachines } from '../../lab/machines.ts';
import { at } from '../../test/support/at.ts';
import { startSystem } from '../../test/support/system.ts';
import { buildInProcessBundles } from '../in-process-build.ts';
import type { Measure, MeasureContext, Sample } from '../measure.ts';
import { startOtherCaller } from '../other-caller.ts';
import { startPeer } from '../peer.ts';

const engines = { kind: 'simulated', version: '28.5' } as const;
const label = { key: 'pool', value: 'web' };
const pollMs = 200;
const timeoutMs = 300_000;

type EngineNode = {
  Version: { Index: number };
  Spec: { Availability: string; Labels: Record<string, string> };
  Status: { State: string };
};

const connect = ({ socketPath }: LabHost): Docker => new Docker({ socketPath });

/** Both sides end when the manager's engine lists this many active, labelled nodes as Ready. */
const waitUntilReady = async (manager: Docker, count: number): Promise<void> => {
  const deadlineMs = performance.now() + timeoutMs;
  for (;;) {
    const ready = ((await manager.listNodes()) as EngineNode[]).filter(
      ({ Spec, Status }) =>
        Status.State === 'ready' && Spec.Availability === 'active' && Spec.Labels[label.key] === label.value,
    );
    if (ready.length === count) return;
    if (performance.now() > deadlineMs) throw new Error(`only ${ready.length} of ${count} nodes are ready`);
    await delay(pollMs);
  }
};

/** Like Skep, the loop joins a node drained, so that no task starts there before it has its label. */
const measureLoop = async (context: MeasureContext, count: number): Promise<number> => {
  const machines = await context.manage(
    () => startMachines({ engines, count: count + 1, prefix: 'loop' }),
    (started) => started.down(),
  );
  const { hosts } = machines;
  const { address } = at(hosts, 0);
  const manager = connect(at(hosts, 0));
  const ListenAddr = '0.0.0.0:2377';
  await manager.swarmInit({ ListenAddr, AdvertiseAddr: address });
  const JoinToken = (await manager.swarmInspect()).JoinTokens.Worker;
  const startedAtMs = performance.now();
  for (const host of hosts.slice(1)) {
    const worker = connect(host);
    await worker.swarmJoin({
      ListenAddr,
      RemoteAddrs: [`${address}:2377`],
      JoinToken,
      Availability: 'drain',
    });
    const node = manager.getNode((await worker.info()).Swarm.NodeID);
    for (let isUpdated = false; !isUpdated;) {
      const { Version, Spec } = (await node.inspect()) as EngineNode;
      const spec = { ...Spec, Availability: 'active', Labels: { [label.key]: label.value } };
      try {
        await node.update({ version: Version.Index, ...spec });
        isUpdated = true;
      } catch (error) {
        if (!String(error).includes('out of sequence')) throw error;
      }
    }
  }
  await waitUntilReady(manager, count);
  const readyMs = performance.now() - startedAtMs;
  // These machines must not take time from the other side.
  await machines.down();
  return readyMs;
};

const measureLine = async (
  context: MeasureContext,
  count: number,
): Promise<{ readyMs: number; wait: Sample }> => {
  const system = await context.manage(
    () => startSystem({ engines, hosts: 1, processes: 'all' }),
    (started) => started.stop(),
  );
  const { server, dir } = system;
  const input = { hosts: count, join: { cluster: await system.formSwarm(), labels: [label] } };
  const { createEnrolment } = await system.graphql(
    'mutation($input: CreateEnrolmentInput!) { createEnrolment(input: $input) { secret } }',
    { input },
  );
  const hosts: LabHost[] = [];
  while (hosts.length < count) hosts.push(await system.machines.addHost());
  const measureWait = await startOtherCaller(context, { ...server, pid: server.pid() });
  const agents = await startPeer(context, 'booting-agents', {
    dir,
    server: server.agentUrl,
    enrolment: createEnrolment.secret,
    hosts: hosts.map(({ hostname, address, socketPath }) => ({ hostname, address, socketPath })),
  });
  let readyMs = 0;
  const wait = await measureWait(async () => {
    const startedAtMs = performance.now();
    await fetch(`http://127.0.0.1:${agents.port}/`);
    await waitUntilReady(connect(at(system.members, 0).host), count);
    readyMs = performance.now() - startedAtMs;
  });
  return { readyMs, wait };
};

export const bootStorm: Measure = {
  rows: [
    {
      id: 'join200',
      what: '200 simulated machines boot with one line and are Ready, against a loop of joins and label updates by dockerode',
      unit: 'ms',
      compare: 'ratio',
      goal: 2,
    },
    {
      id: 'joinWait200',
      what: 'Longest wait of another caller while 200 machines join; reference: CPU of the main thread in one wait',
      unit: 'ms',
      compare: 'ours',
      goal: 200,
    },
  ],
  // The agents of a round run until the measure ends, and would slow down another.
  maxRounds: 1,
  run: async (context) => {
    const count = context.short ? 5 : 200;
    await buildInProcessBundles();
    const reference = await measureLoop(context, count);
    const { readyMs, wait } = await measureLine(context, count);
    return { join200: [{ ours: readyMs, reference }], joinWait200: [wait] };
  },
};
