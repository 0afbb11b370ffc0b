// Docker cannot change the value of a secret or config. Another value is another one, called shop_key-v2, and its services
// move to it; one with the same value stays, so that no task restarts.
import { getAtPath, isObject, type Json } from '../../../shared/json.ts';
import type { MadeFile, Stack } from '../../../stack-file/stack.ts';
import type { Remark } from '../../../stack-file/value.ts';
import { Failure } from '../../platform/failure.ts';
import { type ManagerDeps, queryManager } from '../../swarm/clusters/managers/query-manager.ts';
import {
  type Kept,
  type KeptKind,
  longestName,
  rotationLabel,
} from '../../swarm/secrets/secret-or-config.ts';
import type { Service } from '../../swarm/services/swarm-service.ts';
import { atPlace } from './plan.ts';
import { type Present, stackOf } from './present.ts';

export const fileKinds = {
  SECRET: { all: 'secrets', one: 'Secret', compare: 'CompareSecret' },
  CONFIG: { all: 'configs', one: 'Config', compare: 'CompareConfig' },
} as const satisfies Record<KeptKind, object>;
const kinds = ['SECRET', 'CONFIG'] as const;

export type Comparing = {
  parts: ManagerDeps;
  clusterId: string;
  /** Who may not write them does not learn whether a value is right. */
  mayWrite: Readonly<Record<KeptKind, boolean>>;
};

const isVersionOf = (base: string, stack: string, { name, ...kept }: Kept): boolean =>
  name === base ||
  (stackOf(kept) === stack &&
    kept.labels[rotationLabel] !== undefined &&
    name.startsWith(`${base}-v`) &&
    /^\d{1,9}$/.test(name.slice(base.length + 2)));

const filesOf = (spec: Json, kind: KeptKind): readonly Json[] => {
  const found = getAtPath(spec, `TaskTemplate.ContainerSpec.${fileKinds[kind].one}s`);
  return Array.isArray(found) ? found : [];
};

/** Those in use first: one that fits lets all tasks run on. */
const candidates = (kind: KeptKind, { name }: MadeFile, stack: string, present: Present): Kept[] => {
  const used = new Set(
    present.services.flatMap(({ spec }) =>
      filesOf(spec, kind).map((file) => file[`${fileKinds[kind].one}ID`]),
    ),
  );
  return present[fileKinds[kind].all]
    .filter((kept) => isVersionOf(name, stack, kept))
    .sort((a, b) => Number(used.has(b.id)) - Number(used.has(a.id)) || (a.createdAt < b.createdAt ? 1 : -1));
};

const isSame = async (
  { parts, clusterId }: Comparing,
  kind: KeptKind,
  { id, name, labels }: Kept,
  data: Uint8Array,
): Promise<boolean> =>
  (
    await queryManager(parts, clusterId, {
      kind: fileKinds[kind].compare,
      id,
      value: Buffer.from(data).toString('base64'),
      spec: { Name: name, Labels: labels },
    })
  ).isSame;

const freeName = ({ name, place }: MadeFile, taken: readonly Kept[]): string => {
  const isTaken = (wanted: string): boolean => taken.some((kept) => kept.name === wanted);
  let free = name;
  for (let next = 2; isTaken(free); next += 1) free = `${name}-v${next}`;
  if (free.length <= longestName) return free;
  throw new Failure(
    'BAD_USER_INPUT',
    atPlace(place, `${name} has another value now, and ${free} is longer than ${longestName} characters`),
    'give it a shorter name, with name:',
  );
};

const asVersion = (file: MadeFile, name: string, replaces?: string): MadeFile => ({
  ...file,
  name,
  ...(replaces !== undefined && { replaces }),
  spec: {
    ...file.spec,
    Name: name,
    Labels: { ...Object(file.spec.Labels), ...(name !== file.name && { [rotationLabel]: file.name }) },
  },
});

