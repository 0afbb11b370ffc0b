// Probes ports between hosts from both ends: one agent listens for a few seconds while the others send.

import { randomBytes } from 'node:crypto';
import type { CommandBodyOf } from '../../../protocol/commands.ts';
import type { InterfaceMtu, ListeningPoint, ProbeOutcome } from '../../../protocol/results/probes.ts';
import { Failure } from '../../platform/failure.ts';
import { agentNotAllowed } from '../agents/allow-hint.ts';
import type { Commands } from '../agents/commands.ts';
import type { Hosts } from '../registry.ts';

/** A port of a host that a preflight probes. */
type ProbePoint = CommandBodyOf<'AnswerProbes'>['points'][number];

/** One end of a probe. */
export type ProbeEnd = {
  /** Null for a member without an agent, which sends no probes. */
  hostId: string | null;
  name: string;
  /** The address for ports 2377 and 7946. If it is null, those are not probed. */
  address: string | null;
  /** The data path address. */
  dataPath: string | null;
  /**
   * The actual addresses of a member that does not have `address`, because it changed after the join or is
   * behind NAT.
   */
  movedTo?: string | null;
  /** Whether more than the missing address says that it has changed. */
  isMoveEvident?: boolean;
  isManager?: boolean;
  isOnlyManager?: boolean;
  /** The host is in a swarm. Its engine or kernel may need a port at any moment, so its agent binds none. */
  isMember: boolean;
  /** The exception for a worker: its manager port, on which the engine listens only after a promotion. */
  unusedPort?: number | null;
};

/** One port in one direction. `from` and `to` are indexes into the list of ends. */
export type ProbeLink = {
  from: number;
  to: number;
  port: number;
  protocol: 'tcp' | 'udp';
  /** Whether this is VXLAN, which uses the data path address. */
  isData: boolean;
};

/**
 * CLOSED: the connection was refused. FILTERED: there was no response in time. UNTESTABLE: nothing can be
 * proved, for example for a UDP port that the engine or the kernel holds.
 */
export const probeResults = ['OPEN', 'CLOSED', 'FILTERED', 'UNTESTABLE'] as const;
export type ProbeResult = (typeof probeResults)[number];

/** Why a probe could not leave its sender. */
type SendFailure = 'NO_ROUTE' | 'OWN_FIREWALL';

/** `taken` means that the target's port is already in use. */
export type ProbedLink = ProbeLink & {
  result: ProbeResult;
  detail: string | null;
  sendFailure?: SendFailure;
  taken: boolean;
  /** The target's agent listened, and no connection reached it. */
  isProvenBlocked?: boolean;
};

type PointState = ListeningPoint['state'];

/** What an agent reported about its host during the probe, or a Failure if it could not be queried. */
type EndObservation =
  | {
      interfaces: InterfaceMtu[];
      /**
       * How far the host's clock is ahead of the server's, or null if the round trip was too slow to measure
       * it.
       */
      clockAheadMs: number | null;
    }
  | Failure;

export type ProbeReport = { links: ProbedLink[]; observations: (EndObservation | null)[] };
/**
 * Never throws. An agent that cannot be queried is reported in `observations`, and its links are UNTESTABLE.
 */
export type ProbePorts = (ends: readonly ProbeEnd[], links: readonly ProbeLink[]) => Promise<ProbeReport>;

/** An open port responds within a round trip, and a lost packet is resent after 0.3 seconds. */
const probeTimeoutMs = 1_500;
/**
 * Probes without a response are retried once, so that a slow agent on a busy machine is not mistaken for a
 * firewall.
 */
const retryTimeoutMs = 3_000;
const listenSeconds = 10;
const listenTimeoutMs = 3_000;
const sendTimeoutMs = 6_000;
/** Above this, the midpoint of the round trip is too imprecise to compare clocks. */
const slowRoundTripMs = 2_000;

const getTargetPoint = (
  ends: readonly ProbeEnd[],
  { to, port, protocol, isData }: ProbeLink,
): ProbePoint | null => {
  const address = isData ? ends[to]?.dataPath : ends[to]?.address;
  return address ? { address, port, protocol } : null;
};
const isLeftToEngine = (end: ProbeEnd | undefined, { port, protocol }: ProbeLink): boolean =>
  end?.isMember === true && !(protocol === 'tcp' && port === end.unusedPort);
