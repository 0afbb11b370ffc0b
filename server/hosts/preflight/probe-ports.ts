// Ports between hosts, asked of both ends: one agent answers for a few seconds while the others send.

import { randomBytes } from 'node:crypto';
import type { CommandBodyOf } from '../../../protocol/commands.ts';
import type { InterfaceMtu, ListeningPoint, ProbeOutcome } from '../../../protocol/results/probes.ts';
import { Failure } from '../../platform/failure.ts';
import type { Commands } from '../agents/commands.ts';
import type { Hosts } from '../registry.ts';

/** A port of a host that a preflight asks about. */
type ProbePoint = CommandBodyOf<'AnswerProbes'>['points'][number];

/** One end of a probe. */
export type ProbeEnd = {
  /** Null: no host with an agent, so nothing is sent by it; then it is a member. */
  hostId: string | null;
  name: string;
  /** Of 2377 and 7946; null: not known, so nothing is asked of it. */
  address: string | null;
  /** Of the data path. */
  dataPath: string | null;
  /** A member whose host does not have `address`, and what it has: changed since it joined, or behind NAT. */
  movedTo?: string | null;
  /** It is in a swarm: its engine or kernel may need a port at any moment, so no agent takes one. */
  isMember: boolean;
};

/** One direction of one port; ends by their place in the list. */
export type ProbeLink = {
  from: number;
  to: number;
  port: number;
  protocol: 'tcp' | 'udp';
  /** VXLAN: at the data path's address. */
  isData: boolean;
};

/**
 * CLOSED: refused. FILTERED: no answer in time. UNTESTABLE: nothing can be proven, as of a UDP port that the engine or
 * the kernel holds.
 */
export const probeResults = ['OPEN', 'CLOSED', 'FILTERED', 'UNTESTABLE'] as const;
export type ProbeResult = (typeof probeResults)[number];

/** Why a probe could not leave its sender. */
export type SendFailure = 'NO_ROUTE' | 'OWN_FIREWALL';

/** `taken`: somebody holds the port of the target already. */
export type ProbedLink = ProbeLink & {
  result: ProbeResult;
  detail: string | null;
  sendFailure?: SendFailure;
  taken: boolean;
};

type PointState = ListeningPoint['state'];

/** What an agent said of its host on the way; a failure: it could not be asked. */
export type EndSeen =
  | {
      interfaces: InterfaceMtu[];
      /** By how much its clock is ahead of the server's; null when the way there was too slow to tell. */
      clockAheadMs: number | null;
    }
  | Failure;

export type Probed = { links: ProbedLink[]; seen: (EndSeen | null)[] };
/** @throws never: who cannot be asked is told in `seen`, and its links are UNTESTABLE. */
export type ProbePorts = (ends: readonly ProbeEnd[], links: readonly ProbeLink[]) => Promise<Probed>;

/** An open port answers in a round trip; a lost packet is sent again after 0.3 seconds. */
const probeTimeoutMs = 1_500;
/** What did not answer is asked once more: an agent on a busy machine is late, and that is no firewall. */
const secondTimeoutMs = 3_000;
const answerSeconds = 10;
const listenTimeoutMs = 3_000;
const sendTimeoutMs = 6_000;
/** Beyond it the middle of the round trip says too little. */
const slowRoundTripMs = 2_000;

const pointOf = (ends: readonly ProbeEnd[], { to, port, protocol, isData }: ProbeLink): ProbePoint | null => {
  const address = isData ? ends[to]?.dataPath : ends[to]?.address;
  return address ? { address, port, protocol } : null;
};
const keyOf = ({ address, port, protocol }: ProbePoint): string => `${address} ${port}/${protocol}`;

type Said = Pick<ProbedLink, 'result' | 'detail' | 'sendFailure'>;

const ownFirewall: Said = {
  result: 'FILTERED',
  sendFailure: 'OWN_FIREWALL',
  detail: 'the sender’s own firewall blocks it',
};
/** By the error code of the sender's operating system. */
const sendErrors = new Map<string | null, Said>([
  ['EHOSTUNREACH', { result: 'FILTERED', sendFailure: 'NO_ROUTE', detail: 'no route to the host' }],
  ['ENETUNREACH', { result: 'FILTERED', sendFailure: 'NO_ROUTE', detail: 'no route to the network' }],
  ['EPERM', ownFirewall],
  ['EACCES', ownFirewall],
  ['EADDRNOTAVAIL', { result: 'UNTESTABLE', detail: 'the sender does not have this address' }],
]);

