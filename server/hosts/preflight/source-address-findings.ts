// Explains a wrong source address on the data path, in the same words for problems, preflights and joins.
import { isIPv6 } from 'node:net';
import { formatSortedNames } from '../../../shared/format-names.ts';
import { groupBy } from '../../../shared/group-by.ts';
import { quoteForShell, sh } from '../../../shared/shell-quote.ts';
import { formatNextStep, type NextStep, nextStep } from '../../platform/next-step.ts';
import type { SourceMismatch } from './check-source-address.ts';
import { blockingFinding, type ReadinessFinding, warningFinding } from './readiness.ts';

/** `from` and `to` are names. */
export type MismatchedPath = SourceMismatch & {
  hostId: string;
  from: string;
  to: string;
  isGuessed: boolean;
};

export type SourceExplanation = {
  hostId: string;
  isGuessed: boolean;
  description: string;
  repair: NextStep;
};

/**
 * Adds one route for each peer, with the gateway, device and table that are in use. A change of the matching route
 * would also affect other traffic, and it may be the default route.
 */
const buildRouteCommand = (advertised: string, targets: readonly string[]): string => {
  const script = isIPv6(advertised) ? 's/ from :://; s/ src .*//' : 's/ src .*//';
  const route = sh`$(ip -o route get $peer | sed ${script})`;
  return `for peer in ${targets.map(quoteForShell).join(' ')}; do ip route replace ${route} ${sh`src ${advertised}`}; done`;
};

/** Returns one explanation for each sender and wrong address. The certain ones come first. */
export const explainMismatches = (paths: readonly MismatchedPath[]): SourceExplanation[] =>
  [...groupBy(paths, ({ hostId, actual, isGuessed }) => `${hostId} ${actual} ${isGuessed}`).values()]
    .flatMap((group): SourceExplanation[] => {
      const [first] = group;
      if (!first) return [];
      const { hostId, from, advertised, actual, isTranslated, isGuessed } = first;
      const receivers = formatSortedNames(group.map(({ to }) => to));
      const flags = sh`--data-path-addr ${actual}`;
      const sources = `${from} advertises ${advertised}, but its packets to ${receivers} come from ${actual}`;
      const lead = isGuessed ? `Unless ${from} joined with ${flags}, make it` : `Make ${from}`;
      return [
        {
          hostId,
          isGuessed,
          description: isGuessed
            ? `${sources}. They are dropped, unless ${from} joined with ${flags}`
            : `${sources} and are dropped`,
          repair: isTranslated
            ? nextStep(`Exempt the traffic from ${advertised} to the other nodes from NAT`)
            : nextStep(
                `${lead} send from ${advertised}. Run this there as root, and add the routes to its network configuration so that they survive a reboot`,
                buildRouteCommand(advertised, group.map(({ target }) => target).sort()),
              ),
        },
      ];
    })
    .sort((a, b) => Number(a.isGuessed) - Number(b.isGuessed) || a.description.localeCompare(b.description));

/** @param isInSwarm whether traffic is already lost. Hosts can still form a swarm. */
export const listSourceFindings = (
  paths: readonly MismatchedPath[],
  isInSwarm: boolean,
): ReadinessFinding[] =>
  explainMismatches(paths).map(({ hostId, isGuessed, description, repair }) =>
    (isInSwarm && !isGuessed ? blockingFinding : warningFinding)(
      hostId,
      'SOURCE_ADDRESS_MISMATCH',
      `overlay networks ${isInSwarm ? 'lose' : 'would lose'} traffic: ${description}`,
      formatNextStep(repair).replace(/^./, (letter) => letter.toLowerCase()),
    ),
  );
