// What people set of a service: for each option what a caller may give, and where Docker's ServiceSpec has it. The only place
// that knows an option, beside its fields in schema/. https://docs.docker.com/reference/api/engine/version/v1.51/#tag/Service

import * as z from 'zod';
import { getAtPath, isObject, type Json } from '../../../shared/json.ts';
import { optional } from '../../operations/input.ts';
import { Failure, interrupted } from '../../platform/failure.ts';
import { dedupeLabels, labelInputSchema } from '../nodes/labels.ts';

/** A ServiceSpec with nothing but a value at a path. */
const specWith = (path: string, value: unknown): Json =>
  path.split('.').reduceRight<unknown>((inner, key) => ({ [key]: inner }), value) as Json;

const textIn = (value: unknown): string | null => (typeof value === 'string' && value !== '' ? value : null);
const numberIn = (value: unknown): number | null => (typeof value === 'number' ? value : null);
const nanoIn = (value: unknown): number | null => (typeof value === 'number' ? value / 1e9 : null);
const listIn = (value: unknown): readonly Json[] => (Array.isArray(value) ? value : []);
const textsIn = (value: unknown): string[] => listIn(value).map(String);
const nano = (value: number | null): number | null => (value === null ? null : Math.round(value * 1e9));
/** Without what was not given: that stays as it is. */
const given = (values: Json): Json =>
  Object.fromEntries(Object.entries(values).filter(([, value]) => value !== null));

/** The same; undefined where nothing was given. */
const said = (values: Json): Json | undefined => {
  const found = given(values);
  return Object.keys(found).length > 0 ? found : undefined;
};

export const line = (most: number) =>
  z
    .string()
    .min(1, 'must not be empty')
    .max(most)
    .refine((text) => !/[\p{Cc}]/u.test(text), 'must have no control characters');
const seconds = z.number().min(0).max(31_536_000);
const count = z.number().int().min(0).max(1_000_000);
const bytes = z.number().int().min(0).max(Number.MAX_SAFE_INTEGER);
const cpus = z.number().min(0).max(10_000);
const path = line(4_096).refine((text) => text.startsWith('/'), 'must be an absolute path');
const texts = z.array(z.string().max(65_536)).max(1_000);
/** A value of an enum as the engine writes it. */
const word = <const Words extends readonly [string, ...string[]]>(words: Words) =>
  z.enum(words).transform((value) => value.toLowerCase().replaceAll('_', '-'));

type Option<Given, Seen> = {
  /** Where a ServiceSpec has it. */
  at: string;
  /** Null: not given. */
  input: z.ZodType<Given | null>;
  /** As a ServiceSpec that has nothing else. Null in it: what is there goes. */
  write(value: Given): Json;
  read(spec: Json): Seen;
};

const option = <Shape extends z.ZodType, Seen>(
  shape: Shape,
  at: string,
  read: (value: unknown) => Seen,
  write: (value: z.output<Shape>) => unknown = (value) => value,
): Option<z.output<Shape>, Seen> => ({
  at,
  input: optional(shape) as unknown as z.ZodType<z.output<Shape> | null>,
  write: (value) => {
    const written = write(value);
    return written === undefined ? {} : specWith(at, written);
  },
  read: (spec) => read(getAtPath(spec, at)),
});

const container = 'TaskTemplate.ContainerSpec';

const labels = (at: string) =>
  option(
    z.array(labelInputSchema).max(1_000).transform(dedupeLabels),
    at,
    (found) =>
      Object.entries((found ?? {}) as Record<string, string>).map(([key, value]) => ({ key, value })),
    (list) => Object.fromEntries(list.map(({ key, value }) => [key, value])),
  );

/** `ref`: its id or name. Null: Docker’s default. */
const file = z.object({
  ref: line(255),
  fileName: optional(line(255)),
  uid: optional(line(20)),
  gid: optional(line(20)),
  mode: optional(z.number().int().min(0).max(0o7777)),
});
export type Label = z.output<typeof labelInputSchema>;
export type GivenFile = z.output<typeof file>;

