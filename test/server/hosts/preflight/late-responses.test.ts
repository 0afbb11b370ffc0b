// An agent on a busy machine responds late. Its ports count as open, and a join is not refused because of it.
import { expect, it } from 'vitest';
import type { CommandBody } from '../../../../protocol/commands.ts';
import type { Commands } from '../../../../server/hosts/agents/commands.ts';
import { createProbePorts, type ProbeEnd } from '../../../../server/hosts/preflight/probe-ports.ts';

const endAt = (name: string, address: string): ProbeEnd => ({
  hostId: name,
  name,
  address,
  dataPath: address,
  isMember: false,
});
const ends = [endAt('a', '10.0.0.1'), endAt('b', '10.0.0.2')];
const links = (['tcp', 'udp'] as const).map((protocol) => ({
  from: 0,
  to: 1,
  port: 7_946,
  protocol,
  isData: false,
}));

/** Agents of which one answers probes only when they are given this much time. */
const probeWith = (answersAfterMs: number) => {
  const read = async (_: string, body: CommandBody): Promise<unknown> => {
    if (body.kind === 'AnswerProbes')
      return {
        points: body.points.map((point) => ({ ...point, state: 'LISTENING', detail: null })),
        interfaces: [],
        clockMs: Date.now(),
      };
    if (body.kind !== 'SendProbes') throw new Error(`unexpected ${body.kind}`);
    const { probes, timeoutMs } = body;
    // The kernel accepts a connection for a program that has no time yet.
    const late = { tcp: 'CONNECTED', udp: 'SILENT' } as const;
    return {
      outcomes: probes.map(({ protocol }) => ({
        outcome: timeoutMs > answersAfterMs ? 'ANSWERED' : late[protocol],
        detail: null,
      })),
    };
  };
  const probePorts = createProbePorts({
    commands: { read } as unknown as Commands,
    hosts: { find: () => undefined } as never,
  });
  return probePorts(ends, links);
};

it('a port that responds late is open', async () => {
  expect((await probeWith(2_000)).links.map(({ result }) => result)).toEqual(['OPEN', 'OPEN']);
});

it('a port that never responds is filtered', async () => {
  expect((await probeWith(60_000)).links.map(({ result }) => result)).toEqual(['FILTERED', 'FILTERED']);
});
