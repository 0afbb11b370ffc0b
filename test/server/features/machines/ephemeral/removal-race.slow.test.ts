// An ephemeral host can be removed while the detectors, which run in slices, still have findings about its absence.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { readLog } from '../../../../../lab/processes.ts';
import { createEphemeralFixture } from '../../../../support/ephemeral-fixture.ts';
import { readProblemHistory } from '../../../../support/problem-log.ts';
import { startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';

it('lists no problem for a host that is removed during a refresh of the problems', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'skep-failpoints-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const failpointFile = join(dir, 'failpoints');
  const system = await startSystem({
    engines: { kind: 'simulated', version: '28.5', speed: 10 },
    hosts: 1,
    processes: 'server',
    env: { SKEP_FAILPOINTS: `file:${failpointFile}`, SKEP_WEBHOOK_GRACE_SECONDS: '0' },
  });
  onTestFinished(() => system.stop());
  const fixture = createEphemeralFixture(system, await system.formSwarm());
  onTestFinished(async () => void (await fixture.stop()));
  const machine = await fixture.boot((await fixture.createLine()).secret);

  const reachFailpoint = async (action: string): Promise<void> => {
    writeFileSync(failpointFile, `problems.detected=${action}`);
    await until(
      () => readLog(system.server.logPath).includes(`"action":"${action}"`),
      `a refresh reaches the ${action}`,
    );
  };

  await fixture.cut(machine);
  await until(async () => {
    const query = 'query($id: ID!) { host(id: $id) { status node { status { state } } } }';
    const { host } = await system.graphql(query, { id: machine.hostId });
    return !host || (host.status === 'DISCONNECTED' && host.node?.status.state !== 'READY');
  }, 'the host has vanished');
  await reachFailpoint('pause');
  await fixture.waitUntilRemoved(machine);
  // The next refresh starts only after the paused one has stored its events.
  await reachFailpoint('note');

  const subjectIds = [machine.hostId, machine.nodeId];
  const problems = (await readProblemHistory(system.dir)).filter(({ id }) =>
    subjectIds.some((subjectId) => id.includes(subjectId)),
  );
  expect(problems).toEqual([]);
});
