// Versions secrets and configs, because Docker cannot change their values. A new value becomes a new object,
// such as shop_key-v2, and the services move to it. An unchanged value keeps its object, so that no task
// restarts.
import type { Json } from '../../../../../shared/json.ts';
import type { FileReference, ServiceSpec } from '../../../../../shared/service-spec.ts';
import type { DesiredSecretOrConfig, Stack } from '../../../../../stack-file/stack.ts';
import type { Diagnostic } from '../../../../../stack-file/value.ts';
import { Failure } from '../../../../platform/failure.ts';
import { type ManagerDeps, queryManager } from '../../../../swarm/clusters/managers/query-manager.ts';
import {
  maxNameLength,
  rotationLabel,
  type SecretOrConfig,
  type SecretOrConfigKind,
} from '../../../../swarm/secrets/secret-or-config.ts';
import type { Service } from '../../../../swarm/services/swarm-service.ts';
import { toObjectKey } from '../order.ts';
import { getStackLabel, type StackState } from '../stack-state.ts';
import { withLocation } from './step.ts';

export const fileKinds = {
  SECRET: { listKey: 'secrets', typeName: 'Secret', compare: 'CompareSecret' },
  CONFIG: { listKey: 'configs', typeName: 'Config', compare: 'CompareConfig' },
} as const satisfies Record<SecretOrConfigKind, object>;
const kinds = ['SECRET', 'CONFIG'] as const;

export type ValueComparisonContext = {
  deps: ManagerDeps;
  clusterId: string;
  /** A caller without write permission must not learn whether a value matches. */
  mayWrite: Readonly<Record<SecretOrConfigKind, boolean>>;
  /** For a preview: whether a value changes, by `toObjectKey`, where that is known without asking the cluster. */
  knownChanges?: ReadonlyMap<string, boolean>;
  isRollback?: boolean | undefined;
};

/** A rollback names its configs as they were in the cluster, so a name can already be that of a later version. */
const getBaseName = (
  { isRollback }: ValueComparisonContext,
  { name, spec }: DesiredSecretOrConfig,
): string => (isRollback && rotationLabel in Object(spec.Labels) ? name.replace(/-v\d{1,9}$/, '') : name);

const isVersionOf = (base: string, stack: string, { name, ...object }: SecretOrConfig): boolean =>
  name === base ||
  (getStackLabel(object) === stack &&
    object.labels[rotationLabel] !== undefined &&
    name.startsWith(`${base}-v`) &&
    /^\d{1,9}$/.test(name.slice(base.length + 2)));

export const getFileReferences = (spec: ServiceSpec, kind: SecretOrConfigKind): readonly FileReference[] =>
  spec.TaskTemplate?.ContainerSpec?.[`${fileKinds[kind].typeName}s`] ?? [];

/** Lists the existing versions, with those in use first: if one of them matches, no task restarts. */
const findVersions = (
  kind: SecretOrConfigKind,
  bases: readonly string[],
  stack: string,
  current: StackState,
): SecretOrConfig[] => {
  const used = new Set(
    current.services.flatMap(({ spec }) =>
      getFileReferences(spec, kind).map((file) => file[`${fileKinds[kind].typeName}ID`]),
    ),
  );
  return current[fileKinds[kind].listKey]
    .filter((object) => bases.some((base) => isVersionOf(base, stack, object)))
    .sort((a, b) => Number(used.has(b.id)) - Number(used.has(a.id)) || (a.createdAt < b.createdAt ? 1 : -1));
};

const hasSameValue = async (
  { deps, clusterId }: ValueComparisonContext,
  kind: SecretOrConfigKind,
  { id, name, labels }: SecretOrConfig,
  data: Uint8Array,
): Promise<boolean> =>
  (
    await queryManager(deps, clusterId, {
      kind: fileKinds[kind].compare,
      id,
      value: Buffer.from(data).toString('base64'),
      spec: { Name: name, Labels: labels },
    })
  ).isSame;

const findFreeName = (
  { name, place }: DesiredSecretOrConfig,
  base: string,
  taken: ReadonlySet<string>,
): string => {
  let next = 2;
  while (taken.has(`${base}-v${next}`)) next += 1;
  const free = `${base}-v${next}`;
  if (free.length <= maxNameLength) return free;
  throw new Failure(
    'BAD_USER_INPUT',
    withLocation(
      place,
      `${name} has another value now, and ${free} is longer than ${maxNameLength} characters`,
    ),
    'give it a shorter name, with name:',
  );
};

const asVersion = (
  file: DesiredSecretOrConfig,
  name: string,
  rotationOf: string | undefined,
): DesiredSecretOrConfig => {
  const labels = { ...Object(file.spec.Labels), [rotationLabel]: rotationOf };
  if (rotationOf === undefined) delete labels[rotationLabel];
  return { ...file, name, spec: { ...file.spec, Name: name, Labels: labels } };
};

/** The object keeps its rotation label, so that using it needs no write. */
const asExisting = (file: DesiredSecretOrConfig, { name, labels }: SecretOrConfig): DesiredSecretOrConfig =>
  asVersion(file, name, labels[rotationLabel]);

