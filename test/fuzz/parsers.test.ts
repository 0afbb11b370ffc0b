// A short run of the fuzzer, and the inputs with which longer runs found faults. `npm run fuzz` runs it for longer.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { parseTemplate } from '../../cli/output/template.ts';
import { startFuzzer, targets } from './fuzzer.ts';

let fuzzer: Awaited<ReturnType<typeof startFuzzer>>;

beforeAll(async () => {
  // The time cap only ends a parser that hangs; these inputs take milliseconds.
  fuzzer = await startFuzzer({ timeoutMs: 60_000, maxTimes: 5_000 });
});
afterAll(() => fuzzer?.stop());

it.each(targets)('%s: each input is accepted or refused with a message, within the caps', async (target) => {
  const { accepted, refused } = await fuzzer.fuzz(target, { seed: 30, numRuns: 300 });
  // Inputs that all end the same way would test little.
  expect(Math.min(accepted, refused)).toBeGreaterThan(0);
});

it.each([
  ['{{with .Map}}'.repeat(10_000), 'it is nested too deeply'],
  [`{{"a"${' | json'.repeat(40)}}}`, 'a result is longer than 16777216 characters'],
  ['{{pad "a" -1 0}}', 'a width or a result is out of range'],
])('a template is refused with its cause: %#', (template, message) => {
  expect(() => parseTemplate(template)({})).toThrow(message);
});
