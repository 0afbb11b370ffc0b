// The server is killed after a command took effect. The change is still in the audit log and can be undone.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../support/at.ts';
import { readAudit } from '../../support/audit-log.ts';
import { listNodes } from '../../support/docker.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { runKilledAtFailpoint } from '../../support/kill-at-failpoint.ts';
import { createPerform } from '../../support/perform.ts';
import { createService } from '../../support/services.ts';
import { type System, startSystem } from '../../support/system.ts';

describe(`a server that is killed after a change, on ${enginesLabel}`, () => {
  const env: NodeJS.ProcessEnv = {};
  let system: System;
  let cluster: string;
  let node: string;
  let service: string;

  beforeAll(async () => {
    system = await startSystem({ processes: 'server', engines, hosts: 2, env });
    await Promise.all(system.members.map(({ host }) => host.importImage?.()));
    cluster = await system.formSwarm();
    const { host } = at(system.members, 0);
    const { hostname } = at(system.members, 1).host;
    node = (await listNodes(host)).find(({ Description }) => Description.Hostname === hostname)?.ID ?? '';
    service = await createService(host, { name: 'web' });
  });
  afterAll(() => system?.stop());

  const cases = [
    ['updateNodeLabels', { set: [{ key: 'disk', value: 'ssd' }] }, 'labels.disk', null, 'ssd'],
    ['drainNodes', {}, 'availability', 'ACTIVE', 'DRAIN'],
    ['promoteNodes', {}, 'role', 'WORKER', 'MANAGER'],
    ['scaleService', null, 'replicas', 1, 2],
    ['rollbackService', null, 'replicas', 2, 1],
  ] as const;

  it.each(cases)('%s: the audit log has the change, and undo can use it', async (...testCase) => {
    const [mutation, more, path, old, now] = testCase;
    const services = { scaleService: { services: [{ service, replicas: 2 }] }, rollbackService: { service } };
    const input = more ? { nodes: [node], ...more } : services[mutation as keyof typeof services];
    const { id, state } = await runKilledAtFailpoint(system, env, 'command.beforeResult', mutation, {
      cluster,
      ...input,
    });
    expect(state).toBe('SUCCEEDED');
    const changed = [{ path: `${more ? node : service}.${path}`, old, new: now }];
    expect(await readAudit(system.graphql, { operation: id, phase: ['OUTCOME'] })).toMatchObject([
      { changes: changed },
    ]);
    const perform = createPerform(system.server.url, system.server.adminKey);
    const { payload } = await perform('undoOperation', { id, dryRun: true });
    expect(payload.restored).toHaveLength(1);
  });
});