/** @param taken the names that exist or are planned. A new name is added. */
const resolveVersion = async (
  context: ValueComparisonContext,
  kind: SecretOrConfigKind,
  file: DesiredSecretOrConfig,
  stack: string,
  current: StackState,
  taken: Set<string>,
): Promise<DesiredSecretOrConfig> => {
  const base = getBaseName(context, file);
  const [preferred, ...others] = findVersions(kind, [file.name, base], stack, current);
  if (!preferred) return file;
  if (file.missingFile !== undefined) return asExisting({ ...file, data: null }, preferred);
  const isChanged = context.knownChanges?.get(toObjectKey({ kind, name: file.name })) ?? false;
  if (file.data === null || !(context.mayWrite[kind] || isChanged)) return asExisting(file, preferred);
  for (const object of context.mayWrite[kind] ? [preferred, ...others] : [])
    if (await hasSameValue(context, kind, object, file.data)) return asExisting(file, object);
  if (!current[fileKinds[kind].listKey].some(({ name }) => name === file.name))
    return { ...file, replaces: preferred.name };
  const name = findFreeName(file, base, taken);
  taken.add(name);
  return { ...asVersion(file, name, base), replaces: preferred.name };
};

type RenamesByKind = Record<SecretOrConfigKind, ReadonlyMap<string, string>>;

const renameReferences = (spec: ServiceSpec, names: RenamesByKind): Json => {
  const task = spec.TaskTemplate as Json;
  const container = { ...Object(task.ContainerSpec) };
  for (const kind of kinds) {
    const key = `${fileKinds[kind].typeName}Name` as const;
    const files = getFileReferences(spec, kind);
    if (files.length === 0) continue;
    container[`${fileKinds[kind].typeName}s`] = files.map((file) => ({
      ...file,
      [key]: names[kind].get(String(file[key])) ?? file[key],
    }));
  }
  const credentials = spec.TaskTemplate?.ContainerSpec?.Privileges?.CredentialSpec;
  const config = credentials ? names.CONFIG.get(String(credentials.Config)) : undefined;
  if (config !== undefined)
    container.Privileges = { ...container.Privileges, CredentialSpec: { Config: config } };
  return { ...spec, TaskTemplate: { ...task, ContainerSpec: container } };
};

/**
 * Returns the stack with the names that its secrets and configs have in the cluster.
 * @throws Failure if a read fails.
 */
export const withVersions = async (
  context: ValueComparisonContext,
  stack: Stack,
  current: StackState,
): Promise<Stack> => {
  const resolveAll = (kind: SecretOrConfigKind): Promise<DesiredSecretOrConfig[]> => {
    const { listKey } = fileKinds[kind];
    const taken = new Set([...current[listKey], ...stack[listKey]].map(({ name }) => name));
    return Promise.all(
      stack[listKey].map((file) => resolveVersion(context, kind, file, stack.name, current, taken)),
    );
  };
  const [secrets, configs] = await Promise.all([resolveAll('SECRET'), resolveAll('CONFIG')]);
  const getRenames = (
    before: readonly DesiredSecretOrConfig[],
    after: readonly DesiredSecretOrConfig[],
  ): Map<string, string> =>
    new Map(
      before.flatMap(({ name }, index): [string, string][] => {
        const newName = after[index]?.name ?? name;
        return newName === name ? [] : [[name, newName]];
      }),
    );
  const names = { SECRET: getRenames(stack.secrets, secrets), CONFIG: getRenames(stack.configs, configs) };
  if (names.SECRET.size + names.CONFIG.size === 0) return { ...stack, secrets, configs };
  const services = stack.services.map((service) => ({
    ...service,
    spec: renameReferences(service.spec, names),
  }));
  return { ...stack, services, secrets, configs };
};

/** Warns about each existing secret or config that keeps its value, whatever its file contains now. */
export const warnOfUncomparedValues = (
  stack: Stack,
  current: StackState,
  { mayWrite, knownChanges }: Pick<ValueComparisonContext, 'mayWrite' | 'knownChanges'>,
): Diagnostic[] =>
  kinds
    .filter((kind) => !mayWrite[kind])
    .flatMap((kind) => {
      const { listKey } = fileKinds[kind];
      const existing = new Set(current[listKey].map(({ name }) => name));
      return stack[listKey]
        .filter(
          ({ name, data }) =>
            data !== null && existing.has(name) && !knownChanges?.has(toObjectKey({ kind, name })),
        )
        .map(({ key, name, place }) => ({
          ...place,
          path: `${listKey}.${key}`,
          message: knownChanges
            ? `${name} may also change; comparing it needs the permission ${kind.toLowerCase()}:write`
            : `${name} keeps its current value, even if the file has changed; comparing and replacing it needs the permission ${kind.toLowerCase()}:write`,
        }));
    });

export type UnusedVersion = SecretOrConfig & { kind: SecretOrConfigKind };

/**
 * Returns the versions of the stack's secrets and configs that no service uses in its current or previous
 * spec.
 * @param parsedStack has the names from the file.
 * @param versionedStack has the names from `withVersions`.
 */
export const findUnusedVersions = (
  parsedStack: Stack,
  versionedStack: Stack,
  current: StackState,
  services: readonly Pick<Service, 'secrets' | 'configs' | 'previous'>[],
): UnusedVersion[] =>
  kinds.flatMap((kind) => {
    const { listKey } = fileKinds[kind];
    const used = new Set(
      services
        .flatMap((service) => [...service[listKey], ...(service.previous?.[listKey] ?? [])])
        .map(({ id }) => id),
    );
    return current[listKey]
      .filter(
        (object) =>
          getStackLabel(object) === parsedStack.name &&
          !used.has(object.id) &&
          !versionedStack[listKey].some(({ name }) => name === object.name) &&
          parsedStack[listKey].some(({ name }) => isVersionOf(name, parsedStack.name, object)),
      )
      .map((object) => ({ ...object, kind }));
  });
