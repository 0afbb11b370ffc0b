// Stores the deployments and out-of-memory kills that usage charts mark.
import type { Database, Transaction } from '../../../../platform/database/database.ts';
import { getStackName } from '../../../../swarm/clusters/object-rules/stack-scope.ts';
import type { CachedService } from '../../../../swarm/services/state.ts';
import { deleteInBatches, writeInBatches } from './batches.ts';
import { digestKey, toHostSubject, toServiceSubject, toStackSubject, type UsageSubject } from './subjects.ts';

const markKinds = ['DEPLOYMENT', 'OUT_OF_MEMORY'] as const;
const retentionMs = 7 * 24 * 3_600_000;
// These two limits apply to each kind, so that a crash loop does not displace the deployment that caused it.
const maxMarksPerService = 100;
export const maxMarksPerChart = 500;
const maxPendingMarks = 20_000;

export type UsageMark = {
  kind: (typeof markKinds)[number];
  at: Date;
  serviceName: string;
  image: string | null;
};
export type ObservedMark = Omit<UsageMark, 'serviceName'> & {
  /** Is the same whenever this event is observed. The first observation counts. */
  key: string;
  service: Pick<CachedService, 'clusterId' | 'name' | 'labels'>;
  hostId?: string | undefined;
};
type MarkRow = UsageMark & { id: string } & Record<`${UsageSubject['kind']}Subject`, string | null>;

const insertSql = `INSERT INTO "UsageMark"
  ("id", "kind", "at", "serviceSubject", "stackSubject", "hostSubject", "serviceName", "image")
  VALUES (?, ?, ?, ?, ?, ?, ?, ?) ON CONFLICT ("id") DO NOTHING`;
const trimSql = `DELETE FROM "UsageMark" WHERE "id" = (SELECT "id" FROM "UsageMark"
  WHERE "serviceSubject" = ? AND "kind" = ? ORDER BY "at" DESC LIMIT 1 OFFSET ${maxMarksPerService})`;

const insertMarks = async ({ $sql }: Transaction, rows: readonly MarkRow[]): Promise<void> => {
  for (const { id, kind, at, serviceSubject, stackSubject, hostSubject, serviceName, image } of rows) {
    $sql.run(insertSql, [id, kind, at, serviceSubject, stackSubject, hostSubject, serviceName, image]);
    $sql.run(trimSql, [serviceSubject, kind]);
  }
};

export const createMarkStore = (db: Database) => {
  const pending = new Map<string, MarkRow>();
  return {
    add: ({ key, service, hostId, ...mark }: ObservedMark, now: Date): void => {
      if (now.getTime() - mark.at.getTime() > retentionMs || pending.size >= maxPendingMarks) return;
      const id = digestKey(`${service.clusterId} ${key}`);
      if (pending.has(id)) return;
      const stack = getStackName(service);
      pending.set(id, {
        ...mark,
        id,
        // The clock of a manager can be ahead.
        at: mark.at > now ? now : mark.at,
        serviceName: service.name,
        serviceSubject: digestKey(toServiceSubject(service).key),
        stackSubject: stack === null ? null : digestKey(toStackSubject(service.clusterId, stack).key),
        hostSubject: hostId === undefined ? null : digestKey(toHostSubject(hostId).key),
      });
    },
    flush: (): Promise<void> =>
      writeInBatches(db, [...pending.values()], insertMarks, ({ id }) => pending.delete(id)),
    /** Returns the marks oldest first, including those that are not written yet. */
    read: async (subject: UsageSubject, since: Date): Promise<UsageMark[]> => {
      const column = `${subject.kind}Subject` as const;
      const digest = digestKey(subject.key);
      const unwritten = [...pending.values()].filter((row) => row[column] === digest && row.at >= since);
      const byTime = (a: UsageMark, b: UsageMark): number => a.at.getTime() - b.at.getTime();
      const marks: UsageMark[] = [];
      for (const kind of markKinds) {
        const rows = await db.sql.all<Omit<UsageMark, 'at'> & { id: string; at: string }>(
          `SELECT "id", "kind", "at", "serviceName", "image" FROM "UsageMark"
           WHERE "${column}" = ? AND "kind" = ? AND "at" >= ? ORDER BY "at" DESC LIMIT ${maxMarksPerChart}`,
          [digest, kind, since],
        );
        const byId = new Map<string, UsageMark>(
          unwritten.filter((row) => row.kind === kind).map((row) => [row.id, row]),
        );
        for (const row of rows) byId.set(row.id, { ...row, at: new Date(row.at) });
        marks.push(...[...byId.values()].sort(byTime).slice(-maxMarksPerChart));
      }
      return marks.sort(byTime);
    },
    prune: (now: Date, signal?: AbortSignal): Promise<void> => {
      const values = [new Date(now.getTime() - retentionMs)];
      return deleteInBatches(db, { table: 'UsageMark', key: '"id"', where: '"at" < ?', values }, signal);
    },
  };
};
