// Groups the overlaps of a service on one host into incidents, each of which is one problem. All functions are pure.
import type { Overlap } from '../../../../protocol/overlaps.ts';

export type OverlapRecord = Overlap & {
  clusterId: string;
  hostId: string;
  hostname: string;
  stack: string | null;
  /** The id of the incident's first overlap. */
  incidentId: string;
  /** Skep saw it in the managers' tasks, because the host's agent is too old to report overlaps. */
  isFromTasks?: true;
  dismissedAtMs?: number;
};
export type NewOverlap = Omit<OverlapRecord, 'incidentId' | 'dismissedAtMs'>;

/** Further overlaps of a service on a host join its newest incident. */
const maxIncidents = 5;
const maxOverlapsPerService = 50;
/** A dismissed overlap is remembered, because its agent may report it again. */
const maxDismissed = 200;

const isListed = ({ dismissedAtMs }: OverlapRecord): boolean => dismissedAtMs === undefined;
const getEndMs = ({ isOpen, endedAtMs, startedAtMs }: Overlap): number =>
  isOpen ? Number.POSITIVE_INFINITY : (endedAtMs ?? startedAtMs);
const intersect = (a: Overlap, b: Overlap): boolean =>
  a.startedAtMs <= getEndMs(b) && b.startedAtMs <= getEndMs(a);

export const isSameOverlap = (a: Pick<NewOverlap, 'id' | 'hostId'>, b: typeof a): boolean =>
  a.id === b.id && a.hostId === b.hostId;

/** An overlap that went on after its dismissal is listed again, because the check of the data came too early. */
export const endOverlap = (record: OverlapRecord, endedAtMs: number | null): OverlapRecord => {
  const { dismissedAtMs, ...rest } = record;
  const staysDismissed = dismissedAtMs !== undefined && (endedAtMs ?? 0) <= dismissedAtMs;
  return { ...rest, isOpen: false, endedAtMs, ...(staysDismissed && { dismissedAtMs }) };
};

/** Adds an overlap, or records the end of a known one. A repeated report changes nothing. */
export const addOverlap = (
  records: readonly OverlapRecord[],
  overlap: NewOverlap,
): readonly OverlapRecord[] => {
  const known = records.find((record) => isSameOverlap(record, overlap));
  if (known)
    return known.isOpen && !overlap.isOpen
      ? records.map((record) => (record === known ? endOverlap(known, overlap.endedAtMs) : record))
      : records;
  const related = records.filter(
    (record) =>
      isListed(record) && record.hostId === overlap.hostId && record.serviceId === overlap.serviceId,
  );
  if (related.length >= maxOverlapsPerService) return records;
  const isFull = new Set(related.map(({ incidentId }) => incidentId)).size >= maxIncidents;
  const joined =
    related.find((record) => intersect(record, overlap)) ?? (isFull ? related.at(-1) : undefined);
  return [...records, { ...overlap, incidentId: joined?.incidentId ?? overlap.id }];
};

export type Incident = Omit<OverlapRecord, 'id'> & {
  /** How many separate periods it has. It is more than 1 only after the limit of incidents was reached. */
  periodCount: number;
};

/** Returns the incidents that no one has dismissed. Each has the relation of its first overlap. */
export const listIncidents = (records: readonly OverlapRecord[]): Incident[] => {
  const incidents = new Map<string, Incident>();
  for (const record of records.filter(isListed).toSorted((a, b) => a.startedAtMs - b.startedAtMs)) {
    const key = `${record.hostId} ${record.incidentId}`;
    const earlier = incidents.get(key);
    if (!earlier) {
      incidents.set(key, { ...record, periodCount: 1 });
      continue;
    }
    const earlierEndMs = getEndMs({ ...earlier, id: '' });
    const { isOpen, endedAtMs } = getEndMs(record) > earlierEndMs ? record : earlier;
    const mounts = new Map([...earlier.mounts, ...record.mounts].map((mount) => [mount.source, mount]));
    const periodCount =
      earlier.periodCount + Number(record.startedAtMs > earlierEndMs && earlier.endedAtMs !== null);
    incidents.set(key, { ...earlier, isOpen, endedAtMs, mounts: [...mounts.values()], periodCount });
  }
  return [...incidents.values()];
};

export const dismissIncident = (
  records: readonly OverlapRecord[],
  { hostId, incidentId }: Pick<Incident, 'hostId' | 'incidentId'>,
  nowMs: number,
): OverlapRecord[] => {
  const next = records.map((record) =>
    isListed(record) && record.hostId === hostId && record.incidentId === incidentId
      ? { ...record, dismissedAtMs: nowMs }
      : record,
  );
  const forgotten = new Set(next.filter((record) => !isListed(record)).slice(0, -maxDismissed));
  return next.filter((record) => !forgotten.has(record));
};
