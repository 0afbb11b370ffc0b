// Tests that a maintenance returns each replica to the node with its data. It also runs on real engines.
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../../support/at.ts';
import { type DrainFixture, localVolume, startDrainFixture } from '../../../../support/drain-fixture.ts';
import { enginesLabel } from '../../../../support/engines.ts';
import { createPerform } from '../../../../support/perform.ts';
import { until } from '../../../../support/until.ts';

const problemsQuery =
  '{ problems { kind severity isPlanned what cause subject { name } nextStep { text } } }';

describe(`replicas with data in a maintenance, on ${enginesLabel}`, () => {
  let lab: DrainFixture;
  beforeAll(async () => {
    lab = await startDrainFixture();
  });
  afterAll(() => lab?.system.stop());
  afterEach(() => lab.reset());

  const listProblems = async (name: string): Promise<any[]> =>
    (await lab.system.graphql(problemsQuery)).problems.filter(({ subject }: any) => subject.name === name);

  /** Patches the first worker without an override. @param expected the title of each service's problem meanwhile. */
  const patch = async (expected: Record<string, string>): Promise<void> => {
    const { hostname } = at(lab.system.members, 1).host;
    const input = { nodes: [lab.ids[1]], graceful: true };
    const { failure, warnings } = await lab.perform('rollMaintenance', { ...input, dryRun: true });
    expect(failure).toBeNull();
    expect(warnings.map(({ code }: any) => code).filter((code: string) => code !== 'SERVICE_GAP')).toEqual(
      [],
    );
    const id = await lab.start('rollMaintenance', input);
    await lab.waitForStep(id, 'go-ahead');
    // A problem appears during the drain, and gets its next step in the first check after it.
    for (const [name, what] of Object.entries(expected))
      await expect
        .poll(async () => (await listProblems(name))[0], { timeout: 120_000, interval: 200 })
        .toMatchObject({
          severity: 'WARNING',
          isPlanned: true,
          what: `${name} ${what} the maintenance of ${hostname}`,
          cause: expect.not.stringMatching(/node\.(ID|labels)/),
          nextStep: { text: `Update ${hostname}, then continue the maintenance` },
        });
    await createPerform(lab.system.server.url, lab.system.server.adminKey)('proceedMaintenance', {
      operation: id,
    });
    expect(await lab.finish(id)).toMatchObject({ state: 'SUCCEEDED', warnings });
    for (const name of Object.keys(expected))
      await until(async () => (await listProblems(name)).length === 0, `${name} has no problem`);
  };

  /** Returns the indexes of the nodes that ever got a task of the service. */
  const listUsedNodes = async (name: string): Promise<number[]> =>
    (await lab.getTasks(name)).flatMap(({ NodeID }) => (NodeID ? lab.ids.indexOf(NodeID) : [])).sort();

  it('lets a replica wait for its folder, and leaves the other one running', async () => {
    const container = { Mounts: [{ Type: 'bind', Source: '/tmp', Target: '/data' }] };
    const spec = await lab.create('app', [1, 2], { container });
    await patch({ app: 'waits for' });
    await lab.expectRestored(spec);
    expect(await lab.getNodes('app')).toEqual([1, 2]);
    expect(await listUsedNodes('app')).toEqual([1, 1, 2]);
  });

  it('stops pinned services and returns them, without changing them', async () => {
    await lab.create('db', [1], { container: localVolume });
    await lab.create('pair', [1, 2], {
      container: { Mounts: [{ Type: 'volume', Source: 'uploads', Target: '/data' }] },
    });
    for (const service of ['db', 'pair'])
      expect(await lab.perform('pinService', { service })).toMatchObject({ state: 'SUCCEEDED' });
    const readSpecs = () => Promise.all(['db', 'pair'].map(async (name) => (await lab.inspect(name)).Spec));
    const specs = await readSpecs();
    await patch({ db: 'is stopped for', pair: 'waits for' });
    expect(await readSpecs()).toEqual(specs);
    expect([await listUsedNodes('db'), await listUsedNodes('pair')]).toEqual([
      [1, 1],
      [1, 1, 2],
    ]);
  });
});
