// Plays faults on a lab without following any advice, and checks its databases.
import { readLog } from '../../../lab/processes.ts';
import { waitUntilIdle } from '../../support/operations.ts';
import { until } from '../../support/until.ts';
import type { Overlap } from './container-history.ts';
import { faults } from './faults.ts';
import { type DatabaseLab, pollIntervalMs, waitTimeoutMs } from './lab.ts';
import type { PlannedFault } from './plan.ts';
import { describeTasks, waitForRecovery } from './recovery.ts';
import { controlName } from './services.ts';

export type FaultResult = PlannedFault & { durationMs: number; overlaps: Overlap[] };

export const formatOverlap = ({ service, durationMs }: Overlap): string =>
  `${service} ${(durationMs / 1000).toFixed(1)} s`;

export const isOfDatabase = ({ service }: Overlap): boolean => service !== controlName;

/** Returns the tasks and the agents' lines about pins, for the message of a failure. */
export const describeLab = async (lab: DatabaseLab): Promise<string> => {
  const logLines = lab.system.members.flatMap(({ host, agent }) =>
    readLog(agent.logPath)
      .split('\n')
      .filter((line) => /\bpins?\b/i.test(line))
      .map((line) => `${host.hostname}: ${line}`),
  );
  return [await describeTasks(lab).catch(String), ...logLines].join('\n');
};

/** A database that gets no pin is left to the caller's check, so that the faults show what follows from that. */
export const waitForPins = async (lab: DatabaseLab): Promise<string[]> => {
  const hasAllPins = async (): Promise<boolean> =>
    (await lab.listPinnedServices()).length >= lab.writers.size;
  await until(hasAllPins, 'each database is pinned', 60_000, pollIntervalMs).catch(() => undefined);
  await waitUntilIdle(lab.system);
  await waitForRecovery(lab);
  return lab.listPinnedServices();
};

const waitForAgents = ({ system }: DatabaseLab): Promise<unknown> =>
  until(
    async () =>
      (await system.graphql('{ hosts(filter: { status: [DISCONNECTED] }) { totalCount } }')).hosts
        .totalCount === 0,
    'every agent is connected',
    waitTimeoutMs,
    pollIntervalMs,
  );

/** A server that is down stays down until the services have recovered. */
export const playFault = async (lab: DatabaseLab, fault: PlannedFault): Promise<FaultResult> => {
  const { server } = lab.system;
  await (fault.isServerDown ? server.kill9() : waitForAgents(lab));
  const startMs = Date.now();
  await faults[fault.kind].inject(lab, fault.extraMs);
  await waitForRecovery(lab);
  const durationMs = Date.now() - startMs;
  if (fault.isServerDown) await server.start();
  const overlaps = (await lab.containers.listOverlaps()).filter((overlap) => overlap.startMs >= startMs);
  return { ...fault, durationMs, overlaps };
};

/** Returns a line for each database that has lost rows, does not answer, or had two containers at once. */
export const listDamage = async (lab: DatabaseLab): Promise<string[]> => {
  const losses = await Promise.all(
    [...lab.writers].map(([name, writer]) =>
      writer.countLost().then(
        (lost) => (lost === 0 ? [] : `${name} lost ${lost} of ${writer.countAcknowledged()} rows`),
        (error: Error) => `${name} does not answer: ${error.message}`,
      ),
    ),
  );
  const overlaps = (await lab.containers.listOverlaps())
    .filter(isOfDatabase)
    .map(
      (overlap) =>
        `overlap of ${formatOverlap(overlap)} at ${new Date(overlap.startMs).toISOString()}: ${overlap.containerIds.map((id) => id.slice(0, 12)).join(', ')}`,
    );
  return [...losses.flat(), ...overlaps];
};
