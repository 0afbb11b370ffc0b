// Works out with which token a node joined. Docker does not store that, so the token is known only if Skep sent it, or
// if it was the only valid one of the node's role when the node appeared.
import { LRUCache } from 'lru-cache';
import type { PreparedWrite } from '../../../platform/database/prepared-sql.ts';
import { type Cluster, isStale, type TokenRole, toFingerprint, tokenRoles } from '../cluster.ts';
import type { Observation, SwarmObservation } from '../observe/observation.ts';
import { retractJoinTokens } from './history-entry.ts';

/**
 * A read gets the tokens and the nodes in separate requests, from a manager that may lag. So a read cannot tell the
 * order of a join and a rotation within this time.
 */
const marginMs = 2_000;
/** A node that is dropped from the cache before its join is recorded gets an unknown token. */
const maxSightings = 10_000;

/** The first read that listed a node. `fingerprints` are the tokens of its role in that read and the one before. */
type Sighting = { at: Date; fingerprints: readonly string[]; isCertain: boolean };

export type JoinTokenTracker = ReturnType<typeof createJoinTokenTracker>;

/** Lists the tokens that a read shows to be replaced, and since when a node may have used their successors. */
const listReplacedTokens = ({ swarm: before, observedAt }: Cluster, after: SwarmObservation) =>
  tokenRoles.flatMap((role) =>
    before && before.tokens[role] !== after.tokens[role]
      ? {
          fingerprint: toFingerprint(before.tokens[role]),
          since: new Date((observedAt?.getTime() ?? 0) - marginMs),
        }
      : [],
  );

/** Whether the last read succeeded, and began well after the last rotation. */
const isSettled = (cluster: Cluster, role: TokenRole): boolean => {
  const { rotatedAt } = cluster.tokens[role];
  const sinceRotationMs = (cluster.observedAt?.getTime() ?? 0) - (rotatedAt?.getTime() ?? 0);
  return !isStale(cluster) && sinceRotationMs > marginMs;
};

/** A rotation can show up one read after a join that already used the new token. */
export const retractTokensOfRecentJoins = (
  sql: PreparedWrite,
  before: Cluster,
  after: SwarmObservation,
): void => {
  for (const { fingerprint, since } of listReplacedTokens(before, after))
    retractJoinTokens(sql, fingerprint, since);
};

/** A join can be recorded long after its node appeared, so the tracker remembers the tokens of that moment. */
export const createJoinTokenTracker = () => {
  const sightings = new LRUCache<string, Sighting>({ max: maxSightings });
  return {
    /** Call it with every full read before that is published, including the nodes without a hostname. */
    observe: (before: Cluster, { swarm, nodes }: Observation, began: Date): void => {
      if (!before.swarm) return;
      for (const { fingerprint, since } of listReplacedTokens(before, swarm))
        for (const sighting of sightings.values())
          if (sighting.at >= since && sighting.fingerprints.includes(fingerprint)) sighting.isCertain = false;
      for (const { id, role } of nodes) {
        if (before.nodes.has(id) || sightings.has(id)) continue;
        const fingerprints = [...new Set([before.swarm.tokens[role], swarm.tokens[role]])].map(toFingerprint);
        sightings.set(id, {
          at: began,
          fingerprints,
          isCertain: fingerprints.length === 1 && isSettled(before, role),
        });
      }
    },
    /**
     * Returns the fingerprint of the node's token, or undefined if it is unknown.
     * @param sent that of the token with which Skep first sent the join. After a restart, it may have sent a newer one.
     */
    identify: (nodeId: string, sent: string | undefined): string | undefined => {
      const { fingerprints = [], isCertain = false } = sightings.get(nodeId) ?? {};
      if (sent !== undefined) return fingerprints.includes(sent) ? sent : undefined;
      return isCertain ? fingerprints[0] : undefined;
    },
  };
};