const toPointKey = ({ address, port, protocol }: ProbePoint): string => `${address} ${port}/${protocol}`;

type LinkResult = Pick<ProbedLink, 'result' | 'detail' | 'sendFailure'>;

const ownFirewall: LinkResult = {
  result: 'FILTERED',
  sendFailure: 'OWN_FIREWALL',
  detail: 'the sender’s own firewall blocks it',
};
/** By the error code of the sender's operating system. */
const sendErrors = new Map<string | null, LinkResult>([
  ['EHOSTUNREACH', { result: 'FILTERED', sendFailure: 'NO_ROUTE', detail: 'no route to the host' }],
  ['ENETUNREACH', { result: 'FILTERED', sendFailure: 'NO_ROUTE', detail: 'no route to the network' }],
  ['EPERM', ownFirewall],
  ['EACCES', ownFirewall],
  ['EADDRNOTAVAIL', { result: 'UNTESTABLE', detail: 'the sender does not have this address' }],
]);

/** Combines the target's state and the probe's outcome into a result. */
export const interpretOutcome = (state: PointState, { outcome, detail }: ProbeOutcome): LinkResult => {
  if (outcome === 'REFUSED')
    return {
      result: 'CLOSED',
      detail:
        state === 'LISTENING'
          ? 'refused although the agent listens, so a firewall rejects it'
          : 'refused: a firewall rejects it, or nothing listens there',
    };
  if (outcome === 'SILENT') return { result: 'FILTERED', detail: 'no answer in time' };
  if (outcome === 'ANSWERED') return { result: 'OPEN', detail: null };
  if (outcome === 'FAILED') return sendErrors.get(detail) ?? { result: 'UNTESTABLE', detail };
  return state === 'LISTENING'
    ? { result: 'FILTERED', detail: 'another program answers there, not the host’s agent' }
    : { result: 'OPEN', detail: null };
};

const isConnection = (probe: ProbeOutcome | null | undefined): boolean =>
  probe?.outcome === 'ANSWERED' || probe?.outcome === 'CONNECTED';

const explainUntestable = (state: PointState | null, protocol: string): string => {
  if (state === null) return 'one of the two agents did not answer';
  if (state === 'NOT_LOCAL') return 'the target does not have this address, so its agent cannot listen there';
  return state === 'HELD' && protocol === 'udp'
    ? 'the engine or kernel uses this port and does not answer tests'
    : 'the target’s agent could not listen there';
};

