// The fallback for messages and hints without a title or next steps, as older servers and stored records have them.
// It rewrites the names of mutations and their inputs to commands and flags.

import { quoteForShell, sh } from '../shared/shell-quote.ts';
import { commandByMutation, formatAction } from './cli-wording.ts';
import { legacyHints, legacySentences } from './legacy-sentences.ts';

/**
 * Converts an input to its CLI form: `role: WORKER` is `worker`, `hosts: ["x"]` is `--host x`, `enabled:
 * true` is `--enable`.
 */
const toCliArgument = (text: string): string => {
  const [key = '', value = ''] = text.split(/:\s*/);
  const unquoted = value.replace(/[["\]]/g, '');
  if (key === 'role') return quoteForShell(unquoted.toLowerCase());
  const flag = sh`--${{ hosts: 'host', enabled: 'enable' }[key] ?? key}`;
  return unquoted === 'true' ? flag : `${flag} ${quoteForShell(unquoted)}`;
};

/** Input fields that messages name, with their flags. */
const flagByInputField: Readonly<Record<string, string>> = {
  waitSeconds: '--wait',
  updateServices: '--update-services',
  skipCheck: '--skip-check',
};

/** Matches a name from the schema and the optional input after a mutation: `updateWebhook(enabled: true)`. */
const apiNamePattern = new RegExp(
  `\\b(${Object.keys({ ...commandByMutation, ...flagByInputField }).join('|')})\\b(?:\\((\\w+: [^)]*)\\))?`,
  'g',
);

const replaceApiNames = (text: string): string =>
  text.replace(apiNamePattern, (match, name: string, input?: string) => {
    const command = commandByMutation[name];
    // `preflight` is also an English word.
    if (!command || command === name) return flagByInputField[name] ?? match;
    return ['skep', command, ...(input ? [toCliArgument(input)] : [])].join(' ');
  });

/** Translates the phrases of earlier releases, which their stored operations still contain. */
const rewriteOlderServerHint = (text: string): string =>
  text
    .replace('leaveSwarm by force', 'skep swarm leave --force')
    .replace('leaveSwarm with force', 'skep swarm leave --force')
    .replace('give unlockKey, from where it is kept', 'give it with --unlock-key-file, from where it is kept')
    .replace('until it is Down, or use force', 'until it is Down, or use --force')
    .replace('name the cluster, or give', 'Choose one with --cluster NAME, or give');

/** `override: [LOCAL_DATA, HOSTS_SKEP]` is `--override local-data,hosts-skep`. */
const replaceOverrides = (text: string): string =>
  text.replace(
    /\boverride: \[([A-Z_, ]+)\]/g,
    (_, names: string) => sh`--override ${names.toLowerCase().replaceAll('_', '-').replaceAll(' ', '')}`,
  );

/** The groups alternate between the server's own words and the text of a `*`. */
const toSentencePattern = (sentence: string): RegExp => {
  const parts = sentence.split('*').map((part) =>
    part
      .replace(/[.+?^${}()|[\]\\]/g, '\\$&')
      .replace('ACTION', '\\w+')
      .replace(/\bID\b/, '[\\w-]+')
      .replace('OVERRIDE', 'override: \\[[A-Z_, ]+\\]'),
  );
  return new RegExp(`^(${parts.join(')(.*?)(')})$`, 's');
};

/** Translates a known sentence of the server to the commands and flags of `skep`, and returns any other text as it is. */
export const translateLegacyText = (text: string): string => {
  for (const sentence of legacySentences) {
    const parts = toSentencePattern(sentence).exec(text)?.slice(1);
    if (parts)
      return parts
        .map((part, index) =>
          index % 2 === 1 ? part : replaceOverrides(replaceApiNames(rewriteOlderServerHint(part))),
        )
        .join('');
  }
  return legacyHints.get(text) ?? text;
};

/** The refusal of a fleet document starts with the step that was refused: `drainNodes web-2: …`. */
export const translateLegacyFailure = (message: string, action: string): string => {
  const [, mutation = '', name, cause = ''] = /^([a-z]+[A-Z]\w+) (\S+): (.*)$/s.exec(message) ?? [];
  return action === 'applyFleet' && name
    ? `${formatAction(mutation)} ${quoteForShell(name)}: ${translateLegacyText(cause)}`
    : translateLegacyText(message);
};

/** Servers up to 0.5.0 lack `OperationStep.awaitedAction`. A wait that needs the user names the command that ends it. */
export const isLegacyInstruction = (waitText: string): boolean => /\s(skep|docker) [a-z]/.test(waitText);
