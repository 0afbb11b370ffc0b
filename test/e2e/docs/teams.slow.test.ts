// Runs the page about teams on simulated engines, with the key that it creates.
import { expect, it } from 'vitest';
import { checkConsoleExamples } from '../../support/console-examples.ts';
import { type ManualShell, prepare, startManualSwarm } from '../../support/manual-shell.ts';
import { waitForProblem } from '../../support/wait-for-problem.ts';

/** Each command runs in a new shell, so this repeats the exports that a reader's terminal would keep. */
const keepExports = (shell: ManualShell): ManualShell => {
  const exports: string[] = [];
  return {
    ...shell,
    paste: (command) => {
      const result = shell.paste([...exports, command].join('\n'));
      if (command.startsWith('export ')) exports.push(command);
      return result;
    },
  };
};

it('docs/teams.md', async () => {
  const { system, shell: adminShell } = await startManualSwarm();
  adminShell.save('blog.yml', 'services: {app: {image: "nginx:1.27-alpine"}}');
  await prepare(adminShell, 'skep stack deploy -c blog.yml blog');
  const { eventCursor } = await system.graphql('{ eventCursor }');
  await prepare(adminShell, 'skep service scale blog_app=2 --detach');
  const shell = keepExports(adminShell);
  await checkConsoleExamples('docs/teams.md', shell, {
    before: {
      'skep problems': () =>
        waitForProblem(system, 'TASKS_MISSING', ({ cause }) => cause.includes('disk=ssd')),
    },
    varying: [/web-\d/, /(?<=Key shop-ci \()\w+/, /^\d+ /],
  });

  for (const [command, expected] of Object.entries({
    [`watch services --after ${eventCursor} --count 1`]: 'added service shop_web',
    [`watch operations --after ${eventCursor} --count 1`]: 'deployStack by shop-ci',
    'audit --actor shop-ci --action createSilence': 'the fix is in review',
    'service top': 'shop_web',
    'silence ls': 'the fix is in review',
    'silence rm shop': 'shop',
  })) {
    const output = await prepare(shell, `skep ${command}`);
    expect(output, command).toContain(expected);
    expect(output, command).not.toContain('blog');
  }
}, 240_000);
