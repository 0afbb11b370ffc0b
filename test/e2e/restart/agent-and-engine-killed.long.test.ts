// Agents and engines are killed (SIGKILL) while nodes change. The reported state matches the engines, and all
// recover by themselves.
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { findCommandsStartedTwice, listJournaledCommands } from '../../support/agent-journal.ts';
import { at } from '../../support/at.ts';
import { findAuditFaults, readExternalChanges } from '../../support/audit-log.ts';
import { listNodes } from '../../support/docker.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { startOperation, waitForAgents, waitForOperation } from '../../support/operations.ts';
import { createRandom } from '../../support/random.ts';
import { type System, startSystem } from '../../support/system.ts';
import { transports } from '../../support/transports.ts';
import { until } from '../../support/until.ts';

const random = createRandom();
console.log(`SKEP_TEST_SEED=${random.seed}`);

describe(`agents and engines that are killed, on ${enginesLabel}`, () => {
  let system: System;
  let cluster: string;
  let ids: string[];

  beforeAll(async () => {
    system = await startSystem({ processes: 'all', engines, hosts: 2 });
    cluster = await system.formSwarm();
    ids = (await listNodes(at(system.members, 0).host)).map(({ ID }) => ID);
  });
  afterAll(() => system?.stop());

  const begun = async (value: string): Promise<string> =>
    (
      await startOperation(system.graphql, 'updateNodeLabels', {
        cluster,
        nodes: ids,
        set: [{ key: 'l', value }],
      })
    ).id;

  /** The operation's end, held against what the manager's engine shows. */
  const expectTruth = async (id: string, value: string, afterMs: number): Promise<void> => {
    const operation = await waitForOperation(system.graphql, id);
    await waitForAgents(system.graphql);
    const nodes = await listNodes(at(system.members, 0).host);
    for (const target of operation.targets) {
      const shown = nodes.find(({ ID }) => ID === target.id)?.Spec.Labels?.l;
      const observed = { afterMs, state: target.state, code: target.failure?.code ?? null, shown };
      if (target.state === 'SUCCEEDED') expect(observed).toMatchObject({ shown: value });
      // A failure that is sure of itself has changed nothing.
      else if (target.state === 'FAILED') expect(observed.shown).not.toBe(value);
      else expect(observed).toMatchObject({ state: expect.stringMatching(/^(UNKNOWN|PENDING)$/) });
      const writes = listJournaledCommands(system.members).filter(
        ({ args, result }) =>
          args?.node === target.id && args?.setLabels?.[0]?.value === value && result?.changed === true,
      );
      expect(writes.length).toBeLessThanOrEqual(1);
    }
  };

  it('reports the true state when the manager’s agent is killed, which returns as the same host', {
    timeout: 240_000,
  }, async () => {
    const { agent } = at(system.members, 0);
    const known = (await system.graphql('{ hosts { edges { node { id name } } } }')).hosts;
    for (const round of Array(5).keys()) {
      const value = `agent ${round}`;
      const id = await begun(value);
      const afterMs = random.below(80);
      // The point in time is what is varied.
      await delay(afterMs);
      await agent.kill9();
      await agent.start();
      await expectTruth(id, value, afterMs);
    }
    expect((await system.graphql('{ hosts { edges { node { id name } } } }')).hosts).toEqual(known);
  });

  it('reports the true state when the manager’s engine is killed', { timeout: 300_000 }, async () => {
    const { host } = at(system.members, 0);
    for (const round of Array(4).keys()) {
      const value = `engine ${round}`;
      const id = await begun(value);
      const afterMs = random.below(80);
      await delay(afterMs);
      await host.kill9();
      await host.start();
      await expectTruth(id, value, afterMs);
    }
  });

  it('lets a subscriber resume from its cursor, also across server kills', async () => {
    const query =
      'subscription($after: String) { nodeChanged(after: $after) { cursor node { id } changes { path old new } } }';
    // A request is refused without any effect while an engine is still reported as unavailable.
    await until(async () => {
      const { hosts } = await system.graphql('{ hosts { edges { node { engine { id } } } } }');
      return hosts.edges.every(({ node }: Record<string, any>) => node.engine !== null);
    }, 'all engines answer their agents');
    const start: string = (await system.graphql('{ eventCursor }')).eventCursor;
    const received: Record<string, any>[] = [];
    for (const round of Array(3).keys()) {
      const subscriber = at(transports, round % 2).listen(system, query, {
        after: received.at(-1)?.cursor ?? start,
      });
      const id = await begun(`server ${round}`);
      await delay(random.below(120));
      await system.server.kill9();
      received.push(...subscriber.received);
      subscriber.stop();
      await system.server.start();
      expect(await waitForOperation(system.graphql, id)).toMatchObject({ state: 'SUCCEEDED', failure: null });
      await waitForAgents(system.graphql);
    }
    const isLast = ({ changes }: Record<string, any>): boolean =>
      changes.some(
        (change: Record<string, unknown>) => change.path === 'labels.l' && change.new === 'server 2',
      );
    const rest = at(transports, 0).listen(system, query, { after: received.at(-1)?.cursor ?? start });
    await until(
      () => [...received, ...rest.received].filter(isLast).length >= ids.length,
      'the last change of every node arrives',
    );
    const whole = at(transports, 1).listen(system, query, { after: start });
    const all = (): Record<string, any>[] => [...received, ...rest.received];
    await until(() => whole.received.length >= all().length, 'the whole is reported again');
    const cursors = all().map(({ cursor }) => cursor);
    expect(whole.received.map(({ cursor }) => cursor).slice(0, cursors.length)).toEqual(cursors);
    for (const node of ids) {
      const values = whole.received
        .filter((event) => event.node.id === node)
        .flatMap(({ changes }) => changes.filter(({ path }: { path: string }) => path === 'labels.l'))
        .map((change) => change.new);
      expect(values).toEqual(['server 0', 'server 1', 'server 2']);
    }
    rest.stop();
    whole.stop();
  });

  it('leaves a consistent audit log', async () => {
    expect(findCommandsStartedTwice(system.members)).toEqual([]);
    expect(await readExternalChanges(system.graphql)).toEqual([]);
    expect(await findAuditFaults(system.graphql)).toEqual([]);
  });
});
