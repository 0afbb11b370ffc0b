// Measures one mutation that labels 500 simulated nodes, compared with a loop of inspect and update by dockerode. The
// loop has a swarm of its own, or the server would slow it down by recording its changes as external.
import { callEngine } from '../../lab/engines/engine-http.ts';
import { joinWithoutAgents } from '../../test/support/join-without-agents.ts';
import type { System } from '../../test/support/system.ts';
import { measureCpuMs } from '../cpu.ts';
import type { Measure } from '../measure.ts';
import { startPeer } from '../peer.ts';
import { runAlternating } from '../rounds.ts';
import { startBenchServer } from '../server.ts';

type EngineNode = { ID: string; Spec: { Labels: Record<string, string> } };

const mutation =
  'mutation($input: UpdateNodeLabelsInput!) { updateNodeLabels(input: $input) { state failure { code message } } }';

const listNodes = async (socketPath: string): Promise<EngineNode[]> =>
  JSON.parse((await callEngine(socketPath, { path: '/nodes' })).text);

/** @returns the socket of the new swarm's manager. */
const startUnwatchedSwarm = async (system: System, count: number): Promise<string> => {
  const manager = await system.machines.addHost();
  const body = { ListenAddr: '0.0.0.0:2377', AdvertiseAddr: manager.address };
  const { status, text } = await callEngine(manager.socketPath, {
    method: 'POST',
    path: '/swarm/init',
    body,
  });
  if (status !== 200) throw new Error(`init: ${status} ${text}`);
  await joinWithoutAgents(system, count - 1, manager);
  return manager.socketPath;
};

export const bulkLabels: Measure = {
  rows: [
    {
      id: 'labels500',
      what: 'One mutation labels 500 simulated nodes, audited and observed, against a loop of inspect and update by dockerode',
      unit: 'ms',
      compare: 'ratio',
      goal: null,
    },
  ],
  run: async (context) => {
    const count = context.short ? 5 : 500;
    const { system, request, pid } = await startBenchServer(context, { nodes: count });
    const watchedSocket = system.machines.hosts[0]?.socketPath ?? '';
    const unwatchedSocket = await startUnwatchedSwarm(system, count);
    const listIds = async (socketPath: string) => (await listNodes(socketPath)).map(({ ID }) => ID);
    const nodes = await listIds(watchedSocket);
    const loop = await startPeer(context, 'label-loop', {
      socketPath: unwatchedSocket,
      nodeIds: await listIds(unwatchedSocket),
    });
    let runCount = 0;

    const timeLabels = async (
      socketPath: string,
      setLabels: (value: string) => Promise<unknown>,
    ): Promise<number> => {
      runCount += 1;
      const value = String(runCount);
      const startedAt = performance.now();
      await setLabels(value);
      const durationMs = performance.now() - startedAt;
      const labelled = (await listNodes(socketPath)).filter(({ Spec }) => Spec.Labels.round === value);
      if (labelled.length !== count) throw new Error(`only ${labelled.length} nodes have the label`);
      return durationMs;
    };
    const labelWithSkep = async (value: string): Promise<void> => {
      const input = { nodes, set: [{ key: 'round', value }], waitSeconds: 60 };
      const { updateNodeLabels } = await request(mutation, { input });
      if (updateNodeLabels.state !== 'SUCCEEDED') throw new Error(JSON.stringify(updateNodeLabels));
    };
    const logCpu = (name: string, processId: number, work: () => Promise<void>): Promise<void> =>
      measureCpuMs(processId, work).then((ms) => context.log(`${name}: ${Math.round(ms)} ms of CPU`));
    const labelWithDocker = async (value: string): Promise<void> =>
      void (await (await fetch(`http://127.0.0.1:${loop.port}/${value}`)).text());
    const sides = {
      ours: () => timeLabels(watchedSocket, (value) => logCpu('server', pid, () => labelWithSkep(value))),
      reference: () =>
        timeLabels(unwatchedSocket, (value) => logCpu('loop', loop.pid, () => labelWithDocker(value))),
    };
    if (!context.short) await runAlternating(2, sides);
    return { labels500: await runAlternating(context.rounds, sides) };
  },
};
