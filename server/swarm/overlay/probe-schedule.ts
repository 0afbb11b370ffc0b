// Chooses the directions of one cluster that are probed next, when nothing is known to be wrong. Hosts are named by
// their ids, and times are on the monotonic clock.

/** A `ROUTINE` probe may take the shortcut, and its loss starts a search for the cause. */
export type Probe = { from: string; to: string; isSmall: boolean; purpose: 'ROUTINE' | 'FOLLOW_UP' };

/** In a round, each node sends to one peer and receives from another, whatever the size of the cluster. */
const roundMs = 60_000;
/** Every restart changes the gossip of all nodes, so a maintenance would otherwise cause constant full-size rounds. */
const minFullRoundGapMs = 120_000;
/** With more probes waiting, one round of the whole cluster is cheaper. */
const maxUrgentProbes = 100;
const witnessCount = 2;

export const toBothDirections = (a: string, b: string, probe: Omit<Probe, 'from' | 'to'>): Probe[] => [
  { ...probe, from: a, to: b },
  { ...probe, from: b, to: a },
];

/** Returns the peers that follow a host in the list. */
const chooseWitnesses = (hostIds: readonly string[], hostId: string, except?: string): string[] => {
  const index = hostIds.indexOf(hostId);
  const following = [...hostIds.slice(index + 1), ...hostIds.slice(0, Math.max(0, index))];
  return following.filter((id) => id !== except).slice(0, witnessCount);
};

const toProbeKey = ({ from, to, isSmall }: Probe): string => `${from} ${to} ${isSmall}`;

export const createProbeSchedule = (fullIntervalMs: number) => {
  const urgent = new Map<string, Probe>();
  let round: Probe[] = [];
  let turn = 0;
  let roundDueMs = Number.NEGATIVE_INFINITY;
  let lastFullMs = Number.NEGATIVE_INFINITY;
  let isFullRequested = false;

  const addUrgent = (probes: readonly Probe[]): void => {
    for (const probe of probes)
      if (urgent.size < maxUrgentProbes) urgent.set(toProbeKey(probe), probe);
      else isFullRequested = true;
  };

  /** The distance between sender and receiver grows with each round, so that all directions get their turn. */
  const startRound = (hostIds: readonly string[], nowMs: number): void => {
    const isFull =
      nowMs - lastFullMs >= (isFullRequested ? Math.min(minFullRoundGapMs, fullIntervalMs) : fullIntervalMs);
    const distance = 1 + (turn % (hostIds.length - 1));
    round = hostIds.map((from, index) => ({
      from,
      to: hostIds[(index + distance) % hostIds.length] ?? from,
      isSmall: !isFull,
      purpose: 'ROUTINE',
    }));
    turn += 1;
    roundDueMs = nowMs + roundMs;
    if (!isFull) return;
    // In a swarm of three, this covers every direction.
    if (hostIds.length === 3)
      round.push(...round.map((probe) => ({ ...probe, from: probe.to, to: probe.from })));
    lastFullMs = nowMs;
    isFullRequested = false;
  };

  return {
    /** Queues probes before those of the round. */
    addUrgent,
    requestFullRound: (): void => {
      isFullRequested = true;
    },
    /** Tests a host that has joined or restarted. */
    requestHost: (hostId: string, hostIds: readonly string[]): void =>
      addUrgent(
        chooseWitnesses(hostIds, hostId).flatMap((peer) =>
          toBothDirections(hostId, peer, { isSmall: false, purpose: 'ROUTINE' }),
        ),
      ),
    /** Tests both ends of a failed probe with other peers, to find out which of them is the cause. */
    requestWitnesses: ({ from, to, isSmall }: Probe, hostIds: readonly string[]): void => {
      const probe = { isSmall, purpose: 'FOLLOW_UP' } as const;
      const withPeers = (id: string, other: string): Probe[] =>
        chooseWitnesses(hostIds, id, other).flatMap((peer) => toBothDirections(id, peer, probe));
      addUrgent([{ ...probe, from: to, to: from }, ...withPeers(from, to), ...withPeers(to, from)]);
    },
    /** Removes and returns up to `count` probes. */
    take: (hostIds: readonly string[], count: number, nowMs: number): Probe[] => {
      const taken = [...urgent.values()].slice(0, count);
      for (const probe of taken) urgent.delete(toProbeKey(probe));
      if (round.length === 0 && nowMs >= roundDueMs && hostIds.length > 1) startRound(hostIds, nowMs);
      return [...taken, ...round.splice(0, count - taken.length)];
    },
  };
};
