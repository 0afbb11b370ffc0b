// Refuses to stop a service whose task has data in an anonymous volume, which Docker deletes together with the task.
import type { VolumeDetails } from '../../../../protocol/results/volumes.ts';
import type { AnonymousData } from '../../../operations/service-impact.ts';
import { type NextStep, nextStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { NodeObservation } from '../../../swarm/clusters/observe/observation.ts';
import { selectAnonymousData } from '../../../swarm/nodes/impact/data-risks.ts';
import { disposableLabel, formatAnonymousData } from '../../../swarm/nodes/impact/local-data.ts';
import type { Group, Member } from './find-group.ts';
import { createNotMovable } from './refusal.ts';

/** The anonymous volumes that are not known to be empty, by service id. The inventory returns this shape too. */
type AnonymousVolumes = ReadonlyMap<string, readonly AnonymousData[]>;

/** @param volumes what the agent of the node has reported besides the copied volumes. */
export const toAnonymousVolumes = (
  group: Group,
  { id: nodeId, hostname }: NodeObservation,
  volumes: readonly VolumeDetails[],
): AnonymousVolumes =>
  new Map(
    group.map(({ id, read }) => [
      id,
      volumes
        .filter(
          ({ name, bytes }) => bytes !== 0 && !read.service.mounts.some(({ source }) => source === name),
        )
        .flatMap(({ name: source, containers }) =>
          containers
            .filter(({ serviceId }) => serviceId === id)
            .map(({ path }): AnonymousData => ({ kind: 'VOLUME', source, nodeId, hostname, path })),
        ),
    ]),
  );

/** Returns the first volume that is not disposable. */
export const findAnonymousData = (
  group: Group,
  volumes: AnonymousVolumes,
): { member: Member; data: AnonymousData } | undefined =>
  group.flatMap((member) => selectAnonymousData(volumes, member.spec).map((data) => ({ member, data })))[0];

const suggestDisposing = ({ name }: Member, mount: string): NextStep =>
  nextStep(
    `If ${name} needs none of this data, mark it as disposable`,
    skep.labelService(name, disposableLabel, mount),
  );

/**
 * @param volumes measured just now, before a move. The inventory is enough for a refusal whose advice replaces the
 * tasks, which must not need an agent that allows `volumes`.
 * @throws Failure NOT_MOVABLE
 */
export const assertNoAnonymousData = (group: Group, volumes: AnonymousVolumes): void => {
  const found = findAnonymousData(group, volumes);
  if (!found) return;
  const { member, data } = found;
  throw createNotMovable(
    group[0],
    member,
    `has data in an ${formatAnonymousData(data)}, which Docker deletes when it stops`,
    nextStep('Copy the data to a named volume on that node, and mount it at the same path'),
    ...(data.path === null ? [] : [suggestDisposing(member, data.path)]),
  );
};
