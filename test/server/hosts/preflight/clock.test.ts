// A join and its dry run refuse a host whose clock is two hours behind, before its engine tries and fails.
// Simulated.
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { at } from '../../../support/at.ts';
import { createAdminCli } from '../../../support/skep.ts';
import { type System, startSystem } from '../../../support/system.ts';

const movedClock = fileURLToPath(new URL('../../../support/moved-clock.cjs', import.meta.url));
let system: System;

beforeAll(async () => {
  system = await startSystem({
    engines: { kind: 'simulated', version: '28.5', speed: 8 },
    hosts: 2,
    processes: 'all',
    agentEnv: ({ index }): NodeJS.ProcessEnv =>
      index === 2 ? { NODE_OPTIONS: `--require ${movedClock}`, TEST_CLOCK_AHEAD_MS: '-7200000' } : {},
  });
});
afterAll(() => system?.stop());

it('preflight blocks, and a join is refused with the clock as the reason', async () => {
  const skep = createAdminCli(system);
  const [first, late] = [0, 1].map((index) => at(system.members, index).host.hostname);
  const preflight = await skep(`preflight ${first} ${late}`);
  expect(preflight.code).toBe(7);
  expect(preflight.out).toMatch(
    new RegExp(`^BLOCKS CLOCK_DIFFERENCE: the clock of host ${late} is 2.0 h behind`, 'm'),
  );
  expect(await skep(`swarm init --host ${first}`)).toMatchObject({ code: 0 });
  for (const flag of [' --dry-run', '']) {
    const refused = await skep(`swarm join --host ${late}${flag}`);
    expect(refused.code).toBe(3);
    expect(`${refused.out}${refused.err}`).toContain(`the clock of host ${late} is 2.0 h behind`);
  }
});
