// Measures how soon the pin of a Down node is held, and how much later than a control its service runs after a reboot.
import { setTimeout as delay } from 'node:timers/promises';
import { callEngine } from '../../lab/engines/engine-http.ts';
import type { LabHost } from '../../lab/host.ts';
import { findRealEngineBlocker } from '../../lab/machines.ts';
import { disposableLabel } from '../../server/swarm/nodes/impact/local-data.ts';
import { hasPin, isPinHeld } from '../../shared/service-pins.ts';
import { at } from '../../test/support/at.ts';
import { createEngineApi } from '../../test/support/engine-api.ts';
import { waitUntilIdle } from '../../test/support/operations.ts';
import { createService, writingCommand } from '../../test/support/services.ts';
import { until } from '../../test/support/until.ts';
import type { Measure, Sample } from '../measure.ts';
import { protectCluster } from '../server.ts';
import { startThreeEngines } from '../three-engines.ts';

/** Docker's default. A shorter outage would hide the delay of the hold behind it. */
const restartDelayMs = 5_000;
const timeoutMs = 120_000;

const readDownEventMs = async ({ socketPath }: LabHost, nodeId: string, sinceMs: number): Promise<number> => {
  const filters = encodeURIComponent(JSON.stringify({ type: ['node'], node: [nodeId] }));
  const path = `/events?since=${(sinceMs / 1000).toFixed(3)}&until=${(Date.now() / 1000).toFixed(3)}&filters=${filters}`;
  const lines = (await callEngine(socketPath, { path })).text.split('\n').filter(Boolean);
  const event = lines
    .map((line) => JSON.parse(line))
    .find(({ Actor }) => Actor.Attributes['state.new'] === 'down');
  if (!event) throw new Error('the engine has no event of the Down node');
  return event.timeNano / 1e6;
};

export const pinHold: Measure = {
  maxRounds: 5,
  rows: [
    {
      id: 'pinHoldWrite',
      what: 'From Docker’s event of a Down node until its pin is held; 3 real engines',
      unit: 'ms',
      compare: 'ours',
      goal: 250,
    },
    {
      id: 'pinHoldRebootDelay',
      what: 'From the power-on of a Down node until its held service runs, against a service there without a pin',
      unit: 's',
      compare: 'difference',
      goal: 3,
    },
  ],
  run: async (context) => {
    const unavailableReason = findRealEngineBlocker();
    if (unavailableReason !== null) throw new Error(`needs real engines: ${unavailableReason}`);
    const { system } = await startThreeEngines(context);
    const manager = at(system.members, 0).host;
    const { host, agent } = at(system.members, 1);
    const engine = createEngineApi(manager);
    const readNode = async () => (await engine.nodes())[host.hostname];

    const waitForStartMs = (service: string, sinceMs: number): Promise<number> =>
      until(
        async () => {
          const tasks: any[] = await engine.get(`/tasks?filters={"service":["${service}"]}`);
          return tasks
            .filter(({ DesiredState, Status }) => DesiredState === 'running' && Status.State === 'running')
            .map(({ Status }) => Date.parse(Status.Timestamp))
            .find((startMs) => startMs > sinceMs);
        },
        `${service} runs`,
        timeoutMs,
      );

    await host.importImage?.();
    for (const name of ['db', 'control']) {
      await createService(manager, {
        name,
        command: writingCommand,
        labels: name === 'control' ? { [disposableLabel]: 'true' } : {},
        container: { Mounts: [{ Type: 'volume', Source: name, Target: '/data' }] },
        template: {
          RestartPolicy: { Condition: 'any', Delay: restartDelayMs * 1e6 },
          Placement: { Constraints: [`node.hostname==${host.hostname}`] },
        },
      });
      await waitForStartMs(name, 0);
    }
    const { clusters } = await system.graphql('{ clusters { id } }');
    await protectCluster(system, clusters[0].id);
    await until(async () => hasPin((await engine.get('/services/db')).Spec), 'db is pinned', timeoutMs);
    await waitUntilIdle(system);

    const samples = { pinHoldWrite: [] as Sample[], pinHoldRebootDelay: [] as Sample[] };
    for (let round = 0; round < context.rounds; round += 1) {
      const powerOffMs = Date.now();
      await host.powerOff();
      await agent.end();
      const { ID, UpdatedAt } = await until(
        async () => {
          const node = await readNode();
          return isPinHeld(node.Spec.Labels, 'db') ? node : null;
        },
        'the pin is held',
        timeoutMs,
      );
      const writeMs = Date.parse(UpdatedAt) - (await readDownEventMs(manager, ID, powerOffMs));
      samples.pinHoldWrite.push({ ours: writeMs, reference: 0 });
      await delay(restartDelayMs);
      const powerOnMs = Date.now();
      await host.start();
      await agent.start();
      const measureStart = async (service: string): Promise<number> =>
        ((await waitForStartMs(service, powerOnMs)) - powerOnMs) / 1000;
      samples.pinHoldRebootDelay.push({
        ours: await measureStart('db'),
        reference: await measureStart('control'),
      });
    }
    return samples;
  },
};
