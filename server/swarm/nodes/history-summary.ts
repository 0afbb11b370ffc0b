// Describes an entry of the nodes' history in the past tense, without its actor.

import { describeNodeChange, formatLabel } from '../../../shared/activity/describe-changes.ts';
import { maxJoinLabels } from '../../../shared/activity/join-labels.ts';
import { formatOldNode } from '../../../shared/activity/phrase.ts';
import { formatMember } from '../../../shared/activity/special-phrases.ts';
import { describeAction } from '../../../shared/activity/verbs.ts';
import { formatNames } from '../../../shared/format-names.ts';
import { getPinnedNameOfLabel, toHoldChange, withoutPinLabels } from '../../../shared/service-pins.ts';
import type { Change } from '../../platform/events/event.ts';
import type { EntryDetails, HistoryField } from '../clusters/changes/history-entry.ts';
import type { ParentOperation } from './history-parent.ts';

type DescribedEntry = {
  field: HistoryField;
  nodeId: string;
  machineName: string;
  change: Change;
  action: string | null;
  details: EntryDetails;
};

export type Occasion = { parent: ParentOperation | null; movedServices: readonly string[] };

/** Names the larger change that an entry is a part of, by the action of its operation or of that one's parent. */
const occasions: Readonly<Record<string, (preposition: string) => string>> = {
  rollMaintenance: (preposition) => `${preposition} a maintenance`,
  decommissionNodes: (preposition) => `${preposition} its decommission`,
  dissolveCluster: () => 'while dissolving the cluster',
  applyFleet: () => 'with a fleet document',
  undoOperation: () => 'with an undo',
  rebuildCluster: (preposition) => `${preposition} a rebuild`,
  replaceHost: (preposition) => `${preposition} a replacement`,
};
const moveOccasions: Readonly<Record<string, string>> = {
  moveService: 'during the move of',
  finishMove: 'after the move of',
};
const cancelledNouns: Readonly<Record<string, string>> = {
  rollMaintenance: 'maintenance',
  decommissionNodes: 'decommission',
};

const describeJoin = ({ machineName, action, details }: DescribedEntry): string => {
  const { role, labels = {}, isDiscovered } = details;
  if (action === 'recoverCluster') return `recovered the swarm with ${machineName} as its only manager`;
  if (action === 'initCluster') return `created the swarm with ${machineName} as its first manager`;
  const joined = describeAction('joinHosts', [{ kind: 'HOST', id: '', name: machineName }], 'done');
  if (!role) return joined;
  const pairs = Object.entries(withoutPinLabels(labels)).map(([key, value]) => formatLabel(key, value));
  const labelNoun = pairs.length === 1 ? 'label' : 'labels';
  const withLabels = pairs.length === 0 ? '' : ` with the ${labelNoun} ${formatNames(pairs, maxJoinLabels)}`;
  const member = `a ${formatMember(details)}${withLabels}`;
  return isDiscovered ? `${joined}; Skep first saw it as ${member}` : `${joined} as ${member}`;
};

/** The label alone is no pin, so a change of it with docker is described as that of any label. */
const describePin = ({ machineName, action, change }: DescribedEntry): string | null => {
  const key = change.path.slice('labels.'.length);
  const service = action && getPinnedNameOfLabel({ key, value: change.new ?? change.old });
  if (!service) return null;
  const hold = toHoldChange(change);
  if (hold) return `${hold.action === 'hold' ? 'held' : 'released'} the pin of ${service} on ${machineName}`;
  return change.new == null
    ? `unpinned ${service} from ${machineName}`
    : `pinned ${service} to ${machineName}`;
};

const describeChange = (entry: DescribedEntry): string => {
  const { field, machineName, change, details } = entry;
  const force = details.isForced ? ' by force' : '';
  switch (field) {
    case 'JOINED':
      return describeJoin(entry);
    case 'LEFT':
      return `made ${machineName} leave the swarm${force}`;
    case 'REMOVED':
      return `removed ${machineName} from the node list${force}`;
    case 'LABELS':
      return describePin(entry) ?? describeNodeChange(machineName, change);
    default:
      return describeNodeChange(machineName, change);
  }
};

/** A decommission also changes the nodes that take its data. */
const describeParent = (
  { nodeId, action }: DescribedEntry,
  parent: ParentOperation | null,
  preposition: 'during' | 'for',
): string | undefined => {
  if (parent?.action !== 'decommissionNodes' || parent.targets.some(({ id }) => id === nodeId))
    return occasions[parent?.action ?? action ?? '']?.(preposition);
  return `${preposition} the decommission of ${formatNames(
    parent.targets.map(({ name }) => name),
    3,
  )}`;
};

const describeOccasion = (entry: DescribedEntry, { parent, movedServices }: Occasion): string | undefined => {
  const move = moveOccasions[entry.action ?? ''];
  const parentText = describeParent(entry, parent, move ? 'for' : 'during');
  if (!move) return parentText;
  const moveText = `${move} ${formatNames(movedServices, 3) || 'a service'}`;
  return parentText ? `${moveText}, ${parentText}` : moveText;
};

export const summarizeHistoryEntry = (entry: DescribedEntry, occasion: Occasion): string => {
  const { cancelledAction, isSuperseded } = entry.details;
  const text = describeChange(
    isSuperseded ? { ...entry, machineName: formatOldNode(entry.machineName) } : entry,
  );
  const suffix = cancelledAction
    ? `by cancelling its ${cancelledNouns[cancelledAction] ?? 'drain'}`
    : describeOccasion(entry, occasion);
  return suffix ? `${text} ${suffix}` : text;
};
