// Reads what Skep says about the reference swarm: its problems, and the health events that a subscriber receives.
import { expect } from 'vitest';
import { connectToLabServer, findFirstAdminKey } from '../../support/lab-server-client.ts';
import { subscribeSse } from '../../support/sse.ts';
import { until } from '../../support/until.ts';
import { adoptWithCli, type Installation, startInstallation } from '../reference-swarm/installation.ts';

export type Step = { text: string; command: string | null };
export type Problem = {
  kind: string;
  severity: string;
  subject: { name: string };
  what: string;
  cause: string;
  causedById: string | null;
  nextStep: Step;
  alternativeStep: Step | null;
};
type HealthEvent = { hostname: string; state: string; cause: string | null };

export type WatchedSwarm = Installation & {
  /** Lists the errors and warnings, with which `skep problems` exits with 7. */
  listProblems(): Promise<Problem[]>;
  /** Returns all events so far. It throws if the subscription has ended. */
  listHealthEvents(): HealthEvent[];
  /** Prints a line with the time, at once. */
  log(line: string): void;
  stopWatching(): Promise<void>;
};

export const networkCauses = [
  'DATA_PATH_BLOCKED',
  'GOSSIP_BROKEN',
  'PATH_MTU_LOW',
  'SOURCE_ADDRESS_MISMATCH',
];
/** The causes that impair a node which Docker lists as Ready and whose engine responds. */
export const workCauses = [
  ...networkCauses,
  'ADDRESS_CHANGED',
  'OVERLAY_NOT_STARTED',
  'TASKS_REJECTED',
  'PULL_STALLED',
  'DISK_FULL',
];

const problemsQuery = `{ problems {
  kind severity subject { name } what cause causedById nextStep { text command } alternativeStep { text command }
} }`;
const healthSubscription =
  'subscription { nodeChanged(fields: [HEALTH]) { node { hostname health { state cause } } } }';

export const formatStep = ({ text, command }: Step): string => (command ? `${text}: ${command}` : text);
export const formatProblem = ({ severity, kind, what, cause, nextStep }: Problem): string =>
  `${severity} ${kind} ${what}: ${cause}. Next: ${formatStep(nextStep)}`;

export const watchInstallation = async (installation: Installation): Promise<WatchedSwarm> => {
  const { lab } = installation.swarm;
  const key = findFirstAdminKey(installation.server.stdout);
  const client = await connectToLabServer(lab, lab, key);
  const subscriber = subscribeSse(`${client.url}graphql`, key, healthSubscription);
  await until(subscriber.isOpen, 'the subscription is open');
  return {
    ...installation,
    // All hosts share this machine's memory.
    listProblems: async () =>
      (await client.graphql(problemsQuery)).problems.filter(
        ({ severity, kind }: Problem) => severity !== 'NOTE' && kind !== 'MEMORY_FULL',
      ),
    listHealthEvents: () => {
      expect({ ended: subscriber.ended(), errors: subscriber.errors }).toEqual({ ended: false, errors: [] });
      return subscriber.received.map(({ node }) => ({ hostname: node.hostname, ...node.health }));
    },
    log: (line) => void process.stdout.write(`${new Date().toISOString().slice(11, 19)} ${line}\n`),
    stopWatching: () => {
      subscriber.stop();
      return client.close();
    },
  };
};

/** Follows the README on a reference swarm with firewalls, until no problem is left. */
export const startWatchedSwarm = async (): Promise<WatchedSwarm> => {
  const installation = await startInstallation(
    { hasFirewall: true, hasEngineDisks: true },
    { SKEP_FULL_PROBE_SECONDS: '60' },
  );
  try {
    await adoptWithCli(installation, { protection: '--protect' });
    const watched = await watchInstallation(installation);
    const step = await until(
      async () =>
        (await watched.listProblems()).find(({ kind }) => kind === 'UNPINNED_DATA')?.alternativeStep,
      'Skep asks about the data of shop_app',
      180_000,
      1_000,
    );
    await watched.run(step.command ?? expect.fail(step.text));
    await until(() => watched.run('skep problems'), 'no problem is left', 180_000, 2_000);
    return watched;
  } catch (error) {
    await installation.swarm.down();
    throw error;
  }
};
