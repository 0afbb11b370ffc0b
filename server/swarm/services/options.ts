// Defines the options of a service: the input that each accepts, and its location in Docker's ServiceSpec.
// Apart from the GraphQL fields in schema/, this is the only place that defines an option.
// https://docs.docker.com/reference/api/engine/version/v1.51/#tag/Service

import * as z from 'zod';
import { getAtPath, isObject, type Json } from '../../../shared/json.ts';
import { toLabelList, toLabelMap } from '../../../shared/labels.ts';
import type { ServiceSpec } from '../../../shared/service-spec.ts';
import { optional } from '../../operations/input.ts';
import { Failure, interrupted } from '../../platform/failure.ts';
import { referenceSchema } from '../../platform/reference-schema.ts';
import { dedupeLabels, labelInputSchema } from '../nodes/labels.ts';
import {
  defineOption,
  omitNulls,
  omitNullsOrUndefined,
  readArray,
  readFromNanos,
  readNumber,
  readString,
  readStrings,
  toNanos,
} from './define-option.ts';

const withoutControlCharacters = (schema: z.ZodString) =>
  schema.refine((text) => !/[\p{Cc}]/u.test(text), 'must have no control characters');
const singleLineSchema = (maxLength: number) =>
  withoutControlCharacters(z.string().min(1, 'must not be empty').max(maxLength));
const secondsSchema = z.number().min(0).max(31_536_000);
const countSchema = z.number().int().min(0).max(1_000_000);
const bytesSchema = z.number().int().min(0).max(Number.MAX_SAFE_INTEGER);
const cpusSchema = z.number().min(0).max(10_000);
const path = singleLineSchema(4_096).refine((text) => text.startsWith('/'), 'must be an absolute path');
const stringsSchema = z.array(z.string().max(65_536)).max(1_000);
/** Accepts a GraphQL enum value and converts it to the engine's spelling. */
const dockerEnumSchema = <const Values extends readonly [string, ...string[]]>(values: Values) =>
  z.enum(values).transform((value) => value.toLowerCase().replaceAll('_', '-'));

const containerSpecPath = 'TaskTemplate.ContainerSpec';

const defineLabelsOption = (at: 'Labels' | 'TaskTemplate.ContainerSpec.Labels') =>
  defineOption(
    z.array(labelInputSchema).max(1_000).transform(dedupeLabels),
    at,
    (found) => toLabelList(found ?? {}),
    toLabelMap,
  );

/** `ref` is an id or a name. Null in the other fields selects Docker's default. */
const fileReferenceSchema = z.object({
  ref: withoutControlCharacters(referenceSchema),
  fileName: optional(singleLineSchema(255)),
  uid: optional(singleLineSchema(20)),
  gid: optional(singleLineSchema(20)),
  mode: optional(z.number().int().min(0).max(0o7777)),
});
export type Label = z.output<typeof labelInputSchema>;
export type FileReferenceInput = z.output<typeof fileReferenceSchema>;

const defineFilesOption = (kind: 'Secret' | 'Config') =>
  defineOption(
    z.array(fileReferenceSchema).max(500),
    `${containerSpecPath}.${kind}s`,
    (found) =>
      readArray(found).map((item) => ({
        id: String(item[`${kind}ID`]),
        name: String(item[`${kind}Name`]),
        fileName: readString(item.File?.Name),
        uid: readString(item.File?.UID),
        gid: readString(item.File?.GID),
        mode: readNumber(item.File?.Mode),
      })),
    (list) =>
      list.map(({ ref, fileName, uid, gid, mode }) => ({
        [`${kind}Name`]: ref,
        File: omitNulls({ Name: fileName, UID: uid, GID: gid, Mode: mode }),
      })),
  );

