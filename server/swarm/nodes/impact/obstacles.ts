// Finds what the scheduler does not know: whether a node has a task's image, bind sources and network
// volumes. All functions are pure.
import type { LocalData } from '../../../operations/service-impact.ts';
import type { NodeObservation } from '../../clusters/observe/observation.ts';
import { expandSource, type HostResources, isSharedOn, type StorageMount } from './local-data.ts';
import type { ImpactService } from './state.ts';

/**
 * MISSING: the task is rejected there. OTHER_DATA: it starts on local storage instead of its shared data.
 * UNKNOWN: either may be the case. `subject` is a text such as `the image app:1`.
 */
export type Obstacle = { kind: 'MISSING' | 'OTHER_DATA' | 'UNKNOWN'; subject: string; data?: LocalData };

/** How badly an obstacle can end, as a number from 0 for none to `maxRisk`. */
export const getRisk = (obstacle: Obstacle | null): number =>
  obstacle === null ? 0 : obstacle.kind === 'UNKNOWN' ? 1 : maxRisk;
export const maxRisk = 2;

/** A task at its current place. */
export type TaskPlace = { node: NodeObservation; slot: number | null };

/** A digest in the spec comes from a registry, so that every node can pull the image. */
export const needsImageCheck = (image: string | null): image is string =>
  image !== null && !image.includes('@sha256:');

type Check = (node: NodeObservation, resources: HostResources | undefined) => Obstacle | null;

const createImageCheck = (image: string, sources: readonly (HostResources | undefined)[]): Check[] => {
  const origins = sources.map((resources) => resources?.images.get(image)?.isFromRegistry);
  if (origins.includes(true)) return [];
  const subject = `the image ${image}`;
  const unknown: Obstacle = { kind: 'UNKNOWN', subject };
  const missing: Obstacle = origins.includes(false) ? { kind: 'MISSING', subject } : unknown;
  return [(_, resources) => (!resources ? unknown : resources.images.has(image) ? null : missing)];
};

const createMountCheck = (
  service: ImpactService,
  mount: StorageMount,
  place: TaskPlace,
  atSource: HostResources | undefined,
): Check[] => {
  const current = expandSource(mount.source, { service, ...place });
  const needsShared = mount.holdsData && isSharedOn(mount, current, atSource);
  if (!needsShared && !mount.mustExist) return [];
  const { id: nodeId, hostname } = place.node;
  const data = { kind: mount.kind, source: current, nodeId, hostname };
  const check: Check = (node, resources) => {
    const source = expandSource(mount.source, { service, node, slot: place.slot });
    const subject = mount.kind === 'BIND' ? `the bind source ${source}` : `the volume ${source}`;
    // The engine creates a missing volume with the mount's options, so its folder decides.
    const device = resources?.volumes.has(source) ? null : mount.device;
    const path = resources?.unseenPaths?.has(device ?? source)
      ? undefined
      : resources?.paths.get(device ?? source);
    // A volume that is declared as network storage may be an older local one of the same name, on either node.
    const isUnknown = mount.kind === 'BIND' || device !== null ? !path : !atSource;
    if (!resources || isUnknown || source.includes('{{')) return { kind: 'UNKNOWN', subject };
    if (mount.mustExist && path === 'MISSING') return { kind: 'MISSING', subject };
    if (device !== null && path === 'MISSING')
      return { kind: 'MISSING', subject: `the folder of ${subject}` };
    return needsShared && !isSharedOn(mount, source, resources)
      ? { kind: 'OTHER_DATA', subject, data }
      : null;
  };
  return [check];
};

/** Returns a function that finds the worst obstacle on a node, or null if no node can have one. */
export const createObstacleFinder = (
  service: ImpactService,
  places: readonly TaskPlace[],
  resources: ReadonlyMap<string, HostResources>,
): Check | null => {
  const sources = places.map(({ node }) => resources.get(node.id));
  const checks = [
    ...(needsImageCheck(service.image) ? createImageCheck(service.image, sources) : []),
    ...service.mounts.flatMap((mount) => {
      const byKey = new Map(
        places.map((place, index) => {
          const source = expandSource(mount.source, { service, ...place });
          return [`${source} ${!sources[index]} ${isSharedOn(mount, source, sources[index])}`, index];
        }),
      );
      return [...byKey.values()].flatMap((index) =>
        createMountCheck(service, mount, places[index] as TaskPlace, sources[index]),
      );
    }),
  ];
  if (checks.length === 0) return null;
  let unreported: Obstacle | null = null;
  return (node, reported) => {
    // Without a report, every check is unknown on every node.
    unreported ??= checks[0]?.(node, undefined) ?? null;
    if (!reported) return unreported;
    let worst: Obstacle | null = null;
    for (const check of checks) {
      const found = check(node, reported);
      if (found?.kind === 'MISSING') return found;
      if (found && (worst === null || worst.kind === 'UNKNOWN')) worst = found;
    }
    return worst;
  };
};
