// Whatever a problem says, its message keeps the limits of each service and contains no mention or markup.
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { formatNotification } from '../../../../../server/features/monitoring/notifications/formats.ts';
import type { ProblemNotification } from '../../../../../server/features/monitoring/notifications/notification.ts';
import { bodySchemas } from './receivers.ts';

const pieces = [
  '<!channel>',
  '@everyone',
  '<@1>',
  '[a](b)',
  '```',
  '&',
  '"',
  '\\',
  '_',
  '\n',
  '🐝',
  '\ud800',
  '\u202e',
  'a',
];
const text = fc
  .tuple(
    fc.array(fc.constantFrom(...pieces), { minLength: 1, maxLength: 3 }),
    fc.constantFrom(1, 30, 130, 399, 3_000),
  )
  .map(([parts, count]) => parts.join('').repeat(count));

const toNotification = ([what = '', cause = '', step = '', command = '']: string[]): ProblemNotification => {
  const subject = { kind: 'SERVICE' as const, id: 's', name: what };
  const next = { text: step, command, mutation: null };
  const base = { id: 'service:s', severity: 'ERROR' as const, subject, what };
  return {
    type: 'problem.started',
    incidentId: 'i',
    problem: {
      ...base,
      kind: 'CRASH_LOOP',
      clusterId: 'c',
      since: new Date(0),
      cause,
      next,
      alternative: next,
    },
    symptoms: Array.from({ length: 12 }, () => base),
    cluster: { id: 'c', name: cause },
    endedAt: null,
    isSubjectRemoved: false,
  };
};
const format = (type: Parameters<typeof formatNotification>[0], texts: string[]) =>
  JSON.parse(formatNotification(type, toNotification(texts), new Date(0), 'https://skep.example'));

it.each(['SLACK', 'DISCORD', 'NTFY'] as const)('%s accepts any problem', async (type) => {
  await fc.assert(
    fc.property(fc.array(text, { minLength: 4, maxLength: 4 }), (texts) => {
      const body = format(type, texts);
      bodySchemas[type].parse(type === 'NTFY' ? { ...body, topic: 't' } : body);
      expect(JSON.stringify(body)).toContain('https://skep.example/services/c/s');
      expect(JSON.stringify(body)).not.toMatch(/\\ud[89a-f]|\u202e/);
    }),
    { numRuns: 150 },
  );
});

it('keeps a command as it is, and leaves it out instead of cutting it', () => {
  const command = "skep node rm a_b && skep swarm join --host 'w 1'";
  expect(format('DISCORD', ['a', 'b', 'c', command]).embeds[0].description).toContain(
    `\`\`\`\n${command}\n\`\`\``,
  );
  expect(format('EMAIL', ['a', 'b', 'c', command]).text).toContain(`Next step: c:\n  ${command}\n`);
  expect(format('EMAIL', ['a', 'b', 'c', command.repeat(20)]).text).not.toContain('skep node rm');
});

it('puts no line break into the subject of an e-mail', () => {
  expect(format('EMAIL', ['a\r\nBcc: x@example.com', 'b', 'c', 'd']).subject).toBe(
    '[Skep] Error: a Bcc: x@example.com (b)',
  );
});
