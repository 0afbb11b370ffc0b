// What a service's specification names: networks, secrets and configs, looked up before anything is written.

import { getAtPath, isObject, type Json } from '../../shared/json.ts';
import { listSpecNetworks } from '../../shared/spec-policy/classify.ts';
import type { Engine, EngineService } from '../engine/engine.ts';
import { findNetwork, isNotFound } from './certain-networks.ts';
import { CommandFailure } from './failure.ts';

/** What is given with each of them, where the caller says nothing. Docker mounts a secret below /run/secrets, a config below the root. */
const folders = { Secret: '', Config: '/' } as const;

const predefined: ReadonlySet<string> = new Set(['host', 'bridge', 'none']);

/**
 * The same specification, or change of one, with the ids of what it names.
 *
 * @throws CommandFailure INVALID_ARGUMENT for one that is not there.
 */
export async function withReferences(engine: Engine, spec: Json): Promise<Json> {
  const file = async (kind: 'Secret' | 'Config', entry: unknown): Promise<unknown> => {
    // A config for the engine itself is no file.
    if (!isObject(entry) || (!isObject(entry.File) && entry.ConfigID !== undefined)) return entry;
    const ref = String(entry[`${kind}ID`] ?? entry[`${kind}Name`]);
    const found = await fileObject(engine, kind, ref);
    if (found === null) throw missing(kind, ref);
    if (!isObject(entry.File)) return { ...entry, ConfigID: found.id, ConfigName: found.name };
    const File = { Name: `${folders[kind]}${found.name}`, UID: '0', GID: '0', Mode: 0o444, ...entry.File };
    return { ...entry, [`${kind}ID`]: found.id, [`${kind}Name`]: found.name, File };
  };
  const network = async (entry: unknown): Promise<unknown> => {
    const ref = String(getAtPath(entry, 'Target'));
    // Every engine has these itself, or none of that name, and knows the swarm's by it.
    if (predefined.has(ref)) return entry;
    const found = await findNetwork(engine, ref);
    if (found === null) throw missing('Network', ref);
    return { ...Object(entry), Target: found.Scope === 'swarm' ? found.Id : ref };
  };
  const task = spec.TaskTemplate;
  if (!isObject(task)) return spec;
  const { ContainerSpec: container, Networks: networks } = task;
  const resolved = async (list: unknown, resolve: (entry: unknown) => Promise<unknown>): Promise<unknown> =>
    Array.isArray(list) ? await Promise.all(list.map(resolve)) : list;
  const [Secrets, Configs, Networks] = await Promise.all([
    resolved(getAtPath(container, 'Secrets'), (entry) => file('Secret', entry)),
    resolved(getAtPath(container, 'Configs'), (entry) => file('Config', entry)),
    resolved(networks, network),
  ]);
  const Privileges = withCredentials(getAtPath(container, 'Privileges'), Configs);
  return {
    ...spec,
    TaskTemplate: {
      ...task,
      ...(isObject(container) && {
        ContainerSpec: { ...container, ...present({ Secrets, Configs, Privileges }) },
      }),
      ...present({ Networks }),
    },
  };
}

/** A credential specification names its config by id alone. */
function withCredentials(privileges: unknown, configs: unknown): unknown {
  const name = getAtPath(privileges, 'CredentialSpec.Config');
  const config = (Array.isArray(configs) ? configs : []).find(({ ConfigName }) => ConfigName === name);
  if (typeof name !== 'string' || config === undefined) return privileges;
  return { ...Object(privileges), CredentialSpec: { Config: config.ConfigID } };
}

function present(values: Json): Json {
  return Object.fromEntries(Object.entries(values).filter(([, value]) => value !== undefined));
}

/** A secret or config by id or exact name. */
async function fileObject(
  engine: Engine,
  kind: 'Secret' | 'Config',
  ref: string,
): Promise<{ id: string; name: string } | null> {
  try {
    const { ID: id, Spec } = await engine.fileObject(kind, ref);
    return id === ref || Spec.Name === ref ? { id, name: Spec.Name } : null;
  } catch (error) {
    if (isNotFound(error)) return null;
    throw error;
  }
}

/**
 * What the specification before this one needs and the swarm no longer has, in words: the engine would go back all the
 * same, to tasks without a network or to none. What the present one uses cannot have been removed.
 */
export async function missingToRollBack(
  engine: Engine,
  { Spec, PreviousSpec }: EngineService,
): Promise<string[]> {
  if (PreviousSpec == null) return [];
  const present = new Set(namedBy(Spec).map(({ id }) => id));
  const missing = await Promise.all(
    namedBy(PreviousSpec)
      .filter(({ id }) => !present.has(id))
      .map(async ({ kind, id, name }) => {
        const found = kind === 'Network' ? await findNetwork(engine, id) : await fileObject(engine, kind, id);
        return found === null ? [`${kind.toLowerCase()} ${name}`] : [];
      }),
  );
  return missing.flat();
}

function namedBy(spec: object): { kind: 'Network' | 'Secret' | 'Config'; id: string; name: string }[] {
  const container = objectAt(objectAt(spec, 'TaskTemplate'), 'ContainerSpec');
  const files = (kind: 'Secret' | 'Config') =>
    (Array.isArray(container[`${kind}s`]) ? (container[`${kind}s`] as Json[]) : []).map((file) => ({
      kind,
      id: String(file[`${kind}ID`]),
      name: String(file[`${kind}Name`]),
    }));
  return [
    ...listSpecNetworks(spec).map((id) => ({ kind: 'Network' as const, id, name: id })),
    ...files('Secret'),
    ...files('Config'),
  ];
}

function objectAt(from: object, key: string): Json {
  const value = (from as Json)[key];
  return typeof value === 'object' && value !== null ? (value as Json) : {};
}

function missing(kind: string, ref: string): CommandFailure {
  return new CommandFailure('REFUSED', 'INVALID_ARGUMENT', `the cluster has no ${kind.toLowerCase()} ${ref}`);
}
