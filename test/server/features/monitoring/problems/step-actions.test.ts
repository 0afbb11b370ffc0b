// A step that suggests a `skep` command also has a mutation or a view, from which the console makes a button.
import { readdirSync, readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { expect, it } from 'vitest';
import { createProgram } from '../../../../quoting/program.ts';

const detectors = 'server/features/monitoring/problems';
const files = [
  ...readdirSync(detectors)
    .filter((name) => name.endsWith('.ts'))
    .map((name) => `${detectors}/${name}`),
  'server/features/inspect/usage/diagnose-disk.ts',
  'server/swarm/clusters/health/reminders.ts',
  'server/swarm/nodes/placement-step.ts',
  'server/swarm/tasks/task-cause.ts',
  'server/swarm/services/full-subnet.ts',
];

/** Each of these follows or precedes work by hand, or belongs into a stack file too. */
const exceptions = [
  'detect-data.ts: scaleService',
  'detect-joins.ts: addConstraint',
  'detect-leftovers.ts: scaleService',
  'detect-stale-data.ts: addConstraint',
];

it('leaves no step to the terminal', () => {
  const program = createProgram((path) => readFileSync(path, 'utf8'));
  const commands = files.flatMap((file) => {
    const { nodes, text } = program.load(file);
    return nodes.flatMap((node) => {
      if (node.type !== 'CallExpression' || node.arguments.length !== 2) return [];
      const name = /^skep\.(\w+)/.exec(text.slice(node.arguments[1]?.start, node.end))?.[1];
      return name && text.startsWith('nextStep(', node.start) ? `${basename(file)}: ${name}` : [];
    });
  });
  expect(commands).toEqual(exceptions);
});
