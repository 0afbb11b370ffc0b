// Two servers share a PostgreSQL database. The active one is killed during a sync, and the other one finishes it.
import { copyFileSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Postgres, startPostgres } from '../../../lab/postgres.ts';
import { reservePort, type ServerProcess, startServer } from '../../../lab/processes.ts';
import { findCommandsStartedTwice } from '../../support/agent-journal.ts';
import { findAuditFaults } from '../../support/audit-log.ts';
import { type FollowFixture, startFollowFixture } from '../../support/git/follow-fixture.ts';
import { expectEachRanOnce, toReleaseFile } from '../../support/git/interrupted-sync.ts';
import { waitForAgents } from '../../support/operations.ts';
import { until } from '../../support/until.ts';

describe('a server that takes over during a sync', () => {
  const env: NodeJS.ProcessEnv = {};
  let postgres: Postgres;
  let fixture: FollowFixture;
  let active: ServerProcess;
  let standby: { dir: string; port: number };
  let other: { dir: string; port: number };
  const getFailpointsFile = (dir: string): string => join(dir, 'failpoints');
  const launch = (options: Parameters<typeof startServer>[0]): Promise<ServerProcess> =>
    startServer({ ...options, env: { ...env, SKEP_FAILPOINTS: `file:${getFailpointsFile(options.dir)}` } });

  beforeAll(async () => {
    postgres = await startPostgres();
    await postgres.createDatabase('skep');
    env.SKEP_DATABASE = `postgres://skep@127.0.0.1:${postgres.port}/skep`;
    fixture = await startFollowFixture({
      engines: { kind: 'simulated', version: '28.5', speed: 1 },
      processes: 'server',
      syncClocks: false,
      env,
      launch: async (options) => {
        active = await launch(options);
        return { ...active, stop: () => active.stop() };
      },
      resolveAgentUrl: async (url) => `${url},${url.replace('/server.sock', '/second/server.sock')}`,
    });
    const { dir } = fixture.system;
    other = { dir, port: Number(new URL(active.url).port) };
    standby = { dir: join(dir, 'second'), port: await reservePort() };
    mkdirSync(join(standby.dir, 'data'), { recursive: true });
    copyFileSync(join(dir, 'data/server-key.pem'), join(standby.dir, 'data/server-key.pem'));
  });
  afterAll(async () => {
    await fixture?.stop();
    await postgres?.stop();
  });

  it.each([
    ['early', 'sync.attemptWritten=kill'],
    ['halfway', 'command.beforeSend=kill@3'],
    ['late', 'sync.beforeResult=kill'],
  ])('deploys the commit, and runs no job twice (%s)', async (stack, failpoint) => {
    const { system } = fixture;
    await waitForAgents(system.graphql);
    const repo = await fixture.addRepository(stack, { [`${stack}.yml`]: toReleaseFile('1') });
    await repo.follow({ [stack]: {} });
    const next = launch(standby);
    const readReadiness = async () => (await fetch(`http://127.0.0.1:${standby.port}/readyz`)).text();
    await until(async () => (await readReadiness()).startsWith('standby'), 'the other server waits', 60_000);

    writeFileSync(getFailpointsFile(other.dir), failpoint);
    const id = await repo.push({ [`${stack}.yml`]: toReleaseFile('2') });
    expect(await active.whenEnded()).toMatchObject({ signal: 'SIGKILL' });
    rmSync(getFailpointsFile(other.dir));
    active = await next;
    system.server.url = active.url;
    [standby, other] = [other, standby];

    await fixture.waitForCommit(stack, id);
    await expectEachRanOnce(fixture, stack, ['1', '2']);
    expect(findCommandsStartedTwice(system.members)).toEqual([]);
    expect(await findAuditFaults(system.graphql)).toEqual([]);
  });
});
