// docs/services.md, on SIMULATED engines, which have every image at once: real ones would fetch nginx from a registry.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../support/at.ts';
import { checkConsoleExamples } from '../../support/console-examples.ts';
import { createManualShell, type ManualShell } from '../../support/manual-shell.ts';
import { snippet } from '../../support/snippets.ts';
import { type System, startSystem } from '../../support/system.ts';
import { transports } from '../../support/transports.ts';
import type { Subscriber } from '../../support/ws-subscriber.ts';

describe('docs/services.md, on SIMULATED engines', () => {
  let system: System;
  let reader: ManualShell;
  let cluster: string;
  let followed: Subscriber;

  const succeeded = { state: 'SUCCEEDED', failure: null };

  beforeAll(async () => {
    system = await startSystem({ engines: { kind: 'simulated', version: '28.5', speed: 4 }, prefix: 'web-' });
    cluster = await system.formSwarm();
    reader = createManualShell(system);
    followed = at(transports, 0).listen(system, snippet('docs/services.md', 'Follow'), { cluster });
  });
  afterAll(async () => {
    followed?.stop();
    await system?.stop();
  });

  it('prints what the page shows', async () => {
    await checkConsoleExamples('docs/services.md', reader, { varying: [/web-\d/] });
  });

  it('leaves the service as the examples describe, and reports each change', async () => {
    const { service } = await system.graphql(
      'query($cluster: ID!) { service(id: "web", cluster: $cluster) { image replicas runningTasks history(first: 5) { action reason } } }',
      { cluster },
    );
    expect(service).toMatchObject({
      image: expect.stringContaining('nginx:1.28-alpine'),
      replicas: 2,
      runningTasks: 2,
    });
    expect(service.history).toContainEqual({ action: 'rollbackService', reason: 'back to two' });
    for (const action of ['createService', 'updateService', 'scaleService', 'rollbackService'])
      await followed.next(({ operation }) => operation?.action === action, `${action} is reported`);
    expect(followed.errors).toEqual([]);
  });

  it('creates a service through the API', async () => {
    const { createService } = await system.graphql(snippet('docs/services.md', 'Create'), { cluster });
    expect(createService).toMatchObject({ ...succeeded, progress: { done: 3, total: 3, unit: 'tasks' } });
  });

  it('shows the names of a network’s services', async () => {
    await checkConsoleExamples('docs/networks.md', reader);
    const { networks } = await system.graphql(snippet('docs/networks.md', 'Discovery'), { cluster });
    const { services } = networks.edges.find(({ node }: any) => node.name === 'backend').node;
    const names = services[0].discovery.map(({ name, kind }: any) => [name, kind]);
    expect(names).toEqual(
      expect.arrayContaining([
        ['web', 'VIRTUAL_IP'],
        ['tasks.web', 'TASKS'],
      ]),
    );
  });

  it('moves services to the new version of a secret', async () => {
    await checkConsoleExamples('docs/secrets.md', reader);
    const { rotateSecret } = await system.graphql(snippet('docs/secrets.md', 'Rotate'), {
      cluster,
      value: 'battery staple',
    });
    expect(rotateSecret).toMatchObject(succeeded);
    const { secrets } = await system.graphql(
      'query($cluster: ID!) { secrets(cluster: $cluster) { edges { node { name services { name } } } } }',
      { cluster },
    );
    expect(secrets.edges).toContainEqual({ node: { name: 'db-password-v2', services: [{ name: 'web' }] } });
  });
});
