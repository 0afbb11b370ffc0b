// In a large fleet, managers still witness each head of the audit log at once, and the other hosts later.
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { at } from '../../support/at.ts';
import { connectFleetHost, type FleetConnection, seedFleet } from '../../support/fleet.ts';
import { createPerform } from '../../support/perform.ts';
import { startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';

/** These hosts get a head every 30 seconds. */
const hostCount = 500;

it('sends a manager every head, and the other hosts the newest one later', async () => {
  const system = await startSystem({ engines: { kind: 'simulated', version: '28.5', speed: 1 }, hosts: 1 });
  const connections: FleetConnection[] = [];
  onTestFinished(() => {
    for (const connection of connections) connection.cut();
    return system.stop();
  });
  await system.formSwarm();
  await system.server.stop();
  const fleet = seedFleet(join(system.dir, 'data/skep.db'), hostCount);
  await system.server.start();
  for (const host of fleet) {
    connections.push(connectFleetHost(system.server.socketUrl.replace(/graphql$/, 'agent'), host));
    await connections.at(-1)?.ready;
  }
  const { hostId } = at(system.members, 0);
  const readLastSeq = (): number => (connections.at(-1)?.head() as { seq: number } | null)?.seq ?? 0;
  const readManagerSeq = async (): Promise<number> =>
    (await system.graphql(`{ host(id: "${hostId}") { auditWitness { newest { seq } } } }`)).host.auditWitness
      .newest?.seq ?? 0;
  const firstSeq = await until(() => readLastSeq() || null, 'the last host has a head');

  const perform = createPerform(system.server.url, system.server.adminKey);
  let seq = firstSeq;
  for (const name of ['first', 'second']) {
    await perform('renameHost', { id: hostId, name });
    const before = seq;
    seq = await until(
      async () => ((await readManagerSeq()) > before ? readManagerSeq() : null),
      'the manager has a newer head',
    );
  }
  expect(readLastSeq()).toBe(firstSeq);
  await until(() => readLastSeq() >= seq, 'the last host has that head', 60_000);
});