const files = (kind: 'Secret' | 'Config') =>
  option(
    z.array(file).max(500),
    `${container}.${kind}s`,
    (found) =>
      listIn(found).map((each) => ({
        id: String(each[`${kind}ID`]),
        name: String(each[`${kind}Name`]),
        fileName: textIn(getAtPath(each, 'File.Name')),
        uid: textIn(getAtPath(each, 'File.UID')),
        gid: textIn(getAtPath(each, 'File.GID')),
        mode: numberIn(getAtPath(each, 'File.Mode')),
      })),
    (list) =>
      list.map(({ ref, fileName, uid, gid, mode }) => ({
        [`${kind}Name`]: ref,
        File: given({ Name: fileName, UID: uid, GID: gid, Mode: mode }),
      })),
  );

const policy = (at: string) =>
  option(
    z.object({
      parallelism: optional(count),
      delaySeconds: optional(seconds),
      failureAction: optional(word(['PAUSE', 'CONTINUE', 'ROLLBACK'])),
      monitorSeconds: optional(seconds),
      maxFailureRatio: optional(z.number().min(0).max(1)),
      order: optional(word(['STOP_FIRST', 'START_FIRST'])),
    }),
    at,
    (found) =>
      found == null
        ? null
        : {
            parallelism: numberIn(getAtPath(found, 'Parallelism')),
            delaySeconds: nanoIn(getAtPath(found, 'Delay')),
            failureAction: textIn(getAtPath(found, 'FailureAction')),
            monitorSeconds: nanoIn(getAtPath(found, 'Monitor')),
            maxFailureRatio: numberIn(getAtPath(found, 'MaxFailureRatio')),
            order: textIn(getAtPath(found, 'Order')),
          },
    (wanted) =>
      said({
        Parallelism: wanted.parallelism,
        Delay: nano(wanted.delaySeconds),
        FailureAction: wanted.failureAction,
        Monitor: nano(wanted.monitorSeconds),
        MaxFailureRatio: wanted.maxFailureRatio,
        Order: wanted.order,
      }),
  );

