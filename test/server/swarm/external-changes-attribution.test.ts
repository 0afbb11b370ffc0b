// Back-to-back changes of a service are never mistaken for external changes.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { at } from '../../support/at.ts';
import { readAuditHead, readExternalChanges } from '../../support/audit-log.ts';
import { engines } from '../../support/engines.ts';
import { createPerform } from '../../support/perform.ts';
import { gracefulCommand } from '../../support/services.ts';
import { type System, startSystem } from '../../support/system.ts';

let system: System;
// The change before it is read meanwhile.
const env = { SKEP_FAILPOINTS: 'command.beforeSend=sleep(100)' };

beforeAll(async () => {
  system = await startSystem({ engines, hosts: 1, processes: 'server', env });
});
afterAll(() => system?.stop());

it('attributes a change that immediately follows another to Skep', async () => {
  const cluster = await system.formSwarm();
  await at(system.members, 0).host.importImage?.();
  const perform = createPerform(system.server.url, system.server.adminKey);
  const service = { cluster, image: 'bb:1', command: gracefulCommand, endpointMode: 'DNSRR' };
  await perform('createService', { ...service, name: 'busy' });
  const head = await readAuditHead(system.graphql);
  const changes = Array.from({ length: 20 }, (_, index) => ({ key: 'n', value: `${index}` }));
  const ended = await Promise.all(
    changes.map((label) =>
      perform('updateService', { cluster, service: 'busy', labels: [label], waitSeconds: 120 }),
    ),
  );
  expect(ended.map(({ state }) => state)).toEqual(changes.map(() => 'SUCCEEDED'));
  expect(await readExternalChanges(system.graphql, head)).toEqual([]);
});
