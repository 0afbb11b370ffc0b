// A line of ephemeral hosts that has no free use. It admits the next host as soon as one of them is removed.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { type AgentKey, createAgentKey, enrolFakeAgent } from '../../../../support/fake-agent.ts';
import { type Line, type LineFixture, startLineFixture } from './fixture.ts';

let fixture: LineFixture;

beforeAll(async () => {
  fixture = await startLineFixture({ hosts: 1 });
});
afterAll(() => fixture?.stop());

const enrol = ({ secret }: Pick<Line, 'secret'>): Promise<AgentKey> =>
  enrolFakeAgent(fixture.system.server.agentUrl, createAgentKey(), secret, { engineId: null });

const createFullLine = async (ephemeralMinutes: number | null): Promise<Line & { hostId: string | null }> => {
  const input = { hosts: 1, minutes: 600, join: { cluster: fixture.cluster, ephemeralMinutes } };
  const { payload } = await fixture.perform('createEnrolment', input);
  const line: Line = { id: payload.enrolment.id, secret: payload.secret };
  return { ...line, hostId: (await enrol(line)).host };
};

it('is listed, and named when one of its hosts is revoked', async () => {
  const [ephemeral, permanent] = [await createFullLine(600), await createFullLine(null)];
  const { out } = await fixture.skep('enrolment ls');
  expect(out).toContain(ephemeral.id);
  expect(out).not.toContain(permanent.id);
  const { warnings } = await fixture.perform('revokeHost', { id: ephemeral.hostId });
  expect(warnings).toContainEqual(expect.objectContaining({ code: 'OPEN_ENROLMENTS' }));

  await fixture.perform('revokeEnrolment', { id: ephemeral.id });
  expect((await fixture.skep('enrolment ls')).out).not.toContain(ephemeral.id);
});

it('does not lock out the address of the machines that wait for a free use', async () => {
  const line = await createFullLine(600);
  for (let attempt = 0; attempt < 25; attempt += 1) await expect(enrol(line)).rejects.toThrow('NOT_FOUND');
  expect((await enrol(await fixture.createLine())).host).toMatch(/^host_/);
});
