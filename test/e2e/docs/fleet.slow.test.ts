// docs/nodes/fleet.md, on SIMULATED engines: the examples from the first to the last, then a change without Skep.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../support/at.ts';
import { checkConsoleExamples } from '../../support/console-examples.ts';
import { changeNode } from '../../support/docker.ts';
import { createEngineApi } from '../../support/engine-api.ts';
import { createManualShell, type ManualShell, withTranscript } from '../../support/manual-shell.ts';
import { snippet } from '../../support/snippets.ts';
import { type System, startSystem } from '../../support/system.ts';
import { transports } from '../../support/transports.ts';
import { until } from '../../support/until.ts';
import type { Subscriber } from '../../support/ws-subscriber.ts';

describe('docs/nodes/fleet.md, on SIMULATED engines', () => {
  let system: System;
  let reader: ManualShell;
  let drift: Subscriber;

  const setDisk = async (disk: string): Promise<void> => {
    const manager = at(system.members, 0).host;
    const { ID } = (await createEngineApi(manager).nodes())['web-2'];
    await changeNode(manager, ID, () => ({ Labels: { disk } }));
  };

  beforeAll(async () => {
    system = await startSystem({
      engines: { kind: 'simulated', version: '28.5', speed: 4 },
      prefix: 'web-',
      env: { SKEP_DRIFT_INTERVAL_MS: '2000' },
    });
    reader = createManualShell(system);
  });
  afterAll(async () => {
    drift?.stop();
    await system?.stop();
  });

  it('prints what the page shows', async () => {
    const shell = withTranscript(reader);
    await checkConsoleExamples('docs/nodes/fleet.md', shell, {
      before: {
        'skep fleet show': async () => {
          await setDisk('hdd');
          await until(
            async () => (await reader.paste('skep fleet show')).output.includes('hdd'),
            'drift is found',
          );
        },
      },
    });
    expect(shell.readTranscript()).toMatch(/^Host +web-3 +present +none +2$/m);
    expect(shell.readTranscript()).toMatch(
      /\(SINGLE_MANAGER\).*^create swarm production$.*^create service shop$.*^Drift:\s+since /ms,
    );
    await setDisk('ssd');
    await until(async () => (await reader.paste('skep fleet show')).code === 0, 'the drift has ended');
    const { clusters, nodes } = await system.graphql(
      '{ clusters { id name } nodes { edges { node { role labels { key value } } } } }',
    );
    expect(clusters).toMatchObject([{ name: 'production' }]);
    const worker = { node: { role: 'WORKER', labels: [{ key: 'disk', value: 'ssd' }] } };
    expect(nodes.edges).toEqual(
      expect.arrayContaining([{ node: { role: 'MANAGER', labels: [] } }, worker, worker]),
    );
    // A second time nothing differs, which the first line says by its exit code.
    const again = await reader.paste('skep fleet plan fleet.yaml');
    expect(again.code, again.output).toBe(0);
  });

  it('reports drift from an external change, and its end', async () => {
    const { clusters } = await system.graphql('{ clusters { id } }');
    drift = at(transports, 0).listen(system, snippet('docs/nodes/fleet.md', 'Drift'), {
      cluster: clusters[0].id,
    });
    const difference = { kind: 'NODE', name: 'web-2', path: 'labels.disk' };
    await setDisk('hdd');
    const [appeared] = (await drift.next((item) => item.appeared.length > 0, 'drift is reported')).appeared;
    expect(appeared).toMatchObject({ ...difference, declared: 'ssd', actual: 'hdd' });
    await setDisk('ssd');
    const [gone] = (await drift.next((item) => item.gone.length > 0, 'its end is reported')).gone;
    expect(gone).toMatchObject(difference);
    expect(drift.errors).toEqual([]);
  });
});
