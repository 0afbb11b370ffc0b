// Joins and removes nodes as the manual shows, on simulated engines. The long file has the cases with data.
import { expect, it } from 'vitest';
import { at } from '../../support/at.ts';
import { checkConsoleExamples } from '../../support/console-examples.ts';
import { readShellBlocks } from '../../support/doc-commands.ts';
import { prepare, startManualSystem } from '../../support/manual-shell.ts';

it('docs/nodes/join-and-leave.md', async () => {
  const { shell } = await startManualSystem();
  const preflight = readShellBlocks(
    'docs/troubleshooting/symptoms.md',
    '## A join is refused or the network is blocked',
  );
  // The ports of simulated engines cannot be tested.
  expect(await shell.paste(at(preflight, 0))).toMatchObject({ code: 7 });
  const init = 'skep swarm init --host web-1 --name production';
  await prepare(shell, init);
  expect(await prepare(shell, init)).toMatch(/is already a manager of production.\nNothing changed.\n$/);
  expect(JSON.parse(await prepare(shell, `${init} --format json`))).toMatchObject({ unchanged: true });
  expect(await shell.paste(`${init} --data-path-port 7789`)).toMatchObject({
    code: 3,
    output: expect.stringContaining('web-1 has the data path port 4789, not 7789'),
  });

  await checkConsoleExamples('docs/nodes/join-and-leave.md', shell, { section: '## Join a node' });
  const join = 'skep swarm join --host web-2 --label-add disk=ssd';
  expect(await prepare(shell, join)).toMatch(
    /\(ALREADY_MEMBER\)\nThis node was already part of the swarm, and was updated.\n$/,
  );
  expect(await prepare(shell, join)).toMatch(
    /\(ALREADY_MEMBER\)\nThis node is already part of the swarm.\nNothing changed.\n$/,
  );
  await checkConsoleExamples('docs/nodes/join-and-leave.md', shell, {
    section: '## Leave the swarm and join again',
  });
  expect(await prepare(shell, "skep node inspect --format '{{.Spec.Labels.zone}}' web-3")).toBe('a\n');
  await checkConsoleExamples('docs/nodes/join-and-leave.md', shell, { section: '## Decommission a node' });
  const history = await prepare(
    shell,
    'skep node history web-3 --kind Joined,removed --kind left --format json',
  );
  const membership = ['JOINED', 'LEFT', 'REMOVED'];
  expect(JSON.parse(history).map(({ kind }: { kind: string }) => kind)).toEqual([
    ...membership,
    ...membership,
  ]);
});
