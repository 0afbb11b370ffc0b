// Finds the files in which running tasks still have the values of secrets and configs.
import { posix } from 'node:path';
import type { CachedService } from '../../swarm/services/state.ts';
import type { LastKnownDeps } from '../stacks/export/last-known.ts';
import { parseDeployedService } from '../stacks/stack-state.ts';
import type { Loss } from './losses.ts';

/** `name` is that of the secret or config. */
export type MountedFile = { name: string; service: string; path: string };

/** Docker resolves a relative target against `folder`. */
const referenceKinds = [
  { kind: 'SECRET', list: 'Secrets', nameField: 'SecretName', folder: '/run/secrets' },
  { kind: 'CONFIG', list: 'Configs', nameField: 'ConfigName', folder: '/' },
] as const;

/** Returns one file for each lost secret and config that a service mounts, preferably a service with tasks. */
export const listMountedFiles = async (
  { lastKnown }: LastKnownDeps,
  clusterId: string,
  services: readonly CachedService[],
  losses: readonly Loss[],
): Promise<MountedFile[]> => {
  if (!losses.some(({ kind }) => kind === 'SECRET' || kind === 'CONFIG')) return [];
  const runningIds = new Set(services.filter(({ runningTasks }) => runningTasks).map(({ id }) => id));
  const ids = services.map(({ id }) => id);
  const deployed = (await lastKnown.readEngineServices(clusterId, ids))
    .map(parseDeployedService)
    .sort((a, b) => Number(runningIds.has(b.id)) - Number(runningIds.has(a.id)));
  return referenceKinds.flatMap(({ kind, list, nameField, folder }) => {
    const files = new Map<string, MountedFile>();
    for (const { name: service, spec } of deployed)
      for (const reference of spec.TaskTemplate?.ContainerSpec?.[list] ?? []) {
        const [name, target] = [String(reference[nameField]), reference.File?.Name];
        if (typeof target === 'string' && !files.has(name))
          files.set(name, { name, service, path: posix.resolve(folder, target) });
      }
    return (losses.find((loss) => loss.kind === kind)?.names ?? []).flatMap((name) => files.get(name) ?? []);
  });
};