const definePolicyOption = (at: 'UpdateConfig' | 'RollbackConfig') =>
  defineOption(
    z.object({
      parallelism: optional(countSchema),
      delaySeconds: optional(secondsSchema),
      failureAction: optional(dockerEnumSchema(['PAUSE', 'CONTINUE', 'ROLLBACK'])),
      monitorSeconds: optional(secondsSchema),
      maxFailureRatio: optional(z.number().min(0).max(1)),
      order: optional(dockerEnumSchema(['STOP_FIRST', 'START_FIRST'])),
    }),
    at,
    (found) =>
      found == null
        ? null
        : {
            parallelism: readNumber(found.Parallelism),
            delaySeconds: readFromNanos(found.Delay),
            failureAction: readString(found.FailureAction),
            monitorSeconds: readFromNanos(found.Monitor),
            maxFailureRatio: readNumber(found.MaxFailureRatio),
            order: readString(found.Order),
          },
    (input) =>
      omitNullsOrUndefined({
        Parallelism: input.parallelism,
        Delay: toNanos(input.delaySeconds),
        FailureAction: input.failureAction,
        Monitor: toNanos(input.monitorSeconds),
        MaxFailureRatio: input.maxFailureRatio,
        Order: input.order,
      }),
  );

const mountSchema = z
  .object({
    type: dockerEnumSchema(['BIND', 'VOLUME', 'TMPFS']),
    source: optional(singleLineSchema(4_096)),
    target: path,
    readOnly: optional(z.boolean(), false),
  })
  .refine(({ type, source }) => type !== 'bind' || source?.startsWith('/'), {
    message: 'must be an absolute path for a bind mount',
    path: ['source'],
  })
  .refine(({ type, source }) => type !== 'tmpfs' || source === null, {
    message: 'does not apply to a tmpfs mount',
    path: ['source'],
  });

const portNumberSchema = z.number().int().min(1).max(65_535);
const portSchema = z.object({
  target: portNumberSchema,
  published: optional(portNumberSchema),
  protocol: optional(dockerEnumSchema(['TCP', 'UDP', 'SCTP']), 'tcp'),
  mode: optional(dockerEnumSchema(['INGRESS', 'HOST']), 'ingress'),
});

/** swarmkit manager/constraint: `key == value` or `key != value`. */
const constraintSchema = singleLineSchema(1_000).refine(
  (text) => /^\s*[a-z0-9][\w.-]*\s*(==|!=)\s*\S.*$/i.test(text),
  'is not a constraint such as node.labels.zone == a or node.role != manager',
);
/**
 * The scheduler accepts any preference but spreads only over labels. Any other preference causes a warning.
 */
const preferenceSchema = singleLineSchema(1_000).refine(
  (text) => /^(?:node|engine)\.\S+$/i.test(text),
  'must be a label such as node.labels.zone or engine.labels.zone',
);
/** An image reference: registry, path, tag and digest. Validation checks its grammar. */
export const imageSchema = z
  .string()
  .trim()
  .min(1, 'must not be empty')
  .max(1_024)
  .regex(/^[^\s\p{Cc}]+$/u, 'must have no white space');

