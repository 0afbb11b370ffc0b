// Resolves the networks, secrets and configs that a service spec refers to, before anything is written.

import { isObject, type Json } from '../../shared/json.ts';
import type { ContainerSpec, ServiceSpec } from '../../shared/service-spec.ts';
import { listSpecNetworks } from '../../shared/spec-policy/classify.ts';
import type { Engine, EngineService } from '../engine/engine.ts';
import { CommandFailure } from './failure.ts';
import { findNetwork, isNotFound } from './swarm-networks.ts';

/**
 * The prefix of the default file name. Docker mounts a secret below /run/secrets and a config below the root.
 */
const defaultTargetFolders = { Secret: '', Config: '/' } as const;

const predefinedNetworks: ReadonlySet<string> = new Set(['host', 'bridge', 'none']);

/**
 * Returns the spec, or spec change, with its references resolved to ids.
 *
 * @throws CommandFailure INVALID_ARGUMENT if a referenced object does not exist.
 */
export async function resolveReferences(engine: Engine, spec: ServiceSpec): Promise<Json> {
  const resolveFile = async (kind: 'Secret' | 'Config', entry: unknown): Promise<unknown> => {
    // A config that the engine itself uses has no file.
    if (!isObject(entry) || (!isObject(entry.File) && entry.ConfigID !== undefined)) return entry;
    const ref = String(entry[`${kind}ID`] ?? entry[`${kind}Name`]);
    const found = await findSecretOrConfig(engine, kind, ref);
    if (found === null) throw missing(kind, ref);
    if (!isObject(entry.File)) return { ...entry, ConfigID: found.id, ConfigName: found.name };
    const File = {
      Name: `${defaultTargetFolders[kind]}${found.name}`,
      UID: '0',
      GID: '0',
      Mode: 0o444,
      ...entry.File,
    };
    return { ...entry, [`${kind}ID`]: found.id, [`${kind}Name`]: found.name, File };
  };
  const resolveNetwork = async (entry: Json): Promise<unknown> => {
    const ref = String(entry.Target);
    // An engine either has these networks built in or has none of that name, and it resolves the swarm's
    // network by this name.
    if (predefinedNetworks.has(ref)) return entry;
    const found = await findNetwork(engine, ref);
    if (found === null) throw missing('Network', ref);
    return { ...entry, Target: found.Scope === 'swarm' ? found.Id : ref };
  };
  const task = spec.TaskTemplate;
  if (!task) return spec;
  const { ContainerSpec: container, Networks: networks } = task;
  const resolveList = async (list: unknown, resolve: (entry: Json) => Promise<unknown>): Promise<unknown> =>
    Array.isArray(list) ? await Promise.all(list.map(resolve)) : list;
  const [Secrets, Configs, Networks] = await Promise.all([
    resolveList(container?.Secrets, (entry) => resolveFile('Secret', entry)),
    resolveList(container?.Configs, (entry) => resolveFile('Config', entry)),
    resolveList(networks, resolveNetwork),
  ]);
  const Privileges = resolveCredentialSpec(container?.Privileges, Configs);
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

/** A credential spec refers to its config only by id. */
function resolveCredentialSpec(privileges: ContainerSpec['Privileges'], configs: unknown): unknown {
  const name = privileges?.CredentialSpec?.Config;
  const config = (Array.isArray(configs) ? configs : []).find(({ ConfigName }) => ConfigName === name);
  if (typeof name !== 'string' || config === undefined) return privileges;
  return { ...privileges, CredentialSpec: { Config: config.ConfigID } };
}

function present(values: Json): Json {
  return Object.fromEntries(Object.entries(values).filter(([, value]) => value !== undefined));
}

/** Finds a secret or config by id or exact name. */
async function findSecretOrConfig(
  engine: Engine,
  kind: 'Secret' | 'Config',
  ref: string,
): Promise<{ id: string; name: string } | null> {
  try {
    const { ID: id, Spec } = await engine.inspectSecretOrConfig(kind, ref);
    return id === ref || Spec.Name === ref ? { id, name: Spec.Name } : null;
  } catch (error) {
    if (isNotFound(error)) return null;
    throw error;
  }
}

/**
 * Describes the objects that the previous spec needs but the swarm no longer has. The engine would roll back
 * anyway, resulting in tasks without a network or in no tasks. Objects that the current spec uses cannot have
 * been removed.
 */
export async function findMissingForRollback(
  engine: Engine,
  { Spec, PreviousSpec }: EngineService,
): Promise<string[]> {
  if (PreviousSpec == null) return [];
  const currentIds = new Set(listReferences(Spec).map(({ id }) => id));
  const missingNames = await Promise.all(
    listReferences(PreviousSpec)
      .filter(({ id }) => !currentIds.has(id))
      .map(async ({ kind, id, name }) => {
        const found =
          kind === 'Network' ? await findNetwork(engine, id) : await findSecretOrConfig(engine, kind, id);
        return found === null ? [`${kind.toLowerCase()} ${name}`] : [];
      }),
  );
  return missingNames.flat();
}

function listReferences(
  spec: ServiceSpec,
): { kind: 'Network' | 'Secret' | 'Config'; id: string; name: string }[] {
  const container = spec.TaskTemplate?.ContainerSpec;
  const listFiles = (kind: 'Secret' | 'Config') =>
    (container?.[`${kind}s`] ?? []).map((file) => ({
      kind,
      id: String(file[`${kind}ID`]),
      name: String(file[`${kind}Name`]),
    }));
  return [
    ...listSpecNetworks(spec).map((id) => ({ kind: 'Network' as const, id, name: id })),
    ...listFiles('Secret'),
    ...listFiles('Config'),
  ];
}

function missing(kind: string, ref: string): CommandFailure {
  return new CommandFailure('REFUSED', 'INVALID_ARGUMENT', `the cluster has no ${kind.toLowerCase()} ${ref}`);
}
