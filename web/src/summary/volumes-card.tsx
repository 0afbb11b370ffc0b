// Lists the volumes and data folders of services, with the nodes that have them.

import type { ReactNode } from 'react';
import { NodeLink } from '../nodes/node-link.tsx';
import { isKnownRunning } from '../services/task-state.ts';
import { getNameInStack } from '../stacks/state.ts';
import { compareNames } from '../ui/columns.ts';
import { Card, CardList } from './card.tsx';
import type { ServiceFacts } from './use-service-facts.ts';

type Place = ServiceFacts['data'][number] & { service: string; hasTask: boolean; isPinned: boolean };

/** Data that was left behind comes first, then named volumes, then folders. Idle copies come last. */
const getRank = ({ movedTo, hasTask, source }: Place): number =>
  movedTo ? 0 : hasTask ? 1 + Number(source.startsWith('/')) : 3;

/** Services that share a volume give one place. */
const listPlaces = (services: readonly ServiceFacts[]): Place[] => {
  const places = new Map<string, Place>();
  for (const service of services)
    for (const data of service.data) {
      const hasTask =
        service.tasks?.some((task) => task.nodeId === data.nodeId && isKnownRunning(task)) ?? true;
      const place = {
        ...data,
        service: getNameInStack(service),
        hasTask,
        isPinned:
          service.pin?.isInEffect === true && service.pin.hosts.some(({ nodeId }) => nodeId === data.nodeId),
      };
      const key = `${data.source} ${data.nodeId}`;
      const other = places.get(key);
      if (!other || getRank(place) < getRank(other)) places.set(key, place);
    }
  return [...places.values()].sort(
    (a, b) =>
      getRank(a) - getRank(b) || compareNames(a.source, b.source) || compareNames(a.hostname, b.hostname),
  );
};

/** Returns the mounted volumes that the inventory has on no node. */
const listUnplacedVolumes = ({ mounts, data }: ServiceFacts): string[] =>
  mounts.flatMap(({ type, source }) => {
    if (!source || !['VOLUME', 'CLUSTER'].includes(type)) return [];
    const [prefix = '', template] = source.split('{{');
    return data.some((place) => (template ? place.source.startsWith(prefix) : place.source === source))
      ? []
      : source;
  });

const PlaceItem = ({
  place: { source, anonymousPath, nodeId, hostname, isShared, movedTo, service, hasTask, isPinned },
}: {
  place: Place;
}): ReactNode => (
  <li>
    <span title={source}>
      {/^[0-9a-f]{64}$/.test(source) ? `${anonymousPath ?? source.slice(0, 12)} (anonymous)` : source}
    </span>{' '}
    <span className="quiet">
      {isShared && 'shared, '}on <NodeLink id={nodeId}>{hostname}</NodeLink>
      {isPinned && !isShared && !movedTo && ', pinned'}
      {!hasTask && !movedTo && ', no task there'}
    </span>
    {movedTo && (
      <small className="warn">
        {service} runs on {movedTo} without it
      </small>
    )}
  </li>
);

export const VolumesCard = ({
  services,
  children,
}: {
  services: readonly ServiceFacts[];
  children?: ReactNode;
}): ReactNode => {
  const places = listPlaces(services);
  const unplaced = new Set(services.flatMap(listUnplacedVolumes));
  for (const { source } of places) unplaced.delete(source);
  const items = [
    ...places.map((place) => <PlaceItem key={`${place.source} ${place.nodeId}`} place={place} />),
    ...[...unplaced].map((source) => (
      <li key={source}>
        <span>{source}</span> <span className="quiet">node not known</span>
      </li>
    )),
  ];
  return (
    <Card title="Volumes">
      {items.length > 0 ? <CardList items={items} /> : <p className="quiet">No volumes.</p>}
      {children}
    </Card>
  );
};