/** What the target's state and what came back mean together. */
const judged = (state: PointState, { outcome, detail }: ProbeOutcome): Said => {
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

const whyUntestable = (state: PointState | null, protocol: string): string => {
  if (state === null) return 'one of the two agents did not answer';
  if (state === 'NOT_LOCAL') return 'the target does not have this address, so its agent cannot listen there';
  return state === 'HELD' && protocol === 'udp'
    ? 'the engine or kernel uses this port and does not answer tests'
    : 'the target’s agent could not listen there';
};

export const createProbePorts = ({ commands, hosts }: { commands: Commands; hosts: Hosts }): ProbePorts => {
  const failureOf = (error: unknown): Failure =>
    error instanceof Failure
      ? error
      : new Failure('ENGINE_BAD_ANSWER', 'the agent sent an unexpected answer');

  return async (ends, links) => {
    const nonce = randomBytes(32).toString('base64url');
    const states = new Map<string, PointState>();
    const listening: string[] = [];

    const open = async (end: ProbeEnd, index: number): Promise<EndSeen | null> => {
      if (end.hostId === null) return null;
      const host = hosts.find(end.hostId);
      if (host?.report && !host.report.allow.includes('AnswerProbes'))
        return new Failure(
          'NOT_ALLOWED',
          `the agent of host ${end.name} is too old to test ports`,
          'update the agent',
        );
      const points = new Map(
        links
          .filter(({ to }) => to === index && !end.isMember)
          .flatMap((link) => pointOf(ends, link) ?? [])
          .map((point) => [keyOf(point), point]),
      );
      try {
        const asked = performance.now();
        const askedAt = Date.now();
        listening.push(end.hostId);
        const answer = await commands.read(
          end.hostId,
          { kind: 'AnswerProbes', nonce, points: [...points.values()], seconds: answerSeconds },
          listenTimeoutMs,
        );
        const roundTripMs = performance.now() - asked;
        for (const point of answer.points) states.set(`${index} ${keyOf(point)}`, point.state);
        return {
          interfaces: answer.interfaces,
          clockAheadMs:
            roundTripMs > slowRoundTripMs ? null : Math.round(answer.clockMs - askedAt - roundTripMs / 2),
        };
      } catch (error) {
        return failureOf(error);
      }
    };

    const stateOf = (link: ProbeLink, seen: readonly (EndSeen | null)[]): PointState | null => {
      const point = pointOf(ends, link);
      const sender = seen[link.from];
      if (!point || !sender || sender instanceof Failure) return null;
      if (ends[link.to]?.isMember) return 'HELD';
      return states.get(`${link.to} ${keyOf(point)}`) ?? null;
    };
    const isSent = (state: PointState | null, { protocol }: ProbeLink): state is PointState =>
      state === 'LISTENING' || (state === 'HELD' && protocol === 'tcp');

    const send = async (
      index: number,
      own: readonly ProbeLink[],
      seen: readonly (EndSeen | null)[],
      timeoutMs: number,
    ): Promise<(ProbeOutcome | null)[]> => {
      const end = ends[index];
      if (!end?.hostId || own.length === 0) return own.map(() => null);
      const probes = own.flatMap((link) => {
        const point = pointOf(ends, link);
        const source = link.isData ? end.dataPath : end.address;
        return point ? [{ ...point, source, greet: stateOf(link, seen) === 'LISTENING' }] : [];
      });
      try {
        const body = { kind: 'SendProbes' as const, nonce, probes, timeoutMs };
        const { outcomes } = await commands.read(end.hostId, body, sendTimeoutMs);
        return own.map((_, at) => outcomes[at] ?? null);
      } catch {
        return own.map(() => null);
      }
    };

    const sendTwice = async (
      index: number,
      own: readonly ProbeLink[],
      seen: readonly (EndSeen | null)[],
    ): Promise<(ProbeOutcome | null)[]> => {
      const first = await send(index, own, seen, probeTimeoutMs);
      const isLate = (link: ProbeLink): boolean => {
        const outcome = first[own.indexOf(link)]?.outcome;
        return outcome === 'SILENT' || (outcome === 'CONNECTED' && stateOf(link, seen) === 'LISTENING');
      };
      const late = own.filter(isLate);
      const second = await send(index, late, seen, secondTimeoutMs);
      return own.map((link, at) => second[late.indexOf(link)] ?? first[at] ?? null);
    };

    try {
      const seen = await Promise.all(ends.map(open));
      const probed = await Promise.all(
        ends.map(async (_, index) => {
          const own = links.filter(({ from }) => from === index);
          const sent = own.filter((link) => isSent(stateOf(link, seen), link));
          const outcomes = await sendTwice(index, sent, seen);
          return own.map((link): ProbedLink => {
            const state = stateOf(link, seen);
            const outcome = outcomes[sent.indexOf(link)];
            const said: Said =
              state !== null && outcome
                ? judged(state, outcome)
                : {
                    result: 'UNTESTABLE',
                    detail: whyUntestable(sent.includes(link) ? null : state, link.protocol),
                  };
            return { ...link, ...said, taken: state === 'HELD' && ends[link.to]?.isMember === false };
          });
        }),
      );
      return { links: probed.flat(), seen };
    } finally {
      // An engine may be about to need the ports.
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
