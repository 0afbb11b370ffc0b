// No sentence in the console has a flag or a `skep` command where a button or a field does the job.
import { readdirSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { commandPattern, removeCommandAdvice } from '../../web/src/ui/remove-command-advice.ts';
import { findConsoleCommands } from './find-console-commands.ts';
import { createProgram } from './program.ts';

/** These texts are plain strings, or lack a title. The console shows their advice for the command line only on request. */
const foldedMessages = [
  'server/features/deploy/git/inputs/commit-files.ts',
  'server/features/deploy/git/inputs/mounts.ts',
  'server/features/deploy/stacks/export/export-stack.ts',
  'server/features/deploy/stacks/plan/bound-volumes.ts',
  'server/features/deploy/stacks/plan/moved-binds.ts',
  'server/features/deploy/stacks/plan/plan-stack.ts',
  'server/features/deploy/undo/',
  'server/features/disaster-recovery/rebuild/',
  'server/features/monitoring/problems/detect-overlaps.ts',
  'server/features/monitoring/problems/returning-writers.ts',
  'server/features/people/offboarding/findings.ts',
  'server/hosts/revocation-warnings.ts',
  'server/swarm/services/plan/validate-service.ts',
  'server/swarm/services/rollout/',
];

const exceptions = {
  'another module makes it a hint, or a message with a title': [
    'server/hosts/preflight/',
    'server/swarm/drain/plan-moves.ts',
    'server/swarm/nodes/impact/warnings.ts',
    'server/swarm/services/data/warnings/local-data-warnings.ts',
    'server/swarm/services/data/warnings/start-warnings.ts',
  ],
  'the console has no control for it': [
    'server/features/deploy/git/repository/fetch-error.ts',
    'server/features/disaster-recovery/recovery/',
    'server/features/monitoring/problems/detect-network-paths.ts',
    'server/swarm/clusters/health/advice.ts',
    'server/swarm/networks/create.ts',
    'server/swarm/nodes/labels.ts',
    'server/swarm/services/full-subnet.ts',
    'web/src/session/consent.tsx',
    'web/src/shell/terminal.tsx',
  ],
  'the console does not show it': [
    'server/access/grant-input.ts',
    'server/features/admin/',
    'server/features/machines/fleet/document-schema.ts',
    'server/features/monitoring/metrics/',
    'server/hosts/auto-join.ts',
    'server/operations/warning-codes.ts',
    'server/swarm/membership/cleanup.ts',
    'server/swarm/nodes/reference.ts',
  ],
  'the page of a maintenance words its own waits': ['server/features/machines/maintenance/'],
};

const mayHaveCommand = (source: string): boolean =>
  commandPattern.test(source) || source.includes('formatNextStep(');

const program = createProgram((path) => readFileSync(path, 'utf8'));
const sentences = [
  'server/access',
  'server/features',
  'server/hosts',
  'server/operations',
  'server/swarm',
  'web/src',
]
  .flatMap((folder) =>
    readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((name) => `${folder}/${name}`),
  )
  .filter(
    (path) => /\.tsx?$/.test(path) && !path.includes('/schema') && mayHaveCommand(readFileSync(path, 'utf8')),
  )
  .flatMap((path) => findConsoleCommands(program, path).map((text) => ({ path, text })));

const isIn = (prefixes: readonly string[], path: string): boolean =>
  prefixes.some((prefix) => path.startsWith(prefix));

it('keeps flags and commands out of the sentences that the console shows', () => {
  const allowed = [foldedMessages, ...Object.values(exceptions)].flat();
  const found = sentences.filter(({ path }) => !isIn(allowed, path));
  expect(found, 'Give the finding a title, and put the command or flag into a next step').toEqual([]);
});

it('can separate the advice for the command line from each plain message', () => {
  const folded = sentences.filter(({ path }) => isIn(foldedMessages, path));
  expect(folded.length).toBeGreaterThan(0);
  // Some texts continue a sentence that starts elsewhere.
  expect(folded.filter(({ text }) => removeCommandAdvice(text.replace(/^, /, '…, ')) === '')).toEqual([]);
});

it.each([
  ["warn({ message: 'it is old; run: skep host update' })", 1],
  ["const message = 'it is old; deploy with --prune'; warn({ message })", 1],
  ["const message = 'it is old; deploy with --prune'; warn({ message, title: 'it is old' })", 0],
  ["nextStep('Deploy with --prune')", 1],
  ["repeatStep('Remove old services', '--prune')", 0],
  ["new Failure('BUSY', 'see skep op ls')", 1],
  ["new Failure('BUSY', 'it is busy', 'see: skep op ls')", 0],
  ['const Empty = () => <p>Deploy one with skep stack deploy.</p>', 1],
])('counts the sentences with a command in %s', (source, count) => {
  expect(
    findConsoleCommands(
      createProgram(() => source),
      'example.tsx',
    ),
  ).toHaveLength(count);
});
