// docs/apps/services.md, on SIMULATED engines, which have every image at once: real ones would fetch nginx from a registry.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../support/at.ts';
import { checkConsoleExamples } from '../../support/console-examples.ts';
import { createManualShell, type ManualShell, prepare } from '../../support/manual-shell.ts';
import { snippet } from '../../support/snippets.ts';
import { type System, startSystem } from '../../support/system.ts';
import { transports } from '../../support/transports.ts';
import type { Subscriber } from '../../support/ws-subscriber.ts';

describe('docs/apps/services.md, on SIMULATED engines', () => {
  let system: System;
  let reader: ManualShell;
  let cluster: string;
  let followed: Subscriber;

  const succeeded = { state: 'SUCCEEDED', failure: null };

  beforeAll(async () => {
    system = await startSystem({ engines: { kind: 'simulated', version: '28.5', speed: 4 }, prefix: 'web-' });
    cluster = await system.formSwarm();
    reader = createManualShell(system);
    followed = at(transports, 0).listen(system, snippet('docs/apps/services.md', 'Follow'), { cluster });
  });
  afterAll(async () => {
    followed?.stop();
    await system?.stop();
  });

  it('prints what the page shows', async () => {
    await checkConsoleExamples('docs/apps/services.md', reader, {
      section: '## Create, update and roll back a service',
    });
    expect(await prepare(reader, 'skep service ls')).toMatch(
      / web +replicated +2\/2 +nginx:1.28-alpine +\*:8080->80\/tcp$/m,
    );
    expect(await prepare(reader, 'skep service history web')).toMatch(
      /^4 .* Rollback +Succeeded .* back to two$/m,
    );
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
    const { createService } = await system.graphql(snippet('docs/apps/services.md', 'Create'), { cluster });
    expect(createService).toMatchObject({ ...succeeded, progress: { done: 3, total: 3, unit: 'tasks' } });
  });

  it('prints the logs of all tasks', async () => {
    await prepare(
      reader,
      "skep service create --name app --replicas 2 shop:1.4-alpine sh -c 'echo listening on port 8080; sleep 86400'",
    );
    await checkConsoleExamples('docs/apps/services.md', reader, {
      section: '## Read logs and open a shell',
      varying: [/app\.\d|web-\d/],
    });
  });

  it('moves services to the new version of a secret', async () => {
    await checkConsoleExamples('docs/apps/services.md', reader, { section: '## Secrets and configs' });
    const { secrets } = await system.graphql(
      'query($cluster: ID!) { secrets(cluster: $cluster) { edges { node { name services { name } } } } }',
      { cluster },
    );
    expect(secrets.edges).toContainEqual({ node: { name: 'db-password-v2', services: [{ name: 'web' }] } });
  });

  it('saves the login of a registry', async () => {
    reader.save('password.txt', 'right');
    await checkConsoleExamples('docs/apps/services.md', reader, { section: '## Private registries' });
    expect(await prepare(reader, 'skep registry ls')).toMatch(/^private\.test +ci /m);
  });

  it('makes a service known by name on a network', async () => {
    await prepare(
      reader,
      'skep network create --driver overlay backend\nskep service update --network-add backend web',
    );
    const { networks } = await system.graphql(
      'query($cluster: ID!) { networks(cluster: $cluster) { edges { node { name services { discovery { name kind } } } } } }',
      { cluster },
    );
    const { services } = networks.edges.find(({ node }: any) => node.name === 'backend').node;
    expect(services[0].discovery).toEqual(
      expect.arrayContaining([
        { name: 'web', kind: 'VIRTUAL_IP' },
        { name: 'tasks.web', kind: 'TASKS' },
      ]),
    );
  });

  it('sets the kind of a service', async () => {
    await prepare(reader, 'skep service create --name worker shop:1.4-alpine');
    await prepare(reader, 'skep service update --label-add skep.kind=periodic worker');
    expect(await prepare(reader, 'skep service inspect --pretty worker')).toMatch(
      /^Kind:\s+periodic \(it has the label skep.kind=periodic\)$/m,
    );
  });
});
