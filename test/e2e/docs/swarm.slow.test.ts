// docs/swarm.md, on SIMULATED engines: a swarm is adopted, then another one is created and changed, as the
// page describes.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../support/at.ts';
import { readShellBlocks } from '../../support/doc-commands.ts';
import { createEngineApi } from '../../support/engine-api.ts';
import { createManualShell, type ManualShell, readBashExamples } from '../../support/manual-shell.ts';
import { type System, startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';

describe('docs/swarm.md, on SIMULATED engines', () => {
  let system: System;
  let reader: ManualShell;

  const [create, ...changes] = ['docs/swarm.md', 'docs/nodes.md', 'docs/swarm-keys.md'].flatMap(
    readBashExamples,
  );
  /** @returns what it printed */
  const paste = async (example = '', exitCode = 0): Promise<string> => {
    const { code, output } = await reader.paste(example);
    expect(code, output).toBe(exitCode);
    return output;
  };
  const roles = async (): Promise<string[]> => {
    const { nodes } = await system.graphql('{ nodes { edges { node { role } } } }');
    return nodes.edges.map(({ node }: any) => node.role).sort();
  };

  beforeAll(async () => {
    system = await startSystem({ engines: { kind: 'simulated', version: '28.5', speed: 4 } });
    reader = createManualShell(system);
  });
  afterAll(() => system?.stop());

  it('adopts a swarm that was created without Skep', async () => {
    const { host } = at(system.members, 0);
    const init = { ListenAddr: '0.0.0.0:2377', AdvertiseAddr: host.address };
    expect(await createEngineApi(host).post('/swarm/init', init)).toMatchObject({ status: 200 });
    await until(
      async () => (await system.graphql('{ clusters { id } }')).clusters.length === 1,
      'it is found',
    );
    expect(await paste(readShellBlocks('README.md', '## Connect your swarm').join(''))).toContain(
      'SKEP_ALLOW=',
    );
    const [adopt] = readShellBlocks('docs/swarm.md', '## Adopt an existing swarm');
    expect(await paste(adopt)).toContain('Root CA');
    expect((await system.graphql('{ clusters { name state } }')).clusters).toMatchObject([
      { name: 'production', state: 'AT_RISK' },
    ]);
    await paste('skep cluster dissolve production --confirm production && skep cluster forget production');
  });

  it('tests the connections between hosts', async () => {
    const [preflight] = readShellBlocks('docs/preflight.md', '## Check hosts before they join');
    // The ports of simulated engines cannot be tested.
    await paste(preflight, 7);
  });

  it('creates a cluster of three managers', async () => {
    await paste(create?.[1]);
    expect(await roles()).toEqual(['MANAGER', 'MANAGER', 'MANAGER']);
  });

  it('shows the impact of a demotion, and changes nothing', async () => {
    const [demote] = readShellBlocks('docs/swarm.md', '## Managers');
    expect(await paste(demote, 3)).toContain('no-fault-tolerance');
    expect(await roles()).toEqual(['MANAGER', 'MANAGER', 'MANAGER']);
  });

  it.each(changes)('%s runs', async (_, example) => {
    await paste(example);
  });

  it('leaves one manager and one worker, with autolock on', async () => {
    expect(await roles()).toEqual(['MANAGER', 'WORKER']);
    const { clusters } = await system.graphql(
      '{ clusters { settings { autolock certificateExpirySeconds } } }',
    );
    expect(clusters).toEqual([{ settings: { autolock: true, certificateExpirySeconds: 2_592_000 } }]);
  });
});
