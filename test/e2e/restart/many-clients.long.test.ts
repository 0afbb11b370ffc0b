// Five clients at once demote, promote, drain and label three managers: quorum is never lost, and every operation ends.
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { callEngine } from '../../../lab/engines/engine-http.ts';
import { findCommandsStartedTwice } from '../../support/agent-journal.ts';
import { at } from '../../support/at.ts';
import { findAuditFaults, readExternalChanges } from '../../support/audit-log.ts';
import { type EngineNode, listNodes } from '../../support/docker.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { runConcurrently } from '../../support/labels.ts';
import { startOperation, waitForOperation } from '../../support/operations.ts';
import { createRandom } from '../../support/random.ts';
import { type System, startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';

const random = createRandom();
console.log(`SKEP_TEST_SEED=${random.seed}`);

describe(`five clients at once, on ${enginesLabel}`, () => {
  let system: System;
  let cluster: string;
  let ids: string[];

  beforeAll(async () => {
    system = await startSystem({ engines, hosts: 3 });
    cluster = await system.formSwarm({ managers: 3 });
    ids = (await listNodes(at(system.members, 0).host)).map(({ ID }) => ID);
  });
  afterAll(() => system?.stop());

  /** The cluster as each engine sees it that speaks for it now. */
  const views = async (): Promise<EngineNode[][]> => {
    const responses = await Promise.all(
      system.members.map(({ host }) => callEngine(host.socketPath, { path: '/nodes' }).catch(() => null)),
    );
    return responses.flatMap((response) => (response?.status === 200 ? [JSON.parse(response.text)] : []));
  };

  /** How often which mutation ended how: a run in which chance asked for no role step proves little. */
  const tally = new Map<string, number>();
  const performRandomChange = async (number: number): Promise<void> => {
    const nodes = [random.pick(ids)];
    const [mutation, own] =
      number === 0
        ? (['demoteNodes', {}] as const)
        : random.pick([
            ['demoteNodes', {}],
            ['promoteNodes', {}],
            ['setNodeAvailability', { availability: 'DRAIN' }],
            ['setNodeAvailability', { availability: 'ACTIVE' }],
            ['updateNodeLabels', { set: [{ key: 'l', value: String(random.below(100)) }] }],
            ['updateNodeLabels', { remove: ['l'] }],
          ] as const);
    const override = number === 0 || random.below(2) === 0 ? ['NO_FAULT_TOLERANCE'] : [];
    const { id } = await startOperation(system.graphql, mutation, {
      cluster,
      nodes,
      override,
      reason: 'chance',
      waitSeconds: 20,
      ...own,
    });
    const { state, failure } = await waitForOperation(system.graphql, id);
    const what = `${mutation} ${failure?.code ?? state}`;
    tally.set(what, (tally.get(what) ?? 0) + 1);
    if (state === 'SUCCEEDED') return;
    // Once the one that it joined through is demoted, an engine cannot be promoted again, nor then demoted: said, never hidden.
    if (state === 'FAILED')
      expect(what).toMatch(/^(promoteNodes PROMOTION_STUCK|demoteNodes NOT_IN_RAFT_YET)$/);
    else
      expect({ mutation, state, failure }).toMatchObject({
        state: 'REFUSED',
        failure: {
          // NODE_NOT_READY: a new leader does not know a node until it has come to it.
          code: expect.stringMatching(
            /^(BUSY|LAST_MANAGER|LAST_ACTIVE_NODE|NO_FAULT_TOLERANCE|WOULD_LOSE_QUORUM|UNREACHABLE_MANAGER|JOIN_ADDRESS_GONE|NODE_NOT_READY)$/,
          ),
        },
      });
  };

  it('never lose the quorum', { timeout: 240_000 }, async () => {
    let acting = true;
    let speechless = 0;
    let longestMs = 0;
    const watch = async (): Promise<void> => {
      let since = performance.now();
      while (acting) {
        const observed = await views();
        const leading = observed.some((nodes) => nodes.some(({ ManagerStatus }) => ManagerStatus?.Leader));
        if (leading) since = performance.now();
        else speechless += 1;
        longestMs = Math.max(longestMs, performance.now() - since);
        for (const nodes of observed) {
          const managers = nodes.filter(({ ManagerStatus }) => ManagerStatus);
          const leaders = managers.filter(({ ManagerStatus }) => ManagerStatus?.Leader);
          expect(leaders.length).toBeLessThanOrEqual(1);
        }
        // This is the sampling interval, not a wait for a condition.
        await delay(100);
      }
    };
    const watching = watch();
    await runConcurrently(5, 40, performRandomChange).finally(() => {
      acting = false;
    });
    await watching;
    console.log(`without a leader in ${speechless} looks, for at most ${Math.round(longestMs)} ms`);
    console.log(Object.fromEntries(tally));
    expect(tally.get('demoteNodes SUCCEEDED') ?? 0).toBeGreaterThan(0);
    // An election takes less; a lost quorum never ends by itself.
    expect(longestMs).toBeLessThan(30_000);
    const view = await until(async () => {
      const observed = await views();
      const leaders = new Set(
        observed.flatMap((nodes) =>
          nodes.filter(({ ManagerStatus }) => ManagerStatus?.Leader).map(({ ID }) => ID),
        ),
      );
      return leaders.size === 1 ? observed[0] : null;
    }, 'one leader, whomever is asked');
    expect(view.filter(({ Spec }) => Spec.Role === 'manager').length).toBeGreaterThan(0);
    expect(view.filter(({ Spec }) => Spec.Availability === 'active').length).toBeGreaterThan(0);
    const { operations } = await system.graphql(
      '{ operations(filter: { open: true }) { edges { node { id } } } }',
    );
    expect(operations.edges).toEqual([]);
    expect(findCommandsStartedTwice(system.members)).toEqual([]);
    expect(await readExternalChanges(system.graphql)).toEqual([]);
    expect(await findAuditFaults(system.graphql)).toEqual([]);
  });
});
