// Builds the server of release 8663e03 from the git history, deploys with it, and upgrades it in the middle of
// its operations. The fixtures have its data, but not the swarm that the data describes.
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { startServer } from '../../../lab/processes.ts';
import { at } from '../../support/at.ts';
import { createEngineApi } from '../../support/engine-api.ts';
import { restartKilledServer } from '../../support/kill-at-failpoint.ts';
import { startOperation, waitForAgents, waitForOperation } from '../../support/operations.ts';
import { createPerform } from '../../support/perform.ts';
import { buildRelease, extractReleaseProgram, hasReleaseCommit } from '../../support/releases.ts';
import { startSystem } from '../../support/system.ts';

const release = '8663e03';
const checkout = fileURLToPath(new URL('../../..', import.meta.url));

describe.runIf(hasReleaseCommit(release))(`the server of ${release}, built from the git history`, () => {
  let tree: string;

  beforeAll(() => {
    tree = mkdtempSync(join(tmpdir(), 'skep-release-'));
    buildRelease(release, tree);
  }, 900_000);
  afterAll(() => rmSync(tree, { recursive: true, force: true }));

  /** Starts the release with a stack that it has deployed twice. */
  const startRelease = async () => {
    const dir = mkdtempSync(join(tree, 'run-'));
    const [dist, failpoints] = [join(dir, 'dist'), join(dir, 'failpoints')];
    symlinkSync(join(tree, 'dist'), dist);
    const system = await startSystem({
      engines: { kind: 'simulated', version: '28.5', speed: 10 },
      hosts: 1,
      env: { SKEP_FAILPOINTS: `file:${failpoints}` },
      launch: (options) => startServer({ ...options, entry: join(dist, 'server.cjs') }),
      agentEntry: extractReleaseProgram(release, 'agent.cjs', dir),
    });
    onTestFinished(() => system.stop());
    const cluster = await system.formSwarm();
    const perform = createPerform(system.server.url, system.server.adminKey);
    const toDeployment = (value: number) => ({
      stack: 'shop',
      resolveImage: 'NEVER',
      files: [
        {
          name: 'a.yml',
          content: `services: {web: {image: "bb:1", environment: [A=${value}], secrets: [key]}}\nsecrets: {key: {file: key.txt}}`,
        },
      ],
      attachments: [{ path: 'key.txt', content: `key ${value}` }],
    });
    const succeed = async (mutation: string, input: object) => {
      const operation = await perform(mutation, {
        waitSeconds: 120,
        ...(mutation !== 'undoOperation' && { cluster }),
        ...input,
      });
      expect(operation).toMatchObject({ state: 'SUCCEEDED', failure: null });
      return operation;
    };
    await succeed('deployStack', toDeployment(1));
    const { id: deployment } = await succeed('deployStack', toDeployment(2));
    const upgrade = async (): Promise<void> => {
      rmSync(dist);
      symlinkSync(join(checkout, 'dist'), dist);
      await restartKilledServer(system);
      await waitForAgents(system.graphql);
      await system.graphql(`{ stackVersions(cluster: "${cluster}", stack: "shop") { number } }`);
    };
    return {
      deployment,
      succeed,
      toDeployment,
      readSpec: async () =>
        (await createEngineApi(at(system.members, 0).host).get('/services/shop_web')).Spec,
      upgrade: () => system.server.stop().then(upgrade),
      /** Kills the release once the command of this operation has been executed. @returns the finished operation */
      upgradeDuring: async (mutation: string, input: object, failpoint = 'command.beforeResult=kill') => {
        writeFileSync(failpoints, failpoint);
        await expect(
          startOperation(system.graphql, mutation, { cluster, waitSeconds: 120, ...input }),
        ).rejects.toThrow('fetch failed');
        rmSync(failpoints);
        await upgrade();
        const { operations } = await system.graphql(
          `{ operations(filter: { action: "${mutation}" }, first: 1) { edges { node { id } } } }`,
        );
        return waitForOperation(system.graphql, operations.edges[0].node.id);
      },
    };
  };

  const withValue = (value: number) => ({
    TaskTemplate: {
      ContainerSpec: {
        Env: [`A=${value}`],
        Secrets: [{ SecretName: value === 1 ? 'shop_key' : `shop_key-v${value}` }],
      },
    },
  });

  it.each(['rollbackStack', 'undoOperation'])(
    '%s restores what the release deployed first',
    async (mutation) => {
      const { deployment, succeed, upgrade, readSpec } = await startRelease();
      await upgrade();
      await succeed(mutation, mutation === 'undoOperation' ? { id: deployment } : { stack: 'shop' });
      expect(await readSpec()).toMatchObject(withValue(1));
    },
  );

  it('the first deployment after the upgrade can be rolled back', async () => {
    const { succeed, toDeployment, upgrade, readSpec } = await startRelease();
    await upgrade();
    await succeed('deployStack', toDeployment(3));
    await succeed('rollbackStack', { stack: 'shop' });
    expect(await readSpec()).toMatchObject(withValue(2));
  });

  it.each([
    ['rollbackStack', { stack: 'shop' }, withValue(1)],
    ['rollbackService', { service: 'shop_web' }, withValue(1)],
    [
      'scaleService',
      { services: [{ service: 'shop_web', replicas: 2 }] },
      { Mode: { Replicated: { Replicas: 2 } } },
    ],
  ])('an open %s finishes', async (mutation, input, spec) => {
    const { upgradeDuring, readSpec } = await startRelease();
    expect(await upgradeDuring(mutation, input)).toMatchObject({ state: 'SUCCEEDED', failure: null });
    expect(await readSpec()).toMatchObject(spec);
  });

  it.each([
    ['removeStack', { stack: 'shop' }],
    ['removeService', { service: 'shop_web' }],
  ])('an open %s finishes', async (mutation, input) => {
    const { upgradeDuring, readSpec } = await startRelease();
    expect(await upgradeDuring(mutation, input)).toMatchObject({ state: 'SUCCEEDED', failure: null });
    await expect(readSpec()).rejects.toThrow('404');
  });

  it('an open deployment finishes, and can be rolled back', async () => {
    const { succeed, toDeployment, upgradeDuring, readSpec } = await startRelease();
    // The first command creates the secret, and the second one updates the service.
    const finished = await upgradeDuring('deployStack', toDeployment(3), 'command.beforeResult=kill@2');
    expect(finished).toMatchObject({ state: 'SUCCEEDED', failure: null });
    expect(await readSpec()).toMatchObject(withValue(3));
    await succeed('rollbackStack', { stack: 'shop' });
    expect(await readSpec()).toMatchObject(withValue(2));
  });
});
