// Runs the page about retiring a machine on simulated engines, and compares its output.
import { it } from 'vitest';
import { at } from '../../support/at.ts';
import { checkConsoleExamples } from '../../support/console-examples.ts';
import { prepare, startManualSwarm } from '../../support/manual-shell.ts';
import { writeVolume } from '../../support/volumes.ts';

it('docs/retire-a-machine.md', async () => {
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
  await checkConsoleExamples('docs/retire-a-machine.md', shell);
});
