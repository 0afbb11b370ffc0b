// Describes an entry of the nodes' history in the past tense, without its actor.
import { formatOldNode } from '../../../shared/activity/phrase.ts';
import { formatNames } from '../../platform/format-names.ts';
import type { EntryDetails, HistoryField } from '../clusters/changes/history-entry.ts';

type DescribedEntry = {
  field: HistoryField;
  machineName: string;
  labelKey: string | null;
  old: string | null;
  new: string | null;
  action: string | null;
  details: EntryDetails;
};

const availabilityVerbs: Readonly<Record<string, string>> = {
  ACTIVE: 'activated',
  PAUSE: 'paused',
  DRAIN: 'drained',
};
const availabilityAdjectives: Readonly<Record<string, string>> = { PAUSE: 'paused ', DRAIN: 'drained ' };

/** Names the larger change that an entry is a part of, by the action of its operation or of that one's parent. */
const occasions: Readonly<Record<string, string>> = {
  rollMaintenance: 'during a maintenance',
  decommissionNodes: 'during its decommission',
  dissolveCluster: 'while dissolving the cluster',
  applyFleet: 'with a fleet document',
  undoOperation: 'with an undo',
  rebuildCluster: 'during a rebuild',
  replaceHost: 'during a replacement',
};
const cancelledNouns: Readonly<Record<string, string>> = {
  rollMaintenance: 'maintenance',
  decommissionNodes: 'decommission',
};

const formatLabel = (key: string | null, value: string | null): string =>
  value ? `${key}=${value}` : `${key}`;

const describeJoin = ({ machineName, action, details }: DescribedEntry): string => {
  const { role, availability = 'ACTIVE', labels = {}, isDiscovered } = details;
  if (action === 'recoverCluster') return `recovered the swarm with ${machineName} as its only manager`;
  if (action === 'initCluster') return `created the swarm with ${machineName} as its first manager`;
  const joined = `joined ${machineName} to the swarm`;
  if (!role) return joined;
  const pairs = Object.entries(labels).map(([key, value]) => formatLabel(key, value));
  const labelNoun = pairs.length === 1 ? 'label' : 'labels';
  const withLabels = pairs.length === 0 ? '' : ` with the ${labelNoun} ${formatNames(pairs, 3)}`;
  const member = `a ${availabilityAdjectives[availability] ?? ''}${role.toLowerCase()}${withLabels}`;
  return isDiscovered ? `${joined}; Skep first saw it as ${member}` : `${joined} as ${member}`;
};

const describeLabel = ({ machineName, labelKey, old, new: value }: DescribedEntry): string => {
  if (value === null) return `removed the label ${formatLabel(labelKey, old)} from ${machineName}`;
  if (old === null) return `added the label ${formatLabel(labelKey, value)} to ${machineName}`;
  return `changed the label ${labelKey} of ${machineName} from ${old || '""'} to ${value || '""'}`;
};

const describeChange = (entry: DescribedEntry): string => {
  const { field, machineName, new: value, details } = entry;
  const force = details.isForced ? ' by force' : '';
  switch (field) {
    case 'JOINED':
      return describeJoin(entry);
    case 'LEFT':
      return `made ${machineName} leave the swarm${force}`;
    case 'REMOVED':
      return `removed ${machineName} from the node list${force}`;
    case 'ROLE':
      return value === 'MANAGER' ? `promoted ${machineName} to manager` : `demoted ${machineName} to worker`;
    case 'AVAILABILITY':
      return `${availabilityVerbs[value ?? ''] ?? 'changed the availability of'} ${machineName}`;
    case 'LABELS':
      return describeLabel(entry);
  }
};

/** @param parentAction the action of the operation that started the entry's operation as one of its steps. */
export const summarizeHistoryEntry = (entry: DescribedEntry, parentAction: string | null): string => {
  const { cancelledAction, isSuperseded } = entry.details;
  const text = describeChange(
    isSuperseded ? { ...entry, machineName: formatOldNode(entry.machineName) } : entry,
  );
  const occasion = cancelledAction
    ? `by cancelling its ${cancelledNouns[cancelledAction] ?? 'drain'}`
    : occasions[parentAction ?? entry.action ?? ''];
  return occasion ? `${text} ${occasion}` : text;
};
