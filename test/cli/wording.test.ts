// `skep` translates the names of mutations in the sentences of older servers, and nowhere else.
import { expect, it } from 'vitest';
import { formatTargetName } from '../../cli/cli-wording.ts';
import { translateLegacyFailure, translateLegacyText } from '../../cli/legacy-wording.ts';
import { capitalizeUnlessName } from '../../shared/wording.ts';

it.each([
  ['no node can run it', 'No node can run it'],
  ['gone lacks services', 'gone lacks services'],
  ['shop_web has 0 tasks', 'shop_web has 0 tasks'],
  ['web-1 is down', 'web-1 is down'],
])('starts the cause "%s" with a capital only if that changes no name', (cause, expected) =>
  expect(capitalizeUnlessName(cause, ['gone'])).toBe(expected),
);

it.each([
  'production has no service mail-redeliver',
  'createAccount timed out',
  'createAccount',
  'the task printed: run updateWebhook(enabled: true)',
  'stack.yml:3: override: [A, B] is not a known key',
  'stack.yml:4: waitSeconds is not set',
  'the hook printed: leaveSwarm by force',
])('leaves "%s" alone', (text) => expect(translateLegacyText(text)).toBe(text));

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
  expect(translateLegacyText(text)).toBe(expected),
);

it('reads a leading mutation as a step only for a fleet document', () => {
  expect(formatTargetName('drainNodes bot', 'applyFleet')).toBe('drain bot');
  expect(formatTargetName('drainNodes bot', 'createApiKey')).toBe('drainNodes bot');
  const message = 'createService redeliver: the port is taken';
  expect(translateLegacyFailure(message, 'applyFleet')).toBe(
    'skep service create redeliver: the port is taken',
  );
  expect(translateLegacyFailure(message, 'deployStack')).toBe(message);
});