export const serviceOptions = {
  image: defineOption(imageSchema, `${containerSpecPath}.Image`, readString),
  command: defineOption(stringsSchema, `${containerSpecPath}.Command`, readStrings),
  args: defineOption(stringsSchema, `${containerSpecPath}.Args`, readStrings),
  hostname: defineOption(singleLineSchema(255), `${containerSpecPath}.Hostname`, readString),
  user: defineOption(singleLineSchema(255), `${containerSpecPath}.User`, readString),
  workingDirectory: defineOption(path, `${containerSpecPath}.Dir`, readString),
  stopGraceSeconds: defineOption(
    secondsSchema,
    `${containerSpecPath}.StopGracePeriod`,
    readFromNanos,
    toNanos,
  ),
  labels: defineLabelsOption('Labels'),
  containerLabels: defineLabelsOption(`${containerSpecPath}.Labels`),
  mounts: defineOption(
    z.array(mountSchema).max(500),
    `${containerSpecPath}.Mounts`,
    (found) =>
      readArray(found).map(({ Type, Source, Target, ReadOnly }) => ({
        type: String(Type),
        source: readString(Source),
        target: readString(Target) ?? '',
        readOnly: ReadOnly === true,
      })),
    (list) =>
      list.map(({ type, source, target, readOnly }) => ({
        ...omitNulls({ Type: type, Source: source, Target: target }),
        ReadOnly: readOnly || null,
      })),
  ),
  secrets: defineFilesOption('Secret'),
  configs: defineFilesOption('Config'),
  capabilitiesAdd: defineOption(
    z
      .array(z.string().regex(/^(?:CAP_)?[A-Z_]+$/, 'is not a capability such as NET_ADMIN or CAP_SYS_TIME'))
      .max(100),
    `${containerSpecPath}.CapabilityAdd`,
    readStrings,
  ),
  constraints: defineOption(
    z.array(constraintSchema).max(500),
    'TaskTemplate.Placement.Constraints',
    readStrings,
  ),
  preferences: defineOption(
    z.array(preferenceSchema).max(100),
    'TaskTemplate.Placement.Preferences',
    (found) => readArray(found).flatMap((item) => readString(item.Spread?.SpreadDescriptor) ?? []),
    (list) => list.map((SpreadDescriptor) => ({ Spread: { SpreadDescriptor } })),
  ),
  /** Docker uses 0 for unlimited. */
  maxReplicasPerNode: defineOption(
    countSchema,
    'TaskTemplate.Placement.MaxReplicas',
    (found) => readNumber(found) || null,
  ),
  replicas: defineOption(
    countSchema,
    'Mode',
    (found) => readNumber(found?.Replicated?.Replicas) ?? readNumber(found?.ReplicatedJob?.TotalCompletions),
    (Replicas) => ({ Replicated: { Replicas } }),
  ),
  resources: defineOption(
    z.object({
      cpuLimit: optional(cpusSchema),
      memoryLimitBytes: optional(bytesSchema),
      cpuReservation: optional(cpusSchema),
      memoryReservationBytes: optional(bytesSchema),
    }),
    'TaskTemplate.Resources',
    (found) => ({
      cpuLimit: readFromNanos(found?.Limits?.NanoCPUs),
      memoryLimitBytes: readNumber(found?.Limits?.MemoryBytes),
      cpuReservation: readFromNanos(found?.Reservations?.NanoCPUs),
      memoryReservationBytes: readNumber(found?.Reservations?.MemoryBytes),
    }),
    (input) => {
      const toResourceAmounts = (cpuCount: number | null, memory: number | null) =>
        omitNullsOrUndefined({ NanoCPUs: toNanos(cpuCount), MemoryBytes: memory }) ?? null;
      return omitNullsOrUndefined({
        Limits: toResourceAmounts(input.cpuLimit, input.memoryLimitBytes),
        Reservations: toResourceAmounts(input.cpuReservation, input.memoryReservationBytes),
      });
    },
  ),
  restartPolicy: defineOption(
    z.object({
      condition: optional(dockerEnumSchema(['NONE', 'ON_FAILURE', 'ANY'])),
      delaySeconds: optional(secondsSchema),
      maxAttempts: optional(countSchema),
      windowSeconds: optional(secondsSchema),
    }),
    'TaskTemplate.RestartPolicy',
    (found) =>
      found == null
        ? null
        : {
            condition: readString(found.Condition),
            delaySeconds: readFromNanos(found.Delay),
            maxAttempts: readNumber(found.MaxAttempts),
            windowSeconds: readFromNanos(found.Window),
          },
    (input) =>
      omitNullsOrUndefined({
        Condition: input.condition,
        Delay: toNanos(input.delaySeconds),
        MaxAttempts: input.maxAttempts,
        Window: toNanos(input.windowSeconds),
      }),
  ),
  updateConfig: definePolicyOption('UpdateConfig'),
  rollbackConfig: definePolicyOption('RollbackConfig'),
  networks: {
    ...defineOption(
      z.array(withoutControlCharacters(referenceSchema)).max(100),
      'TaskTemplate.Networks',
      readStrings,
      (refs) => refs.map((Target) => ({ Target })),
    ),
    // Services from before API 1.25 have their networks outside the task template.
    read: (spec: ServiceSpec): string[] =>
      [readArray(spec.TaskTemplate?.Networks), readArray(spec.Networks)]
        .find((list) => list.length > 0)
        ?.map(({ Target }) => String(Target)) ?? [],
  },
  endpointMode: defineOption(
    dockerEnumSchema(['VIP', 'DNSRR']),
    'EndpointSpec.Mode',
    (found) => readString(found) ?? 'vip',
  ),
  ports: defineOption(
    z.array(portSchema).max(500),
    'EndpointSpec.Ports',
    (found) =>
      readArray(found).map(({ Protocol, TargetPort, PublishedPort, PublishMode }) => ({
        target: readNumber(TargetPort) ?? 0,
        published: readNumber(PublishedPort),
        protocol: readString(Protocol) ?? 'tcp',
        mode: readString(PublishMode) ?? 'ingress',
      })),
    (list) =>
      list.map(({ target, published, protocol, mode }) =>
        omitNulls({ Protocol: protocol, TargetPort: target, PublishedPort: published, PublishMode: mode }),
      ),
  ),
};