export const createProbePorts = ({ commands, hosts }: { commands: Commands; hosts: Hosts }): ProbePorts => {
  const toFailure = (error: unknown): Failure =>
    error instanceof Failure
      ? error
      : new Failure('ENGINE_BAD_ANSWER', 'the agent sent an unexpected answer');

  return async (ends, links) => {
    const nonce = randomBytes(32).toString('base64url');
    const states = new Map<string, PointState>();
    const listening: string[] = [];

    const startListening = async (end: ProbeEnd, index: number): Promise<EndObservation | null> => {
      if (end.hostId === null) return null;
      const host = hosts.find(end.hostId);
      if (host?.report && !host.report.allow.includes('AnswerProbes'))
        // Every released agent knows this command.
        return agentNotAllowed(host, ['AnswerProbes', 'SendProbes'], {
          purpose: 'port tests',
          isOlder: false,
        });
      const points = new Map(
        links
          .filter((link) => link.to === index && !isLeftToEngine(end, link))
          .flatMap((link) => getTargetPoint(ends, link) ?? [])
          .map((point) => [toPointKey(point), point]),
      );
      try {
        const startedMs = performance.now();
        const startedAtMs = Date.now();
        listening.push(end.hostId);
        const response = await commands.read(
          end.hostId,
          { kind: 'AnswerProbes', nonce, points: [...points.values()], seconds: listenSeconds },
          listenTimeoutMs,
        );
        const roundTripMs = performance.now() - startedMs;
        for (const point of response.points) states.set(`${index} ${toPointKey(point)}`, point.state);
        return {
          interfaces: response.interfaces,
          clockAheadMs:
            roundTripMs > slowRoundTripMs
              ? null
              : Math.round(response.clockMs - startedAtMs - roundTripMs / 2),
        };
      } catch (error) {
        return toFailure(error);
      }
    };

    const getTargetState = (
      link: ProbeLink,
      observations: readonly (EndObservation | null)[],
    ): PointState | null => {
      const point = getTargetPoint(ends, link);
      const sender = observations[link.from];
      if (!point || !sender || sender instanceof Failure) return null;
      if (isLeftToEngine(ends[link.to], link)) return 'HELD';
      return states.get(`${link.to} ${toPointKey(point)}`) ?? null;
    };
    const isProbeable = (state: PointState | null, { protocol }: ProbeLink): state is PointState =>
      state === 'LISTENING' || (state === 'HELD' && protocol === 'tcp');

    const send = async (
      index: number,
      outgoing: readonly ProbeLink[],
      observations: readonly (EndObservation | null)[],
      timeoutMs: number,
    ): Promise<(ProbeOutcome | null)[]> => {
      const end = ends[index];
      if (!end?.hostId || outgoing.length === 0) return outgoing.map(() => null);
      const probes = outgoing.flatMap((link) => {
        const point = getTargetPoint(ends, link);
        const source = link.isData ? end.dataPath : end.address;
        return point ? [{ ...point, source, greet: getTargetState(link, observations) === 'LISTENING' }] : [];
      });
      try {
        const body = { kind: 'SendProbes' as const, nonce, probes, timeoutMs };
        const { outcomes } = await commands.read(end.hostId, body, sendTimeoutMs);
        return outgoing.map((_, position) => outcomes[position] ?? null);
      } catch {
        return outgoing.map(() => null);
      }
    };

    const sendWithRetry = async (
      index: number,
      outgoing: readonly ProbeLink[],
      observations: readonly (EndObservation | null)[],
    ): Promise<(ProbeOutcome | null)[]> => {
      const first = await send(index, outgoing, observations, probeTimeoutMs);
      const isLate = (link: ProbeLink): boolean => {
        const outcome = first[outgoing.indexOf(link)]?.outcome;
        return (
          outcome === 'SILENT' ||
          (outcome === 'CONNECTED' && getTargetState(link, observations) === 'LISTENING')
        );
      };
      const late = outgoing.filter(isLate);
      const second = await send(index, late, observations, retryTimeoutMs);
      return outgoing.map((link, position) => second[late.indexOf(link)] ?? first[position] ?? null);
    };

    try {
      const observations = await Promise.all(ends.map(startListening));
      const probed = await Promise.all(
        ends.map(async (_, index) => {
          const outgoing = links.filter(({ from }) => from === index);
          const sent = outgoing.filter((link) => isProbeable(getTargetState(link, observations), link));
          const outcomes = await sendWithRetry(index, sent, observations);
          return outgoing.map((link): ProbedLink => {
            const state = getTargetState(link, observations);
            const outcome = outcomes[sent.indexOf(link)];
            const linkResult: LinkResult =
              state !== null && outcome
                ? interpretOutcome(state, outcome)
                : {
                    result: 'UNTESTABLE',
                    detail: explainUntestable(sent.includes(link) ? null : state, link.protocol),
                  };
            // A connection without a response may be due to a slow agent.
            const isUnreached = linkResult.result !== 'UNTESTABLE' && !isConnection(outcome);
            return {
              ...link,
              ...linkResult,
              taken: state === 'HELD' && ends[link.to]?.isMember === false,
              ...(state === 'LISTENING' && isUnreached && { isProvenBlocked: true }),
            };
          });
        }),
      );
      return { links: probed.flat(), observations };
    } finally {
      // Release the ports, because an engine may be about to need them.
      await Promise.all(
        listening.map((hostId) =>
          commands
            .read(hostId, { kind: 'AnswerProbes', nonce, points: [], seconds: 0 }, listenTimeoutMs)
            .catch(() => null),
        ),
      );
    }
  };
};
