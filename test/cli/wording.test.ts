// `skep` translates the names of mutations in the server's own sentences, and nowhere else.
import { readdirSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import {
  commandByMutation,
  formatFailureMessage,
  formatTargetName,
  toCliWording,
} from '../../cli/cli-wording.ts';

it.each([
  'production has no service mail-redeliver',
  'createAccount timed out',
  'createAccount',
  'the task printed: run updateWebhook(enabled: true)',
  'stack.yml:3: override: [A, B] is not a known key',
  'stack.yml:4: waitSeconds is not set',
  'the hook printed: leaveSwarm by force',
])('leaves "%s" alone', (text) => expect(toCliWording(text)).toBe(text));

it.each([
  [
    'deployStack in the stack redeliver requires the permission service:write',
    'skep stack deploy in the stack redeliver requires the permission service:write',
  ],
  [
    'updateService of createAccount, mail-redeliver is still running: operation 1',
    'skep service update of createAccount, mail-redeliver is still running: operation 1',
  ],
  [
    'paused by drainNodes; to continue, run resumeMaintenance',
    'paused by drainNodes; to continue, run skep maintenance resume',
  ],
])('translates only the server’s words in "%s"', (text, expected) =>
  expect(toCliWording(text)).toBe(expected),
);

it('reads a leading mutation as a step only for a fleet document', () => {
  expect(formatTargetName('drainNodes bot', 'applyFleet')).toBe('drain bot');
  expect(formatTargetName('drainNodes bot', 'createApiKey')).toBe('drainNodes bot');
  const message = 'createService redeliver: the port is taken';
  expect(formatFailureMessage(message, 'applyFleet')).toBe(
    'skep service create redeliver: the port is taken',
  );
  expect(formatFailureMessage(message, 'deployStack')).toBe(message);
});

const fillPlaceholders = (line: string): string => {
  const filled = line.replace(/\$\{[^{}]*\}/g, 'X');
  return filled === line ? line : fillPlaceholders(filled);
};

it('knows each sentence in the server’s source that names a mutation', () => {
  const server = new URL('../../server/', import.meta.url);
  const names = Object.entries(commandByMutation).flatMap(([name, command]) =>
    command && command !== name ? name : [],
  );
  const apiName = new RegExp(`\\b(${names.join('|')})\\b|override: \\[`);
  const sentences = readdirSync(server, { recursive: true, encoding: 'utf8' })
    // Descriptions in the schema are for users of the API.
    .filter((path) => path.endsWith('.ts') && !/\b(schema|generated)\//.test(path))
    .flatMap((path) => readFileSync(new URL(path, server), 'utf8').split('\n'))
    .filter((line) => apiName.test(line) && !/^\s*(\/\/|\/?\*)/.test(line))
    .flatMap((line) => [...fillPlaceholders(line).matchAll(/(['`])(.*?)\1/g)].map(([, , text = '']) => text))
    .filter((text) => text.includes(' ') && apiName.test(text))
    // `needsPermission` completes such a subject.
    .map((text) => text.replace(/ also$/, ' also requires the permission X'));
  expect(sentences.length).toBeGreaterThan(10);
  const unknown = sentences.filter((text) => apiName.test(toCliWording(text)));
  expect(unknown, 'add these to cli/server-sentences.ts').toEqual([]);
});
