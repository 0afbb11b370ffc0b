// The verb for each availability and role that a node can be given, for `skep` and the console.
import { formatActor } from './activity/describe-record.ts';

const verbs: Readonly<Record<string, string>> = {
  ACTIVE: 'Activated',
  PAUSE: 'Paused',
  DRAIN: 'Drained',
  MANAGER: 'Promoted',
  WORKER: 'Demoted',
};

/** For example `Drained by alice`, or `Promoted outside Skep`. */
export const describeNodeChange = (change: {
  new: string | null;
  actor: { kind: string; name: string };
}): string =>
  `${verbs[change.new ?? ''] ?? 'Changed'} ${change.actor.kind === 'EXTERNAL' ? 'outside Skep' : `by ${formatActor(change.actor)}`}`;
