// Runs the pages about labels, roles and tokens on simulated engines, and compares their output.
import { expect, it } from 'vitest';
import { checkConsoleExamples } from '../../support/console-examples.ts';
import { prepare, startManualSwarm } from '../../support/manual-shell.ts';

it('docs/nodes/labels-and-roles.md and docs/nodes/tokens.md', async () => {
  const { system, shell } = await startManualSwarm();
  await checkConsoleExamples('docs/nodes/labels-and-roles.md', shell, {
    before: {
      'skep node promote': async () => {
        const labels = await prepare(shell, "skep node inspect --format '{{json .Spec.Labels}}' web-2");
        expect(JSON.parse(labels)).toEqual({ disk: 'ssd', pool: 'web' });
        expect(
          await prepare(shell, "skep node ls --filter node.label=pool=web --format '{{.Hostname}}'"),
        ).toBe('web-2\nweb-3\n');
      },
      'skep node demote': async () =>
        expect(await shell.paste('skep node demote web-2 --dry-run')).toEqual({
          code: 3,
          output: expect.stringMatching(
            /Managers that can fail: 1 before, 0 after.*--override no-fault-tolerance.*EVEN_MANAGERS/s,
          ),
        }),
      'skep cluster what-if': () =>
        prepare(shell, 'skep service create --name web --replicas 3 nginx:1.27-alpine'),
    },
  });
  await checkConsoleExamples('docs/nodes/tokens.md', shell, {
    before: {
      'skep swarm update --cert-expiry': async () =>
        expect(await prepare(shell, 'skep cluster show')).toMatch(
          /Worker token:\s+rotated .* by first admin, revealed .* by first admin, fingerprint \w+/,
        ),
    },
  });
  const { clusters } = await system.graphql(
    '{ clusters { settings { autolock certificateExpirySeconds } } }',
  );
  expect(clusters).toEqual([{ settings: { autolock: true, certificateExpirySeconds: 2_592_000 } }]);
  expect(await prepare(shell, 'skep cluster show')).toMatch(
    /Manager token:\s+rotated .* by first admin, never revealed/,
  );
});
