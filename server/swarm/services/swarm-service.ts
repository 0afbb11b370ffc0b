// A service as the managers have it: GET /services of the Docker API.

import * as z from 'zod';
import { serviceAnnotations } from '../../../protocol/results/services.ts';
import type { Json } from '../../../shared/json.ts';
import { findSensitiveValues } from '../../../shared/redact.ts';
import {
  classifyService,
  hostNetworkDescription,
  listSpecNetworks,
} from '../../../shared/spec-policy/classify.ts';
import { optional } from '../../operations/input.ts';
import { type Seen, seenOf } from './options.ts';

const text = z
  .string()
  .nullish()
  .transform((value) => value || null);
const number = optional(z.number());
const texts = optional(z.array(z.string()), []);
const date = z
  .string()
  .nullish()
  .transform((at) => (at ? new Date(at) : null));

const updateStatus = z
  .object({ State: text, StartedAt: date, CompletedAt: date, Message: text })
  .nullish()
  .transform((found) =>
    found?.State
      ? {
          state: found.State,
          startedAt: found.StartedAt,
          completedAt: found.CompletedAt,
          message: found.Message,
        }
      : null,
  );

const modes = {
  Replicated: 'REPLICATED',
  Global: 'GLOBAL',
  ReplicatedJob: 'REPLICATED_JOB',
  GlobalJob: 'GLOBAL_JOB',
} as const;
type Mode = (typeof modes)[keyof typeof modes];

const spec = z.looseObject({
  Name: z.string(),
  Mode: z.record(z.string(), z.unknown()),
  TaskTemplate: z.looseObject({ ContainerSpec: z.looseObject({ Env: texts }).nullish() }),
});

/** What people set of it. `env` and `driverOptions`: NAME=value, which are secrets. */
export type SettableParts = Seen & {
  name: string;
  mode: Mode;
  env: readonly string[];
  driverOptions: readonly string[];
};

const driverOptionsOf = ({
  LogDriver,
  Networks,
  ContainerSpec,
}: z.infer<typeof spec>['TaskTemplate']): string[] =>
  findSensitiveValues({ LogDriver, Networks, Mounts: ContainerSpec?.Mounts }).map((option) =>
    option.join('='),
  );

const partsOf = (found: z.infer<typeof spec>): SettableParts => {
  const [mode] = Object.entries(modes).flatMap(([key, name]) => (found.Mode[key] != null ? [name] : []));
  return {
    name: found.Name,
    mode: mode ?? 'REPLICATED',
    env: found.TaskTemplate.ContainerSpec?.Env ?? [],
    driverOptions: driverOptionsOf(found.TaskTemplate),
    ...seenOf(found as Json),
  };
};

type Port = Seen['ports'][number];

/** The ports with those that Docker chose, where people left that to it. Null: they left none to it. */
const openPorts = (ports: readonly Port[], endpoint: Json): Port[] | null => {
  if (ports.every(({ published }) => published !== null)) return null;
  const chosen = seenOf({ EndpointSpec: endpoint }, 'ports').ports.filter(
    (one) => !ports.some((port) => port.published === one.published && port.protocol === one.protocol),
  );
  return ports.map((port) => {
    const at = chosen.findIndex(
      (one) => one.target === port.target && one.protocol === port.protocol && one.mode === port.mode,
    );
    return port.published === null && at !== -1 ? (chosen.splice(at, 1)[0] ?? port) : port;
  });
};

/** Docker never lowers what it wants of a replicated job, though less of it is left, or nothing. */
const desiredOf = (desired: number | null, completed: number | null, total: number | null): number | null =>
  desired === null || completed === null || total === null
    ? desired
    : Math.min(desired, Math.max(0, total - completed));

/** GET /services, and what the agent says of it beside. */
export const engineService = z
  .object({
    ID: z.string(),
    Version: z.object({ Index: z.number() }),
    CreatedAt: z.string(),
    UpdatedAt: z.string(),
    Spec: spec,
    PreviousSpec: spec.nullish(),
    UpdateStatus: updateStatus,
    Endpoint: z.record(z.string(), z.unknown()).nullish(),
    ServiceStatus: z.object({ RunningTasks: number, DesiredTasks: number, CompletedTasks: number }).nullish(),
    ...serviceAnnotations.shape,
  })
  .transform(({ Spec, PreviousSpec, ...found }) => {
    const parts = partsOf(Spec);
    const { RunningTasks = null, DesiredTasks = null, CompletedTasks = null } = found.ServiceStatus ?? {};
    const completedTasks = parts.mode.endsWith('_JOB') ? CompletedTasks : null;
    // Only an agent can tell the host network by its id.
    const hostNetworks = new Set(
      found.Privileged?.includes(hostNetworkDescription) ? listSpecNetworks(Spec) : [],
    );
    return {
      id: found.ID,
      ...parts,
      openPorts: openPorts(parts.ports, (found.Endpoint ?? {}) as Json),
      /** In words, what of it reaches into the hosts that it runs on. */
      privileged: classifyService(Spec, { hostNetworks }).map(({ description }) => description),
      runningTasks: RunningTasks,
      desiredTasks: desiredOf(DesiredTasks, completedTasks, parts.replicas),
      /** Null: it is no job. */
      completedTasks,
      updateStatus: found.UpdateStatus,
      canRollBack: PreviousSpec != null,
      /** As a rollback would make it. */
      previous: PreviousSpec ? partsOf(PreviousSpec) : null,
      /** In words, what that needs and the swarm no longer has; known of a service that was read alone. */
      missingToRollBack: found.MissingToRollBack ?? [],
      version: found.Version.Index,
      createdAt: new Date(found.CreatedAt),
      updatedAt: new Date(found.UpdatedAt),
    };
  });

export type Service = z.infer<typeof engineService>;

/** Name of `NAME=value`. */
export const envName = (variable: string): string => variable.split('=')[0] ?? variable;

/** Not set by people, or told apart. */
const observed: ReadonlySet<string> = new Set([
  'id',
  'env',
  'driverOptions',
  'privileged',
  'runningTasks',
  'desiredTasks',
  'completedTasks',
  'openPorts',
  'updateStatus',
  'canRollBack',
  'previous',
  'missingToRollBack',
  'version',
  'createdAt',
  'updatedAt',
] satisfies (keyof Service)[]);

/** Whether people set this part of a service. Of an environment: its names. */
export const isSetPart = (part: string): boolean =>
  part === 'env' || part === 'driverOptions' || !observed.has(part);

/** What people set of it, for the record: of the environment the names alone. */
export const setByPeople = (service: SettableParts): Record<string, unknown> => ({
  ...Object.fromEntries(Object.entries(service).filter(([key]) => !observed.has(key))),
  env: service.env.map(envName),
});
