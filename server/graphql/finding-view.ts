// Writes a warning, guard or failure for one reader. Its subjects decide what a reader who is limited to stacks may see.
import { isInStackScope, type Place, type StackScope } from '../../shared/grants.ts';
import {
  type FindingDetails,
  formatSubject,
  maskFindingDetails,
  namePattern,
  type Subject,
} from '../platform/finding.ts';
import { formatNextStep } from '../platform/next-step.ts';
import { isInStacks } from '../swarm/clusters/object-rules/stack-scope.ts';
import { hiddenServiceName } from '../swarm/clusters/object-rules/visible-names.ts';
import type { Context } from './context.ts';
import { hiddenObjectName, listStackPrefixes } from './hide-other-stacks.ts';

type Reader = Pick<Context, 'principals' | 'requester' | 'clusters' | 'state'>;

/** `place` is where the finding belongs. The resolver that returns the finding adds it, if it knows it. */
export type FindingSource = FindingDetails & { message: string; hint?: string | null; place?: Place };

/** A service that does not exist, or no longer does, is judged by the prefixes of its name. */
const hasPrefixIn = (scope: StackScope, name: string): boolean =>
  scope === null || listStackPrefixes(name).some((stack) => isInStackScope(scope, stack));

const isSubjectVisible = (
  { principals, requester: { actor }, clusters, state }: Reader,
  place: Place | undefined,
  { kind, id, name }: Subject,
): boolean => {
  if (kind !== 'SERVICE' && kind !== 'STACK') return true;
  const clusterIds = place?.cluster ? [place.cluster] : clusters.list().map((cluster) => cluster.id);
  const candidates = clusterIds.map((clusterId) => ({
    scope: principals.getStackScope(actor, 'cluster:read', clusterId),
    service: kind === 'SERVICE' ? state.service(clusterId, id ?? name) : null,
  }));
  if (kind === 'STACK') return candidates.some(({ scope }) => isInStackScope(scope, name));
  return candidates.some(({ service }) => service)
    ? candidates.some(({ scope, service }) => service && isInStacks(scope, service))
    : candidates.some(({ scope }) => hasPrefixIn(scope, name));
};

/**
 * If a subject is hidden, the stored message and hint are replaced, because they may say more about it than its name.
 * The result depends on the reader's grants, but not on its identity, because subscribers share results.
 */
export const viewFinding = (reader: Reader, finding: FindingSource): FindingSource => {
  const { title, subjects = [], nextSteps = [], place } = finding;
  if (subjects.length === 0 || !reader.principals.isLimitedToStacks(reader.requester.actor)) return finding;
  const hidden = subjects.filter((subject) => !isSubjectVisible(reader, place, subject));
  if (hidden.length === 0) return finding;

  const getStandIn = ({ kind }: Subject): string =>
    kind === 'SERVICE' ? hiddenServiceName : hiddenObjectName;
  const standIns = new Map(
    hidden.flatMap((subject) =>
      [subject.name, subject.id ?? subject.name].map((key) => [key, getStandIn(subject)]),
    ),
  );
  const hide = (text: string): string => text.replace(namePattern, (name) => standIns.get(name) ?? name);
  const steps = nextSteps.filter((step) => hide(JSON.stringify(step)) === JSON.stringify(step));
  const visible = subjects.filter((subject) => !hidden.includes(subject));
  const details = maskFindingDetails({ ...(title !== undefined && { title }), subjects: visible }, hide);
  const lines = [
    ...(details.subjects ?? []).map(formatSubject),
    ...new Set(hidden.map((subject) => `${getStandIn(subject)} is affected`)),
  ].join('; ');
  return {
    ...details,
    nextSteps: steps,
    message: details.title === undefined ? lines : `${details.title}: ${lines}`,
    hint: steps.map(formatNextStep).join('\n') || null,
    ...(place && { place }),
  };
};
