// Parses a service as the managers return it from GET /services of the Docker API.

import * as z from 'zod';
import { serviceAnnotations } from '../../../protocol/results/services.ts';
import type { Json } from '../../../shared/json.ts';
import { findSensitiveValues } from '../../../shared/redact.ts';
import type { ServiceSpec } from '../../../shared/service-spec.ts';
import {
  classifyService,
  hostNetworkDescription,
  listSpecNetworks,
} from '../../../shared/spec-policy/classify.ts';
import { optional } from '../../operations/input.ts';
import { type HealthCheck, parseHealthCheck } from './kinds/health-check.ts';
import { readServiceOptions, type ServiceOptionValues } from './options.ts';

const nullableTextSchema = z
  .string()
  .nullish()
  .transform((value) => value || null);
const optionalNumberSchema = optional(z.number());
const stringListSchema = optional(z.array(z.string()), []);
const nullableDateSchema = z
  .string()
  .nullish()
  .transform((at) => (at ? new Date(at) : null));

const updateStatusSchema = z
  .object({
    State: nullableTextSchema,
    StartedAt: nullableDateSchema,
    CompletedAt: nullableDateSchema,
    Message: nullableTextSchema,
  })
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

const serviceSpecSchema = z.looseObject({
  Name: z.string(),
  Mode: z.record(z.string(), z.unknown()),
  TaskTemplate: z.looseObject({ ContainerSpec: z.looseObject({ Env: stringListSchema }).nullish() }),
});

/** The fields that users set. `env` and `driverOptions` hold NAME=value pairs, which are secret. */
export type SettableFields = ServiceOptionValues & {
  name: string;
  mode: Mode;
  env: readonly string[];
  driverOptions: readonly string[];
  healthCheck: HealthCheck | null;
};

const getDriverOptions = ({
  LogDriver,
  Networks,
  ContainerSpec,
}: z.infer<typeof serviceSpecSchema>['TaskTemplate']): string[] =>
  findSensitiveValues({ LogDriver, Networks, Mounts: ContainerSpec?.Mounts }).map((option) =>
    option.join('='),
  );

const toSettableFields = (found: z.infer<typeof serviceSpecSchema>): SettableFields => {
  const [mode] = Object.entries(modes).flatMap(([key, name]) => (found.Mode[key] != null ? [name] : []));
  return {
    name: found.Name,
    mode: mode ?? 'REPLICATED',
    env: found.TaskTemplate.ContainerSpec?.Env ?? [],
    driverOptions: getDriverOptions(found.TaskTemplate),
    healthCheck: parseHealthCheck(found.TaskTemplate.ContainerSpec?.Healthcheck),
    ...readServiceOptions(found as Json),
  };
};

type Port = ServiceOptionValues['ports'][number];

/** Returns the ports with the published numbers that Docker assigned, or null if the user set them all. */
const resolveOpenPorts = (ports: readonly Port[], endpoint: Json): Port[] | null => {
  if (ports.every(({ published }) => published !== null)) return null;
  const chosen = readServiceOptions({ EndpointSpec: endpoint }, 'ports').ports.filter(
    (candidate) =>
      !ports.some((port) => port.published === candidate.published && port.protocol === candidate.protocol),
  );
  return ports.map((port) => {
    const at = chosen.findIndex(
      (candidate) =>
        candidate.target === port.target &&
        candidate.protocol === port.protocol &&
        candidate.mode === port.mode,
    );
    return port.published === null && at !== -1 ? (chosen.splice(at, 1)[0] ?? port) : port;
  });
};

/**
 * Docker never lowers the desired task count of a replicated job, even when fewer completions or none remain.
 */
const getDesiredTasks = (
  desired: number | null,
  completed: number | null,
  total: number | null,
): number | null =>
  desired === null || completed === null || total === null
    ? desired
    : Math.min(desired, Math.max(0, total - completed));

export const listNetworkAliases = (spec: ServiceSpec): { network: string; name: string }[] =>
  [...(spec.TaskTemplate?.Networks ?? []), ...(spec.Networks ?? [])].flatMap(({ Target, Aliases }) =>
    (Aliases ?? []).map((name) => ({ network: String(Target), name })),
  );

/** A service from GET /services, with the agent's annotations. */
export const engineServiceSchema = z
  .object({
    ID: z.string(),
    Version: z.object({ Index: z.number() }),
    CreatedAt: z.string(),
    UpdatedAt: z.string(),
    Spec: serviceSpecSchema,
    PreviousSpec: serviceSpecSchema.nullish(),
    UpdateStatus: updateStatusSchema,
    Endpoint: z.record(z.string(), z.unknown()).nullish(),
    ServiceStatus: z
      .object({
        RunningTasks: optionalNumberSchema,
        DesiredTasks: optionalNumberSchema,
        CompletedTasks: optionalNumberSchema,
      })
      .nullish(),
    ...serviceAnnotations.shape,
  })
  .transform(({ Spec, PreviousSpec, ...found }) => {
    const fields = toSettableFields(Spec);
    const { RunningTasks = null, DesiredTasks = null, CompletedTasks = null } = found.ServiceStatus ?? {};
    const completedTasks = fields.mode.endsWith('_JOB') ? CompletedTasks : null;
    // Only an agent can recognize the host network by its id.
    const hostNetworks = new Set(
      found.Privileged?.includes(hostNetworkDescription) ? listSpecNetworks(Spec) : [],
    );
    return {
      id: found.ID,
      ...fields,
      openPorts: resolveOpenPorts(fields.ports, (found.Endpoint ?? {}) as Json),
      /** Descriptions of the service's access to the hosts that it runs on. */
      privileged: classifyService(Spec, { hostNetworks }).map(({ description }) => description),
      aliases: listNetworkAliases(Spec as ServiceSpec),
      runningTasks: RunningTasks,
      desiredTasks: getDesiredTasks(DesiredTasks, completedTasks, fields.replicas),
      /** Null if the service is not a job. */
      completedTasks,
      updateStatus: found.UpdateStatus,
      canRollBack: PreviousSpec != null,
      /** The spec that a rollback would restore. */
      previous: PreviousSpec ? toSettableFields(PreviousSpec) : null,
      /**
       * Descriptions of what the previous spec needs and the swarm no longer has. Only set when a single
       * service is read.
       */
      missingToRollBack: found.MissingToRollBack ?? [],
      version: found.Version.Index,
      createdAt: new Date(found.CreatedAt),
      updatedAt: new Date(found.UpdatedAt),
    };
  });

/** @param spec Docker's ServiceSpec */
export const parseSettableFields = (spec: Json): SettableFields =>
  toSettableFields(serviceSpecSchema.parse(spec));

export type Service = z.infer<typeof engineServiceSchema>;

/** Returns the name of `NAME=value`. */
export const getEnvName = (variable: string): string => variable.split('=')[0] ?? variable;

/** Fields that users do not set, or that are handled separately. */
const nonSettableFields: ReadonlySet<string> = new Set([
  'id',
  'env',
  'driverOptions',
  'healthCheck',
  'privileged',
  'aliases',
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

/** Whether users set this field of a service. For the environment, only the names count. */
export const isUserSettableField = (field: string): boolean =>
  field === 'env' || field === 'driverOptions' || !nonSettableFields.has(field);

/** Returns the fields that users set, for audit records. The environment has only its names. */
export const getUserSetFields = (service: SettableFields): Record<string, unknown> => ({
  ...Object.fromEntries(Object.entries(service).filter(([key]) => !nonSettableFields.has(key))),
  env: service.env.map(getEnvName),
});
