// Writes a week of made-up usage into a database, through the server's own stores.
import {
  createMarkStore,
  type ObservedMark,
} from '../../server/features/inspect/usage/history/mark-store.ts';
import { createSampleStore } from '../../server/features/inspect/usage/history/sample-store.ts';
import {
  toHostSubject,
  toServiceSubject,
  toStackSubject,
  type UsageMetric,
  type UsageSubject,
} from '../../server/features/inspect/usage/history/subjects.ts';
import { createDatabase } from '../../server/platform/database/database.ts';
import { getStackName } from '../../server/swarm/clusters/object-rules/stack-scope.ts';

const gib = 1024 ** 3;
const dayMinutes = 24 * 60;

/** @param load from 0 to 1. */
export const createUsageAmounts = (load: number): Record<UsageMetric, number> => ({
  cpuPercent: 90 * load,
  cpuLimitPercent: 100,
  memoryUsedBytes: (1 + load) * gib,
  memoryLimitBytes: 2 * gib,
  memoryTotalBytes: 8 * gib,
  diskUsedBytes: (40 + load) * gib,
  diskTotalBytes: 100 * gib,
  inodesUsed: 1e5,
  inodesTotal: 1e6,
  receivedBytesPerSecond: 4e6 * load,
  sentBytesPerSecond: 1e6 * load,
});

/**
 * Fills every step of every range, and marks two deployments a day for each service. Blocks have a fixed size, so
 * more samples would take no more space.
 * @param file the SQLite database of a stopped server.
 */
export const writeUsageWeek = async (
  file: string,
  { hostIds, services }: { hostIds: readonly string[]; services: readonly ObservedMark['service'][] },
): Promise<void> => {
  const db = await createDatabase({ file });
  const [samples, marks] = [createSampleStore(db), createMarkStore(db)];
  const subjects: UsageSubject[] = [
    ...hostIds.map(toHostSubject),
    ...services.flatMap((service) => {
      const stack = getStackName(service);
      return [
        toServiceSubject(service),
        ...(stack === null ? [] : [toStackSubject(service.clusterId, stack)]),
      ];
    }),
  ];
  const nowMs = Date.now();
  try {
    for (
      let age = 7.5 * dayMinutes, step = 0;
      age >= 0;
      age -= age > dayMinutes ? 60 : age > 60 ? 10 : 1, step += 1
    ) {
      const at = new Date(nowMs - age * 60_000);
      const load = 0.3 + 0.2 * Math.sin((age / dayMinutes) * 2 * Math.PI);
      for (const subject of subjects)
        for (const burst of [0, Math.sin(step ** 2) ** 8 / 3])
          samples.add(subject, createUsageAmounts(load + burst), at);
      if (age % (dayMinutes / 2) === 120)
        for (const service of services)
          marks.add(
            {
              key: `${service.name} ${age}`,
              kind: 'DEPLOYMENT',
              at,
              service,
              image: `registry.example.com/${service.name}:1.${step}`,
            },
            at,
          );
      if (step % 6 !== 0 && age > 0) continue;
      await samples.prune(at);
      await samples.flushAll();
      await marks.flush();
    }
  } finally {
    await db.close();
  }
};
