// The console words the steps of a maintenance without the commands that its buttons replace.
import { expect, it } from 'vitest';
import { toStepSentence } from '../../web/src/maintenance/step-text.ts';

it.each([
  [
    'web is drained and continues after its reboot; if it needs none, run: skep maintenance proceed web',
    'web is drained and continues after its reboot. If it needs none, choose Continue.',
  ],
  [
    'web is drained and continues after a restart of its engine, or after skep maintenance proceed',
    'web is drained and continues after a restart of its engine, or when you choose Continue.',
  ],
  [
    'the engine of web is not active in the swarm yet: LOCKED; run: skep swarm unlock --host web',
    'The engine of web is not active in the swarm yet: LOCKED. Unlock it on its page.',
  ],
  [
    'w1, w2 of the selection are in maintenance, drained or not Ready; at most 2 may be',
    'w1, w2 are unavailable.',
  ],
])('rewords “%s”', (detail, sentence) => expect(toStepSentence(detail, 'web')).toBe(sentence));
