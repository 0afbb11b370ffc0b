// The specification of a service as it was before: by Docker’s own previous one, which also has the values of its
// environment, or part by part as recorded, where Docker has another one by now.
import { findSensitiveValues } from '../../../shared/redact.ts';
import type { Operation } from '../../operations/operation.ts';
import { diffValues } from '../../platform/changes.ts';
import type { Change } from '../../platform/events/event.ts';
import type { ReadServices } from '../../swarm/services/read.ts';
import { type Service, setByPeople } from '../../swarm/services/swarm-service.ts';
import type { Recorded } from './recorded.ts';
import { type Describe, type Restoring, shown, standingOf } from './restore.ts';

/** Parts that updateService takes as they are recorded. */
const plainParts: ReadonlySet<string> = new Set([
  'image',
  'command',
  'args',
  'hostname',
  'user',
  'workingDirectory',
  'stopGraceSeconds',
  'labels',
  'containerLabels',
  'capabilitiesAdd',
  'constraints',
  'preferences',
  'replicas',
]);

/** Of an environment the record has the names alone: whether values were given, its input says. */
const gaveEnv = ({ input }: Operation): boolean => {
  const { env, setEnv, removeEnv } = Object(input) as Record<string, unknown>;
  return (env ?? setEnv ?? removeEnv) != null;
};

const same = (one: readonly Change[], other: readonly Change[]): boolean => {
  const inOrder = (all: readonly Change[]): string =>
    JSON.stringify(all.map(({ path, old, new: next }) => [path, old, next]).sort());
  return inOrder(one) === inOrder(other);
};

/** Whether Docker’s previous specification is the one from before the operation. */
const isPreviousSpec = (service: Service, changes: readonly Change[]): boolean =>
  service.previous !== null &&
  same(
    diffValues(setByPeople(service.previous), setByPeople(service)),
    // In Docker's words: what a service has beside the parts that are read here.
    changes.filter(({ path }) => !/^[A-Z]/.test(path)),
  );

export const restoreService = async (
  { id, name, clusterId, changes, operations }: Recorded,
  services: Pick<ReadServices, 'singular'>,
  describe: Describe,
  changedSince: (id: string, after: Date) => Promise<boolean>,
): Promise<Restoring> => {
  const leave = (why: string): Restoring => ({ restores: [], left: [why], since: [] });
  const first = operations[0]?.action;
  if (first === 'removeService')
    return leave(`${name} was removed, and its specification is not stored: create it again`);
  if (first === 'createService')
    return leave(`${name} was created: to remove it, run skep service rm ${name}`);
  const service = (await services.singular(clusterId, id))?.service;
  if (!service) return leave(`${name} is no longer a service of the cluster`);
  const after = operations.at(-1)?.endedAt ?? new Date(0);
  const common = { kind: 'SERVICE' as const, things: [{ id, name }] };
  const now = setByPeople(service);
  const text = (due: readonly Change[], more: readonly string[] = []): string =>
    `${name} has again: ${[...due.map(({ path, old }) => `${path} ${shown(old)}`), ...more].join(', ') || 'its previous specification'}`;

  const [only] = changes;
  const isScale = only?.path === 'replicas' && operations.every(({ action }) => action === 'scaleService');
  const hadEnv = operations.some(gaveEnv);
  if (!isScale && isPreviousSpec(service, changes) && !(await changedSince(id, after)))
    return {
      restores: [
        {
          ...common,
          mutation: 'rollbackService',
          input: { cluster: clusterId, service: id },
          text: text(changes, hadEnv ? ['the earlier values of its environment'] : []),
        },
      ],
      left: [],
      since: [],
    };

  const left: string[] = [];
  const since: string[] = [];
  const due: Change[] = [];
  if (hadEnv)
    left.push(
      `values of environment variables of ${name} are not stored: enter them again with skep service update ${name} --env`,
    );
  else if (changes.length === 0) left.push(`what was changed of ${name} is not stored: set it again`);
  for (const change of changes) {
    if (change.path === 'env' && hadEnv) continue;
    if (findSensitiveValues(change).length > 0) {
      left.push(
        `values of driver options of ${name} are not stored: set ${change.path} again with skep service update ${name}`,
      );
      continue;
    }
    const value = now[change.path] ?? null;
    const standing = plainParts.has(change.path) ? standingOf(change, value) : 'AS_MADE';
    if (standing === 'BACK') left.push(`${change.path} of ${name} is ${shown(change.old)} already`);
    else if (!plainParts.has(change.path) || change.old === null)
      left.push(
        change.path === 'env'
          ? `values of environment variables of ${name} are not stored: enter them again with skep service update ${name} --env`
          : `${change.path} of ${name} was ${shown(change.old)}: set it again with skep service update ${name}`,
      );
    else due.push(change);
    if (standing === 'OTHER')
      since.push(
        `${change.path} of ${name} is ${shown(value)} now: ${await describe('SERVICE', id, change.path, after)}`,
      );
  }
  if (due.length === 0) return { restores: [], left, since };
  const values = Object.fromEntries(due.map(({ path, old }) => [path, old]));
  // Its tag may have moved since.
  const exactly = 'image' in values ? { resolveImage: false } : {};
  const restore = isScale
    ? {
        mutation: 'scaleService',
        input: { cluster: clusterId, services: [{ service: id, replicas: only?.old }] },
      }
    : { mutation: 'updateService', input: { cluster: clusterId, service: id, ...values, ...exactly } };
  return { restores: [{ ...common, ...restore, text: text(due) }], left, since };
};
