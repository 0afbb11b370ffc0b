// Checks that the sentences about a change say what happened, to which machine and on what occasion.
import type { NodeChange } from './past.ts';

const verbs: Readonly<Record<string, RegExp>> = {
  JOINED: /^(?:joined|created the swarm)\b/,
  LEFT: /\bleave\b/,
  REMOVED: /^removed\b/,
  'ROLE MANAGER': /^promoted\b/,
  'ROLE WORKER': /^demoted\b/,
  'AVAILABILITY ACTIVE': /^activated\b/,
  'AVAILABILITY PAUSE': /^paused\b/,
  'AVAILABILITY DRAIN': /^drained\b/,
};

/** The words that name the larger change, by the mutation that was sent. */
const occasions: Readonly<Record<string, readonly string[]>> = {
  rollMaintenance: ['maintenance'],
  cancelOperation: ['cancelling', 'maintenance'],
  decommissionNodes: ['decommission'],
  applyFleet: ['fleet'],
  undoOperation: ['undo'],
  rebuildCluster: ['rebuild'],
  replaceHost: ['replacement'],
};
const occasionWords = [...new Set(Object.values(occasions).flat())];

const idPattern = /\b[a-z\d]{25}\b|\b[\da-f]{8}-[\da-f]{4}-/;

const getVerb = ({ kind, old, new: value }: NodeChange): RegExp | undefined => {
  if (kind !== 'LABEL') return verbs[`${kind} ${value}`] ?? verbs[kind];
  if (value === null) return /^removed the label\b/;
  return old === null ? /^added the label\b/ : new RegExp(`^changed .* from ${old} to ${value}\\b`);
};

const listRequiredWords = ({ kind, labelKey, old, new: value, joinedWith }: NodeChange): string[] => {
  if (kind === 'LABEL') return [labelKey ?? '', value ?? old ?? ''];
  if (!joinedWith) return [];
  return [
    value?.toLowerCase() ?? '',
    ...(joinedWith.availability === 'DRAIN' ? ['drained'] : []),
    ...Object.entries(joinedWith.labels).flat(),
  ];
};

/** @param entry the change as the history has it. */
export const checkSentences = (change: NodeChange, entry: Record<string, any>): string[] => {
  const { summary, machineName, operation } = entry;
  const words = summary.split(/[\s,;=]+/);
  const occasion = occasions[change.author.mutation ?? ''] ?? [];
  const isRight =
    getVerb(change)?.test(summary) &&
    [machineName, ...listRequiredWords(change)].every((word) => words.includes(word)) &&
    occasionWords.every((word) => words.includes(word) === occasion.includes(word)) &&
    !idPattern.test(summary);
  // The operation has made a change, and has succeeded unless it was cancelled or has lost its agent.
  const isOperationWrong = change.author.isInterrupted
    ? !operation?.summary.endsWith('(result unknown)')
    : /^(?:tried(?!.*cancelled)|asked|is|would) /.test(operation?.summary ?? '');
  return [
    ...(isRight ? [] : [`the sentence "${summary}" does not describe its change`]),
    ...(isOperationWrong ? [`the operation that ${summary} reads "${operation.summary}"`] : []),
  ];
};
