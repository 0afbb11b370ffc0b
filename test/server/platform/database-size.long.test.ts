// How much a deployment adds to the database, and that its compressed events are complete.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { postgresLacks, queryDatabase } from '../../support/database.ts';
import { subscribeSse } from '../../support/sse.ts';
import { type StackSystem, service, startStackSystem } from '../../support/stack-system.ts';
import { until } from '../../support/until.ts';

let lab: StackSystem;
let cursor: string;
const subscribe = () =>
  [
    'operationChanged(after: $after) { cursor at kind changes { path old new } operation { id state steps { name state endedAt } } }',
    'serviceChanged(after: $after) { cursor at kind changes { path old new } operation { id } service { name image } }',
    'auditRecorded(after: $after) { cursor record { seq hash action } }',
  ].map((field) => {
    const { url, adminKey } = lab.system.server;
    return subscribeSse(url, adminKey, `subscription { ${field.replace('$after', `"${cursor}"`)} }`);
  });
let liveStreams: ReturnType<typeof subscribe>;

beforeAll(async () => {
  // Versions and the usage history have limits, so filling them is not part of the lasting growth.
  lab = await startStackSystem({ hosts: 3, env: { SKEP_MAX_VERSIONS: '2', SKEP_USAGE_HISTORY: 'no' } });
  cursor = (await lab.system.graphql('{ eventCursor }')).eventCursor;
  liveStreams = subscribe();
});
afterAll(() => lab?.system.stop());

let release = 0;
const deploy = () => {
  release += 1;
  const spec = service(String(release), { deploy: { replicas: 2 } });
  return lab.deploy('shop', { web: spec, api: spec, worker: spec });
};

const [minWarmUps, maxWarmUps, count] = [24, 80, 40];
/** On a busy machine, a deployment takes several seconds. */
const timeout = 600_000;

it('replays after a restart what live subscribers got', { timeout }, async () => {
  const hasBlocks = async (): Promise<boolean> =>
    (await queryDatabase(lab.system.dir, 'SELECT DISTINCT "topic" FROM "EventBlock"')).length === 3;
  // The number of events for each deployment depends on timing.
  while (release < minWarmUps || (release < maxWarmUps && !(await hasBlocks()))) await deploy();
  expect(await hasBlocks()).toBe(true);
  const live = liveStreams.map(({ received }) => [...received]);
  for (const stream of liveStreams) stream.stop();
  await lab.system.server.stop();
  await lab.system.server.start();
  for (const [index, stream] of subscribe().entries()) {
    const expected = live[index] ?? [];
    expect(expected.length).toBeGreaterThan(minWarmUps);
    await until(() => stream.received.length >= expected.length, 'all events are replayed');
    stream.stop();
    expect(stream.received.slice(0, expected.length)).toEqual(expected);
  }
});

it.skipIf(postgresLacks('the size of a file'))(
  'stores less than 25 kB for a deployment of three services',
  { timeout },
  async () => {
    // The newest events are not compressed yet. Their number varies, but does not grow.
    const sql = `SELECT (page_count - freelist_count) * page_size
    - (SELECT total(length(beforeJson)) + total(length(afterJson)) + total(length(changesJson)) FROM Event
       WHERE topic IN ('OPERATION', 'SERVICE', 'AUDIT')) AS bytes, (SELECT count(*) FROM Event) AS events
    FROM pragma_page_count, pragma_freelist_count, pragma_page_size`;
    const [before] = await queryDatabase(lab.system.dir, sql);
    for (let index = 0; index < count; index += 1) await deploy();
    const [after] = await queryDatabase(lab.system.dir, sql);
    expect(after?.events).toBeLessThan(450);
    expect((after?.bytes - before?.bytes) / count).toBeLessThan(25_000);
  },
);