const settle = async (
  comparing: Comparing,
  kind: KeptKind,
  file: MadeFile,
  stack: string,
  present: Present,
): Promise<MadeFile> => {
  const [current, ...others] = candidates(kind, file, stack, present);
  if (!current) return file;
  if (file.data === null || !comparing.mayWrite[kind]) return asVersion(file, current.name);
  for (const kept of [current, ...others])
    if (await isSame(comparing, kind, kept, file.data)) return asVersion(file, kept.name);
  return asVersion(file, freeName(file, present[fileKinds[kind].all]), current.name);
};

type Names = Record<KeptKind, ReadonlyMap<string, string>>;

const renamed = (spec: Json, names: Names): Json => {
  const task = spec.TaskTemplate as Json;
  const container = { ...Object(task.ContainerSpec) };
  for (const kind of kinds) {
    const key = `${fileKinds[kind].one}Name`;
    const files = filesOf(spec, kind);
    if (files.length === 0) continue;
    container[`${fileKinds[kind].one}s`] = files.map((file) => ({
      ...file,
      [key]: names[kind].get(String(file[key])) ?? file[key],
    }));
  }
  const credentials = getAtPath(container, 'Privileges.CredentialSpec');
  const config = isObject(credentials) ? names.CONFIG.get(String(credentials.Config)) : undefined;
  if (config !== undefined)
    container.Privileges = { ...container.Privileges, CredentialSpec: { Config: config } };
  return { ...spec, TaskTemplate: { ...task, ContainerSpec: container } };
};

/** The stack with the names that its secrets and configs have in the cluster. @throws Failure of the reads */
export const withVersions = async (comparing: Comparing, stack: Stack, present: Present): Promise<Stack> => {
  const settled = (kind: KeptKind): Promise<MadeFile[]> =>
    Promise.all(stack[fileKinds[kind].all].map((file) => settle(comparing, kind, file, stack.name, present)));
  const [secrets, configs] = await Promise.all([settled('SECRET'), settled('CONFIG')]);
  const namesOf = (before: readonly MadeFile[], after: readonly MadeFile[]): Map<string, string> =>
    new Map(
      before.flatMap(({ name }, index): [string, string][] => {
        const now = after[index]?.name ?? name;
        return now === name ? [] : [[name, now]];
      }),
    );
  const names = { SECRET: namesOf(stack.secrets, secrets), CONFIG: namesOf(stack.configs, configs) };
  if (names.SECRET.size + names.CONFIG.size === 0) return { ...stack, secrets, configs };
  const services = stack.services.map((service) => ({ ...service, spec: renamed(service.spec, names) }));
  return { ...stack, services, secrets, configs };
};

/** Warns about each existing secret or config that keeps its value, whatever its file contains now. */
export const warnOfUncomparedValues = (
  stack: Stack,
  present: Present,
  mayWrite: Comparing['mayWrite'],
): Remark[] =>
  kinds
    .filter((kind) => !mayWrite[kind])
    .flatMap((kind) => {
      const { all } = fileKinds[kind];
      const existing = new Set(present[all].map(({ name }) => name));
      return stack[all]
        .filter(({ name, data }) => data !== null && existing.has(name))
        .map(({ key, name, place }) => ({
          ...place,
          path: `${all}.${key}`,
          message: `${name} keeps its current value, even if the file has changed; comparing and replacing it needs the permission ${kind.toLowerCase()}:write`,
        }));
    });

export type Old = Kept & { kind: KeptKind };

/**
 * Versions of the stack's secrets and configs that neither the current nor the previous specification of any service uses.
 * @param given as the file names them; `settled` as `withVersions` does.
 */
export const unusedVersions = (
  given: Stack,
  settled: Stack,
  present: Present,
  services: readonly Pick<Service, 'secrets' | 'configs' | 'previous'>[],
): Old[] =>
  kinds.flatMap((kind) => {
    const { all } = fileKinds[kind];
    const used = new Set(
      services
        .flatMap((service) => [...service[all], ...(service.previous?.[all] ?? [])])
        .map(({ id }) => id),
    );
    return present[all]
      .filter(
        (kept) =>
          stackOf(kept) === given.name &&
          !used.has(kept.id) &&
          !settled[all].some(({ name }) => name === kept.name) &&
          given[all].some(({ name }) => isVersionOf(name, given.name, kept)),
      )
      .map((kept) => ({ ...kept, kind }));
  });
