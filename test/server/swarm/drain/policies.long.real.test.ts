// Checks the graceful drain against what only real engines do: ports, replica limits, and folders on one host.
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../support/at.ts';
import { type DrainFixture, type ServiceOptions, startDrainFixture } from '../../../support/drain-fixture.ts';
import { enginesLabel } from '../../../support/engines.ts';

const hostPort = { Ports: [{ Protocol: 'tcp', TargetPort: 80, PublishedPort: 8080, PublishMode: 'host' }] };

describe(`a graceful drain, on ${enginesLabel}`, () => {
  let lab: DrainFixture;
  const drain = (more: object = {}) =>
    lab.perform('drainNodes', { nodes: [lab.ids[1]], graceful: true, ...more });

  const runningOnlyOnDrainedNode = () => ({
    Env: ['NODE={{.Node.Hostname}}'],
    Command: [
      'sh',
      '-c',
      `[ $NODE = ${at(lab.system.members, 1).host.hostname} ] || exit 3; trap "exit 0" TERM; sleep 86400 & wait`,
    ],
    Healthcheck: { Test: ['CMD', 'sh', '-c', 'exit 0'], Interval: 1e9 },
  });

  beforeAll(async () => {
    lab = await startDrainFixture();
  });
  afterAll(() => lab?.system.stop());
  afterEach(() => lab.reset());

  it('moves services with a host port, a replica limit and a parallelism of 0', async () => {
    const specs = [
      await lab.create('port', [1, 2], { endpoint: hostPort, update: { Order: 'start-first' } }),
      await lab.create('limit', [1, 2], { placement: { MaxReplicas: 1 }, update: { Order: 'start-first' } }),
      await lab.create('all', [1], { replicas: 2, update: { Parallelism: 0, Order: 'start-first' } }),
    ];
    expect(await drain()).toMatchObject({ state: 'SUCCEEDED' });
    for (const spec of specs) {
      await lab.expectRestored(spec);
      expect(await lab.getNodes(spec.Name), spec.Name).toEqual([0, 2]);
      expect(await lab.getTasks(spec.Name), spec.Name).toHaveLength(spec.Name === 'all' ? 4 : 3);
    }
  });

  it('maintains a node whose tasks fit nowhere else, and waits until they are back', async () => {
    const services: Record<string, ServiceOptions> = {
      port: { endpoint: hostPort },
      limit: { placement: { MaxReplicas: 1 } },
    };
    for (const [name, options] of Object.entries(services)) await lab.create(name, [0, 1, 2], options);
    const rolled = await lab.perform('rollMaintenance', {
      nodes: [lab.ids[1]],
      graceful: true,
      proceed: 'NONE',
    });
    expect(rolled).toMatchObject({ state: 'SUCCEEDED' });
    expect(rolled.warnings.filter(({ code }: any) => code === 'NOT_GRACEFUL')).toHaveLength(2);
    for (const name of Object.keys(services)) expect(await lab.getNodes(name), name).toEqual([0, 1, 2]);
  });

  it('names a stop-first service that a failed drain leaves without a task', async () => {
    await lab.create('app', [1], {
      replicas: 2,
      // Without a delay, Swarm sometimes stops the second task before it notices the first failure.
      update: { Monitor: 5e9, Delay: 2e9 },
      container: runningOnlyOnDrainedNode(),
    });
    const { failure, warnings } = await drain();
    expect(failure).toMatchObject({ code: 'REPLACEMENT_FAILED' });
    expect(warnings).toContainEqual(
      expect.objectContaining({
        code: 'REPLACEMENTS_PENDING',
        message: expect.stringContaining('app runs 1 of 2'),
      }),
    );
  });

  // Swarm would choose between the two tasks by their random ids, so one round proves little.
  it('keeps the old task of a start-first service whose replacement cannot start', {
    repeats: 7,
  }, async () => {
    const spec = await lab.create('app', [1], {
      update: { Order: 'start-first', Monitor: 5e9 },
      container: runningOnlyOnDrainedNode(),
    });
    const before = await lab.getRunning('app');
    expect(await lab.getNodes('app')).toEqual([1]);
    expect(await drain()).toMatchObject({
      failure: { code: 'REPLACEMENT_FAILED', message: expect.stringContaining('(3)') },
    });
    expect(await lab.getAvailabilities()).toEqual(['active', 'active', 'active']);
    await lab.expectRestored(spec);
    expect((await lab.getRunning('app')).map(({ ID }) => ID)).toEqual(before.map(({ ID }) => ID));
  });
});