const mount = z
  .object({
    type: word(['BIND', 'VOLUME', 'TMPFS']),
    source: optional(line(4_096)),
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

const portNumber = z.number().int().min(1).max(65_535);
const port = z.object({
  target: portNumber,
  published: optional(portNumber),
  protocol: optional(word(['TCP', 'UDP', 'SCTP']), 'tcp'),
  mode: optional(word(['INGRESS', 'HOST']), 'ingress'),
});

/** swarmkit manager/constraint: `key == value` or `key != value`. */
const constraint = line(1_000).refine(
  (text) => /^\s*[a-z0-9][\w.-]*\s*(==|!=)\s*\S.*$/i.test(text),
  'is not a constraint such as node.labels.zone == a or node.role != manager',
);
/** The scheduler takes any, and spreads over labels alone: another one warns. */
const preference = line(1_000).refine(
  (text) => /^(?:node|engine)\.\S+$/i.test(text),
  'must be a label such as node.labels.zone or engine.labels.zone',
);
/** A registry's name, path, tag and digest: no white space. */
export const image = z
  .string()
  .trim()
  .min(1, 'must not be empty')
  .max(1_024)
  .regex(/^[^\s\p{Cc}]+$/u, 'must have no white space');

export const options = {
  image: option(image, `${container}.Image`, textIn),
  command: option(texts, `${container}.Command`, textsIn),
  args: option(texts, `${container}.Args`, textsIn),
  hostname: option(line(255), `${container}.Hostname`, textIn),
  user: option(line(255), `${container}.User`, textIn),
  workingDirectory: option(path, `${container}.Dir`, textIn),
  stopGraceSeconds: option(seconds, `${container}.StopGracePeriod`, nanoIn, nano),
  labels: labels('Labels'),
  containerLabels: labels(`${container}.Labels`),
  mounts: option(
    z.array(mount).max(500),
    `${container}.Mounts`,
    (found) =>
      listIn(found).map(({ Type, Source, Target, ReadOnly }) => ({
        type: String(Type),
        source: textIn(Source),
        target: textIn(Target) ?? '',
        readOnly: ReadOnly === true,
      })),
    (list) =>
      list.map(({ type, source, target, readOnly }) => ({
        ...given({ Type: type, Source: source, Target: target }),
        ReadOnly: readOnly || null,
      })),
  ),
  secrets: files('Secret'),
  configs: files('Config'),
  capabilitiesAdd: option(
    z
      .array(z.string().regex(/^(?:CAP_)?[A-Z_]+$/, 'is not a capability such as NET_ADMIN or CAP_SYS_TIME'))
      .max(100),
    `${container}.CapabilityAdd`,
    textsIn,
  ),
  constraints: option(z.array(constraint).max(500), 'TaskTemplate.Placement.Constraints', textsIn),
  preferences: option(
    z.array(preference).max(100),
    'TaskTemplate.Placement.Preferences',
    (found) => listIn(found).flatMap((each) => textIn(getAtPath(each, 'Spread.SpreadDescriptor')) ?? []),
    (list) => list.map((SpreadDescriptor) => ({ Spread: { SpreadDescriptor } })),
  ),
  /** Docker's 0: any number. */
  maxReplicasPerNode: option(count, 'TaskTemplate.Placement.MaxReplicas', (found) => numberIn(found) || null),
  replicas: option(
    count,
    'Mode',
    (found) =>
      numberIn(getAtPath(found, 'Replicated.Replicas')) ??
      numberIn(getAtPath(found, 'ReplicatedJob.TotalCompletions')),
    (Replicas) => ({ Replicated: { Replicas } }),
  ),
  resources: option(
    z.object({
      cpuLimit: optional(cpus),
      memoryLimitBytes: optional(bytes),
      cpuReservation: optional(cpus),
      memoryReservationBytes: optional(bytes),
    }),
    'TaskTemplate.Resources',
    (found) => ({
      cpuLimit: nanoIn(getAtPath(found, 'Limits.NanoCPUs')),
      memoryLimitBytes: numberIn(getAtPath(found, 'Limits.MemoryBytes')),
      cpuReservation: nanoIn(getAtPath(found, 'Reservations.NanoCPUs')),
      memoryReservationBytes: numberIn(getAtPath(found, 'Reservations.MemoryBytes')),
    }),
    (wanted) => {
      const amounts = (count: number | null, memory: number | null) =>
        said({ NanoCPUs: nano(count), MemoryBytes: memory }) ?? null;
      return said({
        Limits: amounts(wanted.cpuLimit, wanted.memoryLimitBytes),
        Reservations: amounts(wanted.cpuReservation, wanted.memoryReservationBytes),
      });
    },
  ),
  restartPolicy: option(
    z.object({
      condition: optional(word(['NONE', 'ON_FAILURE', 'ANY'])),
      delaySeconds: optional(seconds),
      maxAttempts: optional(count),
      windowSeconds: optional(seconds),
    }),
    'TaskTemplate.RestartPolicy',
    (found) =>
      found == null
        ? null
        : {
            condition: textIn(getAtPath(found, 'Condition')),
            delaySeconds: nanoIn(getAtPath(found, 'Delay')),
            maxAttempts: numberIn(getAtPath(found, 'MaxAttempts')),
            windowSeconds: nanoIn(getAtPath(found, 'Window')),
          },
    (wanted) =>
      said({
        Condition: wanted.condition,
        Delay: nano(wanted.delaySeconds),
        MaxAttempts: wanted.maxAttempts,
        Window: nano(wanted.windowSeconds),
      }),
  ),
  updateConfig: policy('UpdateConfig'),
  rollbackConfig: policy('RollbackConfig'),
  networks: {
    ...option(z.array(line(255)).max(100), 'TaskTemplate.Networks', textsIn, (refs) =>
      refs.map((Target) => ({ Target })),
    ),
    // Services of before API 1.25 have them beside the template.
    read: (spec: Json): string[] =>
      [listIn(getAtPath(spec, 'TaskTemplate.Networks')), listIn(spec.Networks)]
        .find((list) => list.length > 0)
        ?.map(({ Target }) => String(Target)) ?? [],
  },
  endpointMode: option(word(['VIP', 'DNSRR']), 'EndpointSpec.Mode', (found) => textIn(found) ?? 'vip'),
  ports: option(
    z.array(port).max(500),
    'EndpointSpec.Ports',
    (found) =>
      listIn(found).map(({ Protocol, TargetPort, PublishedPort, PublishMode }) => ({
        target: numberIn(TargetPort) ?? 0,
        published: numberIn(PublishedPort),
        protocol: textIn(Protocol) ?? 'tcp',
        mode: textIn(PublishMode) ?? 'ingress',
      })),
    (list) =>
      list.map(({ target, published, protocol, mode }) =>
        given({ Protocol: protocol, TargetPort: target, PublishedPort: published, PublishMode: mode }),
      ),
  ),
};

type Options = typeof options;
export type OptionName = keyof Options;
/** As a caller gives them. Null, also of a list or of one value of an object: as it is, or Docker's default. */
export type Given = { [Name in OptionName]: z.output<Options[Name]['input']> };
/** As a service has them. */
export type Seen = { [Name in OptionName]: ReturnType<Options[Name]['read']> };

const names = Object.keys(options) as readonly OptionName[];
const eachOption = (make: (name: OptionName) => unknown): Record<string, unknown> =>
  Object.fromEntries(names.map((name) => [name, make(name)]));

/** For the shape of an input. */
export const optionInputs = eachOption((name) => options[name].input) as {
  [Name in OptionName]: Options[Name]['input'];
};
/** No option: all stays as it is. */
export const nothingGiven = eachOption(() => null) as Given;

/** @param only these of the options; default: all */
export const seenOf = <Name extends OptionName = OptionName>(
  spec: Json,
  ...only: readonly Name[]
): Pick<Seen, Name> =>
  Object.fromEntries(
    (only.length > 0 ? only : names).map((name) => [name, options[name].read(spec)]),
  ) as Pick<Seen, Name>;

/** One in the other, which it changes. */
const putInto = (all: Record<string, unknown>, change: Json): void => {
  for (const [key, value] of Object.entries(change)) {
    const before = all[key];
    if (isObject(before) && isObject(value)) putInto(before as Record<string, unknown>, value);
    else all[key] = value;
  }
};

/** What is given, as a ServiceSpec that has nothing else. */
export const changeOf = (wanted: Partial<Given>): Json => {
  const change = {};
  for (const name of names) {
    const value = wanted[name];
    if (value != null) putInto(change, (options[name].write as (value: unknown) => Json)(value));
  }
  return change;
};

/** A ServiceSpec, or a part of it, with such a change. */
export const changedBy = (before: Json, change: Json): Json => {
  const after = structuredClone(before);
  putInto(after, change);
  return after;
};

/** Which options such a ServiceSpec has. */
export const optionsIn = (change: Json): OptionName[] =>
  names.filter((name) => getAtPath(change, options[name].at) !== undefined);

/**
 * What an operation was given, from its plan.
 * @throws Failure when an earlier version of the server made the plan, in another form, and was updated before it ended.
 */
export const givenIn = ({ given }: { given?: Given }, isBegun: boolean): Given => {
  if (given) return given;
  throw isBegun
    ? new Failure(
        'OUTCOME_UNKNOWN',
        'the server was updated meanwhile, so it is unknown whether the change was made',
        'check the service, then decide',
      )
    : interrupted('the server was updated before this began');
};
