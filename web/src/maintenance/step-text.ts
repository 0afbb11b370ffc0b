// Rewords the details of a maintenance's steps for the console. The server writes them for the command line,
// whose output must stay as released.
import { capitalizeUnlessName } from '../../../shared/wording.ts';

/** A command stays in the text if no button does its job. */
const replacements: readonly (readonly [RegExp, string])[] = [
  [/; when its maintenance is done, run: skep .*/, '. Update or restart it, then choose Continue'],
  [/; if it needs none, run: skep .*/, '. If it needs none, choose Continue'],
  [/, or after skep maintenance proceed/, ', or when you choose Continue'],
  [/, or skip it with: skep .*/, ', or choose Continue to skip it'],
  [/; if it is the right machine, run: skep .*/, '. If it is the right machine, release it on its page'],
  [/; run: skep swarm unlock .*/, '. Unlock it on its page'],
  [/ of the selection (is|are) in maintenance, drained or not Ready; at most \d+ may be/, ' $1 unavailable'],
];

export const rewordStepDetail = (detail: string): string =>
  replacements.reduce((text, [pattern, replacement]) => text.replace(pattern, replacement), detail);

export const toStepSentence = (detail: string, hostname: string): string =>
  `${capitalizeUnlessName(rewordStepDetail(detail), [hostname])}.`;