type Options = typeof serviceOptions;
export type OptionName = keyof Options;
/**
 * The options as a caller specifies them. Null, also for a list or for one field of an object, keeps the
 * current value or selects Docker's default.
 */
export type ServiceOptionsInput = { [Name in OptionName]: z.output<Options[Name]['input']> };
/** The options as read from a service. */
export type ServiceOptionValues = { [Name in OptionName]: ReturnType<Options[Name]['read']> };

const optionNames = Object.keys(serviceOptions) as readonly OptionName[];
const mapOptions = (getValue: (name: OptionName) => unknown): Record<string, unknown> =>
  Object.fromEntries(optionNames.map((name) => [name, getValue(name)]));

/** The schema of each option, for use in an input schema. */
export const optionInputs = mapOptions((name) => serviceOptions[name].input) as {
  [Name in OptionName]: Options[Name]['input'];
};
/** An input that changes no option. */
export const emptyOptionsInput = mapOptions(() => null) as ServiceOptionsInput;

/**
 * Reads option values from a ServiceSpec.
 * @param only the options to read. Default: all.
 */
export const readServiceOptions = <Name extends OptionName = OptionName>(
  spec: ServiceSpec,
  ...only: readonly Name[]
): Pick<ServiceOptionValues, Name> =>
  Object.fromEntries(
    (only.length > 0 ? only : optionNames).map((name) => [name, serviceOptions[name].read(spec)]),
  ) as Pick<ServiceOptionValues, Name>;

/** Deep-merges `change` into `target`, which is modified. */
const mergeInto = (target: Record<string, unknown>, change: Json): void => {
  for (const [key, value] of Object.entries(change)) {
    const before = target[key];
    if (isObject(before) && isObject(value)) mergeInto(before as Record<string, unknown>, value);
    else target[key] = value;
  }
};

/** Converts an input to a ServiceSpec that contains only the specified options. */
export const toSpecChange = (input: Partial<ServiceOptionsInput>): Json => {
  const change = {};
  for (const name of optionNames) {
    const value = input[name];
    if (value != null) mergeInto(change, (serviceOptions[name].write as (value: unknown) => Json)(value));
  }
  return change;
};

/** Returns a copy of a full or partial ServiceSpec with the change applied. */
export const mergeSpecChange = (before: Json, change: Json): Json => {
  const after = structuredClone(before);
  mergeInto(after, change);
  return after;
};

/** Lists the options that a partial ServiceSpec contains. */
export const listChangedOptions = (change: Json): OptionName[] =>
  optionNames.filter((name) => getAtPath(change, serviceOptions[name].specPath) !== undefined);

/**
 * Returns the options in an operation's plan, where they are stored under the key `given`.
 * @throws Failure if an earlier server version wrote the plan in another format and was updated before the
 * operation ended.
 */
export const getPlannedOptions = (
  { given: plannedOptions }: { given?: ServiceOptionsInput },
  hasStarted: boolean,
): ServiceOptionsInput => {
  if (plannedOptions) return plannedOptions;
  throw hasStarted
    ? new Failure(
        'OUTCOME_UNKNOWN',
        'the server was updated meanwhile, so it is unknown whether the change was made',
        'check the service, then decide',
      )
    : interrupted('the server was updated before this began');
};
