// Runs the examples of the page about moves.
import { it } from 'vitest';
import { at } from '../../support/at.ts';
import { checkConsoleExamples } from '../../support/console-examples.ts';
import { prepare, startManualSwarm } from '../../support/manual-shell.ts';
import { writeVolume } from '../../support/volumes.ts';

it('docs/move.md', async () => {
  const { system, shell } = await startManualSwarm({
    agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services:privileged' }),
  });
  writeVolume(at(system.members, 1).host, 'shop_db_data', { base: 41 * 2 ** 20 });
  // A service starts on web-2 while web-3 is paused.
  const createService = (args: string) =>
    prepare(
      shell,
      `skep node update --availability pause web-3
skep service create --constraint node.role==worker --name ${args}
skep node update --availability active web-3`,
    );
  await createService('shop_db --mount source=shop_db_data,target=/data postgres:17-alpine');
  await checkConsoleExamples('docs/move.md', shell, {
    before: {
      'skep service move shop_files': () =>
        createService('shop_files --mount type=bind,source=/srv/files,target=/files nginx:1-alpine'),
    },
  });
});
