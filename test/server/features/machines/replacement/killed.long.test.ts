// The server is killed at each step of a replacement.
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import { startOperation, waitForAgents } from '../../../../support/operations.ts';
import { until } from '../../../../support/until.ts';
import { type ReplacementFixture, startReplacementFixture } from './fixture.ts';

const env: NodeJS.ProcessEnv = {};
let fixture: ReplacementFixture;

beforeAll(async () => {
  fixture = await startReplacementFixture(3, { hosts: 3, processes: 'server', env });
  const { dir, server, graphql } = fixture.system;
  await server.stop();
  env.SKEP_FAILPOINTS = `file:${join(dir, 'failpoints')}`;
  await server.start();
  await waitForAgents(graphql);
});
afterAll(() => fixture?.system.stop());

/** Kills the server after the intent and after the outcome of each child. @returns the steps of the replacement. */
const replaceWithKills = async (input: object): Promise<string[]> => {
  const { dir, server, graphql } = fixture.system;
  const file = join(dir, 'failpoints');
  writeFileSync(file, 'audit.afterIntent=kill;audit.afterOutcome=kill');
  await startOperation(graphql, 'replaceHost', { ...input, role: 'MANAGER' }).catch(() => null);
  let startCount = 0;
  const query =
    '{ operations(filter: { action: "replaceHost" }, first: 1) { edges { node { state endedAt failure { message } steps { name state } } } } }';
  const operation = await until(
    async () => {
      const response = await graphql(query).catch(() => null);
      if (response) return response.operations.edges[0].node.endedAt && response.operations.edges[0].node;
      startCount += await server.start().then(
        () => 1,
        () => 0,
      );
      return null;
    },
    'the replacement ends',
    200_000,
  );
  rmSync(file);
  expect(operation).toMatchObject({ state: 'SUCCEEDED', failure: null });
  expect(startCount).toBeGreaterThan(6);
  return [...new Set<string>(operation.steps.map(({ name }: any) => name))];
};

it('ends with an active manager', { timeout: 300_000 }, async () => {
  const { input } = await fixture.swapMachine('m2');
  expect(await replaceWithKills(input)).toEqual(['demote', 'remove', 'join', 'activate', 'forget', 'rename']);
  expect(await fixture.listNodes('m2')).toMatchObject([
    { Spec: { Availability: 'active' }, ManagerStatus: { Reachability: 'reachable' } },
  ]);
  expect(await fixture.listHostNames()).toEqual(['m1', 'm2', 'm3']);
});

it('never starts a database on the blank machine', { timeout: 300_000 }, async () => {
  await waitForAgents(fixture.system.graphql);
  const serviceId = await fixture.createDatabase('db', 'm3', 'node.hostname==m3');
  const { input } = await fixture.swapMachine('m3');
  expect(await replaceWithKills(input)).toEqual(['demote', 'remove', 'join', 'forget', 'rename']);
  const nodes = await fixture.listNodes('m3');
  expect(nodes).toMatchObject([{ Spec: { Role: 'manager', Availability: 'drain' } }]);
  expect(await fixture.countTasks(serviceId, at(nodes, 0).ID)).toBe(0);
  await fixture.problems.waitFor('REPLACEMENT_WITHOUT_DATA');
});
