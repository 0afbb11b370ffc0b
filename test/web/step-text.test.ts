// The console words the steps of a maintenance without the commands that its buttons replace.
import { expect, it } from 'vitest';
import { toStepSentence } from '../../web/src/maintenance/step-text.ts';

const detail = 'text for the command line';

it.each([
  ['PROCEED', 'web is drained', 'web is drained. Update or restart it, then choose Continue.'],
  [
    'SKIP_REBOOT',
    'web is drained and continues after its reboot',
    'web is drained and continues after its reboot. If it needs none, choose Continue.',
  ],
  [
    'SKIP_RESTART',
    'web is drained and continues after a restart of its engine',
    'web is drained and continues after a restart of its engine, or when you choose Continue.',
  ],
  [
    'UNLOCK_HOST',
    'the engine of web is not active in the swarm yet: LOCKED',
    'The engine of web is not active in the swarm yet: LOCKED. Unlock it on its page.',
  ],
  [null, 'web, w2 are unavailable', 'web, w2 are unavailable.'],
] as const)('words the advice for %s', (awaitedAction, summary, sentence) =>
  expect(toStepSentence({ detail, summary, awaitedAction }, 'web')).toBe(sentence),
);

it.each([
  ['RUN_COMMAND', 'web may run tasks again'],
  [null, null],
] as const)('shows the detail for %s, which has no button', (awaitedAction, summary) =>
  expect(toStepSentence({ detail, summary, awaitedAction }, 'web')).toBe('Text for the command line.'),
);
