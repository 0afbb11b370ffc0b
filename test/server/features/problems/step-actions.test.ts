// A step that suggests a `skep` command also has a mutation or a view, from which the console makes a button.
import { readdirSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';

const detectors = 'server/features/problems';
const files = [
  ...readdirSync(detectors)
    .filter((name) => name.endsWith('.ts'))
    .map((name) => `${detectors}/${name}`),
  'server/features/usage/diagnose-disk.ts',
  'server/swarm/clusters/health/reminders.ts',
  'server/swarm/nodes/placement-step.ts',
  'server/swarm/tasks/task-cause.ts',
  'server/swarm/services/full-subnet.ts',
];
/** Matches a command that is the last argument of a call. */
const lastArgumentPattern = /,\s+(?:sh)?[`'](skep [a-z -]*[a-z])[^`'\n]*[`'],?\s*\)/g;

it('leaves no step to the terminal', () => {
  const commands = files.flatMap((file) =>
    Array.from(readFileSync(file, 'utf8').matchAll(lastArgumentPattern), ([, command]) => command),
  );
  expect(commands).toEqual([]);
});
