// Decommissions and replaces nodes with data as docs/nodes/join-and-leave.md shows, on simulated engines.
import { expect, it } from 'vitest';
import { at } from '../../support/at.ts';
import { checkConsoleExamples } from '../../support/console-examples.ts';
import { prepare, startManualSwarm, withTranscript } from '../../support/manual-shell.ts';
import { until } from '../../support/until.ts';
import { writeVolume } from '../../support/volumes.ts';
import { waitForProblem } from '../../support/wait-for-problem.ts';

it('decommissions a node with data', async () => {
  const { system, shell } = await startManualSwarm({
    agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services,volumes' }),
  });
  const [old, next] = [at(system.members, 1).host, at(system.members, 2).host];
  writeVolume(old, 'shop_db_data', { rows: 12 * 2 ** 20 });
  for (const host of [old, next]) writeVolume(host, 'cache_data', { pages: 2 ** 20 });
  // The database starts on web-2, because web-3 is paused.
  await prepare(
    shell,
    `skep service create --name cache --replicas 2 --constraint node.role==worker --mount source=cache_data,target=/data redis:8-alpine
skep node update --availability pause web-3
skep service create --name shop_db --constraint node.role==worker --mount source=shop_db_data,target=/data postgres:17-alpine
skep node update --availability active web-3`,
  );
  expect(await shell.paste('skep decommission web-2 --move-data --dry-run')).toEqual({
    code: 3,
    output: expect.stringMatching(/cache has data on several nodes.*\(--leave-data cache\).*NOT_MOVABLE/s),
  });
  await checkConsoleExamples('docs/nodes/join-and-leave.md', shell, {
    section: '## Decommission a node with data',
  });
  await prepare(shell, "skep decommission web-2 --move-data --leave-data cache --reason 'sold'");
});

it('replaces a dead machine', async () => {
  const { system, shell } = await startManualSwarm();
  // Simulated tasks create no volumes.
  at(system.machines.world?.engines() ?? [], 2).disk.volumes.set('dbdata', { bytes: 1_000 });
  await prepare(
    shell,
    `skep node update --label-add tier=db web-3
    skep service create --name db --constraint node.labels.tier==db --mount src=dbdata,dst=/data postgres:17-alpine`,
  );
  await until(
    async () => (await system.graphql('{ service(id: "db") { data { source } } }')).service.data.length > 0,
    'Skep knows the data',
  );
  await system.enrol(await system.replaceMachine(at(system.members, 2)));
  await waitForProblem(system, 'HOST_REPLACED');
  const reader = withTranscript(shell);
  await checkConsoleExamples('docs/nodes/join-and-leave.md', reader, {
    section: '## Replace a dead machine',
    varying: [/\d+\.\d+\.\d+\.\d+/, /\b[0-9a-f]{12}\b/],
  });
  const accept = 'skep service accept-move db && skep node update --availability active web-3';
  expect(reader.readTranscript()).toContain('db would start without the volume dbdata from the old web-3');
  expect(reader.readTranscript()).toContain(accept);
  await prepare(shell, accept);
});
