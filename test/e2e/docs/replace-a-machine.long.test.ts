// docs/replace-a-machine.md, on simulated engines.
import { it } from 'vitest';
import { at } from '../../support/at.ts';
import { checkConsoleExamples } from '../../support/console-examples.ts';
import { prepare, startManualSwarm } from '../../support/manual-shell.ts';
import { until } from '../../support/until.ts';
import { waitForProblem } from '../../support/wait-for-problem.ts';

it('docs/replace-a-machine.md', async () => {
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
  await checkConsoleExamples('docs/replace-a-machine.md', shell, {
    varying: [/\d+\.\d+\.\d+\.\d+/, /\b[0-9a-f]{12}\b/],
  });
});
