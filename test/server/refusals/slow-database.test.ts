// A refusal names the same cause no matter how slow the server is.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { readLog } from '../../../lab/processes.ts';
import { at } from '../../support/at.ts';
import { createPerform } from '../../support/perform.ts';
import { startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';

it('reports CLUSTER_UNREACHABLE, not NO_LEADER, when no agent is connected and the database is slow', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'skep-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const failpoints = join(dir, 'failpoints');
  const system = await startSystem({
    processes: 'server',
    engines: { kind: 'simulated', version: '28.5', speed: 20 },
    hosts: 1,
    env: { SKEP_FAILPOINTS: `file:${failpoints}` },
  });
  onTestFinished(() => system.stop());
  const cluster = await system.formSwarm();
  const { agent, host } = at(system.members, 0);

  // By the server's clock, each event takes 20 seconds to save.
  writeFileSync(failpoints, 'event.emitted=sleep(1000)');
  await agent.stop();
  await until(() => readLog(system.server.logPath).includes('agent gone'), 'the connection is closed');
  const perform = createPerform(system.server.url, system.server.adminKey);
  const { failure } = await perform('removeNodes', { cluster, nodes: [host.hostname], dryRun: true });
  rmSync(failpoints);
  expect(failure).toMatchObject({ code: 'CLUSTER_UNREACHABLE' });
});
