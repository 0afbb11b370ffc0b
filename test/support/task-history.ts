// Builds services and task histories as real engines report them, for tests that need no engine.

import type { Hosts } from '../../server/hosts/registry.ts';
import type { Clusters } from '../../server/swarm/clusters/registry.ts';
import { createSwarmState } from '../../server/swarm/services/state.ts';
import { engineServiceSchema, type Service } from '../../server/swarm/services/swarm-service.ts';
import { createTaskExplainer } from '../../server/swarm/services/task-explainer.ts';
import { engineTaskSchema, type Task } from '../../server/swarm/tasks/tasks.ts';
import { createClock } from '../../shared/clock.ts';

/** All times are seconds since this moment. */
export const toDate = (seconds: number): Date => new Date(Date.UTC(2026, 0, 1) + seconds * 1_000);
const toTimestamp = (seconds: number): string => toDate(seconds).toISOString();

export type ServiceOptions = {
  condition?: string;
  delaySeconds?: number;
  replicas?: number;
  mode?: string;
  labels?: Record<string, string>;
  hasPort?: boolean;
  container?: object;
  update?: [state: string, startedAt: number];
};

export const buildService = (options: ServiceOptions): Service => {
  const {
    condition = 'any',
    delaySeconds = 5,
    replicas = 1,
    mode,
    labels,
    hasPort,
    container,
    update,
  } = options;
  return engineServiceSchema.parse({
    ID: 's',
    Version: { Index: 1 },
    CreatedAt: toTimestamp(0),
    UpdatedAt: toTimestamp(0),
    Spec: {
      Name: 'app',
      Labels: labels,
      Mode: mode ? { [mode]: {} } : { Replicated: { Replicas: replicas } },
      TaskTemplate: {
        ContainerSpec: { Image: 'app:1', ...container },
        RestartPolicy: { Condition: condition, Delay: delaySeconds * 1e9 },
      },
      EndpointSpec: { Ports: hasPort ? [{ TargetPort: 80, PublishedPort: 80 }] : [] },
    },
    UpdateStatus: update && { State: update[0], StartedAt: toTimestamp(update[1]) },
  });
};

const desiredStates: Record<string, string> = {
  complete: 'shutdown',
  failed: 'shutdown',
  rejected: 'shutdown',
  unattached: 'shutdown',
  pruned: 'shutdown',
  killed: 'shutdown',
  shutdown: 'shutdown',
  ready: 'ready',
};

const errors: Record<string, string> = {
  failed: 'task: non-zero exit (1)',
  rejected: 'error while removing network: unknown network app_default id n1',
  unattached: 'node is missing network attachments, ip addresses may be exhausted',
  pruned: 'No such container: app.1.x',
  killed: 'task: non-zero exit (255)',
};

const engineStates: Record<string, string> = { unattached: 'rejected', pruned: 'failed', killed: 'failed' };

/**
 * Parses `ready 4 5, complete 0 4 | running 0 2`: slots are separated by `|`, and a task has its state, the time
 * of its creation, that of its state, and optionally a desired state. `unattached` means rejected because
 * its node had no address in a network, `pruned` failed without its container, and `killed` failed with its node.
 */
export const parseHistory = (history: string): Task[] =>
  history
    .split(' | ')
    .filter(Boolean)
    .flatMap((slot, index) =>
      slot.split(', ').map((task) => {
        const [State = '', createdAt, stateAt, desiredState] = task.split(' ');
        const Timestamp = toTimestamp(Number(stateAt));
        return engineTaskSchema.parse({
          ID: `${index}-${createdAt}`,
          Version: { Index: 1 },
          ServiceID: 's',
          NodeID: `n${index}`,
          Slot: index + 1,
          DesiredState: desiredState ?? desiredStates[State] ?? 'running',
          CreatedAt: toTimestamp(Number(createdAt)),
          UpdatedAt: Timestamp,
          Status: {
            State: engineStates[State] ?? State,
            Timestamp,
            Err: errors[State] ?? null,
          },
        });
      }),
    );

/** Passes successive reads of a service's tasks, separated by ` > `, through the server's state. */
export const observeService = (options: ServiceOptions, reads: string) => {
  const [service, state, at] = [buildService(options), createSwarmState(), toDate(0)];
  state.keepServices('c', { found: [service], gone: [], at, isWhole: true });
  for (const found of reads.split(' > ').map(parseHistory))
    state.keepTasks('c', { found, of: new Map([['s', found.map(({ id }) => id)]]), at });
  const clusters = { find: () => null, onForgotten: () => undefined } as unknown as Clusters;
  const explainTask = createTaskExplainer({
    clusters,
    hosts: { onChange: () => undefined } as unknown as Hosts,
    state,
    clock: createClock(),
    findLabelLoss: async () => null,
  });
  return { service, tasks: state.tasks('c', 's'), explainTask };
};
