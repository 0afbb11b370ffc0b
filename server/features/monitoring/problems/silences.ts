// Stores silences. While one lasts, the problems that it matches stay listed but start no notification.
import type { Silence as Row } from '../../../../prisma/generated/client.ts';
import { groupBy } from '../../../../shared/group-by.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import type { Platform } from '../../../platform/platform.ts';
import { isAtLeast, type Problem, type Severity } from './problem.ts';

export const silenceKinds = ['PROBLEM', 'NODE', 'STACK', 'CLUSTER'] as const;

/** `subjectId` is the id of the problem, node or cluster, or the name of the stack. */
export type Silence = Omit<Row, 'kind' | 'maxSeverity'> & {
  kind: (typeof silenceKinds)[number];
  maxSeverity: Severity;
};

export type Silences = Awaited<ReturnType<typeof createSilences>>;

export const createSilences = async ({
  db,
  clock,
  hosts,
}: Pick<Platform, 'db' | 'clock'> & { hosts: Pick<Hosts, 'find'> }) => {
  let silences = (await db.read.silence.findMany()) as Silence[];
  const listeners: (() => void)[] = [];
  const listActive = (): Silence[] => {
    const now = clock.now();
    return silences.filter(({ until }) => until > now);
  };
  const replaceCache = (next: Silence[]): void => {
    silences = next.sort((a, b) => a.until.getTime() - b.until.getTime());
    for (const listener of listeners) listener();
  };
  replaceCache(silences);

  const createMatcher = () => {
    const toKey = (clusterId: string | null, kind: Silence['kind'], subjectId: string | null = ''): string =>
      `${clusterId} ${kind} ${subjectId}`;
    const bySubject = groupBy(listActive(), ({ clusterId, kind, subjectId }) =>
      toKey(clusterId, kind, subjectId),
    );
    return ({ id, clusterId, stack, subject, severity }: Problem): Date | null => {
      if (bySubject.size === 0) return null;
      const nodeId = subject.kind === 'HOST' ? hosts.find(subject.id)?.membership?.nodeId : subject.id;
      const ends = [
        toKey(clusterId, 'PROBLEM', id),
        toKey(clusterId, 'NODE', nodeId),
        toKey(clusterId, 'STACK', stack),
        toKey(clusterId, 'CLUSTER', clusterId),
      ].flatMap(
        (key) =>
          bySubject
            .get(key)
            // A service keeps its problem when it moves to another stack, where the silence must not follow it.
            ?.findLast(
              (silence) =>
                isAtLeast(silence.maxSeverity, severity) && (!silence.stack || silence.stack === stack),
            )
            ?.until.getTime() ?? [],
      );
      return ends.length > 0 ? new Date(Math.max(...ends)) : null;
    };
  };

  return {
    /** Returns the silences that have not expired, the next to expire first. */
    list: listActive,
    /** Returns a function that finds when the last current silence of a problem expires, or null if it has none. */
    createMatcher,
    /** Also deletes expired silences. It can be repeated. */
    create: async (silence: Silence): Promise<void> => {
      await db.write(async (tx) => {
        await tx.silence.deleteMany({ where: { OR: [{ id: silence.id }, { until: { lte: clock.now() } }] } });
        await tx.silence.create({ data: silence });
      });
      replaceCache([...listActive().filter(({ id }) => id !== silence.id), silence]);
    },
    remove: async (id: string): Promise<void> => {
      await db.write((tx) => tx.silence.deleteMany({ where: { id } }));
      replaceCache(listActive().filter((silence) => silence.id !== id));
    },
    onChange: (listener: () => void): void => void listeners.push(listener),
  };
};
