// The server is killed during the rollback of a stack, and finishes it after the restart.
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { openSqlite } from '../../../server/platform/database/open-sqlite.ts';
import { postgresLacks } from '../../support/database.ts';
import { runKilledAtFailpoint } from '../../support/kill-at-failpoint.ts';
import { type StackSystem, service, startStackSystem } from '../../support/stack-system.ts';

const env: NodeJS.ProcessEnv = {};
let lab: StackSystem;

beforeAll(async () => {
  lab = await startStackSystem({
    processes: 'server',
    engines: { kind: 'simulated', version: '29.0', speed: 10 },
    env,
  });
});
afterAll(() => lab?.system.stop());

const rollBackKilled = async (
  stack: string,
  failpoint: string,
  beforeRestart?: () => void,
): Promise<void> => {
  const input = { cluster: lab.cluster, stack };
  expect(
    await runKilledAtFailpoint(lab.system, env, failpoint, 'rollbackStack', input, beforeRestart),
  ).toMatchObject({
    failure: null,
    state: 'SUCCEEDED',
  });
  expect(await lab.listServices(stack)).toEqual([`${stack}_a`, `${stack}_b`]);
  expect([await lab.listReleases(`${stack}_a`), await lab.listReleases(`${stack}_b`)]).toEqual([
    ['1'],
    ['1'],
  ]);
};

it('restores the services that were not sent yet', async () => {
  await lab.deploy('shop', { a: service('1'), b: service('1') });
  await lab.deploy('shop', { a: service('2'), c: service('2') }, { prune: true });
  await rollBackKilled('shop', 'command.beforeSend@3');
  expect((await lab.listVersions('shop')).at(-1)).toBe('3 ROLLBACK SUCCEEDED');
});

it.skipIf(postgresLacks('a file that another program can lock'))(
  'resumes the plan of a release without versions',
  async () => {
    await lab.deploy('old', { a: service('1'), b: service('1') });
    const { id, targets } = await lab.deploy('old', { a: service('2'), b: service('1'), c: service('2') });
    const findTarget = (name: string) => targets.find((target: any) => target.name === name);
    const changed = [findTarget('old_a'), findTarget('old_c')];
    const done = changed.map(({ kind, id, name }, index) => ({
      kind,
      id,
      name,
      did: ['UPDATE', 'CREATE'][index],
    }));
    const plan = {
      clusterId: lab.cluster,
      stack: 'old',
      of: id,
      done,
      deadlineSeconds: 600,
      mayPrivileged: true,
    };
    await rollBackKilled('old', 'operation.judged', () => {
      const db = openSqlite(join(lab.system.dir, 'data', 'skep.db'), { timeoutMs: 5_000 });
      db.exec('DELETE FROM "Version"');
      db.prepare(
        `UPDATE "Operation" SET "state" = 'RUNNING', "planJson" = ?, "targetsJson" = ?, "reportJson" = NULL WHERE "action" = 'rollbackStack' AND "endedAt" IS NULL`,
      ).run(
        JSON.stringify({ plan, locks: [] }),
        JSON.stringify(changed.map((target) => ({ ...target, state: 'PENDING' }))),
      );
      db.close();
    });
  },
);
