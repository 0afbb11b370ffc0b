// Runs rollMaintenance over five hosts whose engines are stopped and started. Quorum holds, and at most two
// are offline at once.
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { callEngine } from '../../../../../lab/engines/engine-http.ts';
import { at } from '../../../../support/at.ts';
import { readExternalChanges } from '../../../../support/audit-log.ts';
import { type EngineNode, listNodes } from '../../../../support/docker.ts';
import { enginesLabel, everyEngine } from '../../../../support/engines.ts';
import { readOperation, startOperation, waitForOperation } from '../../../../support/operations.ts';
import { type Member, type System, startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';

/** What all engines that answer were seen to say, look after look, until it is stopped. */
type Watch = { looks: number; most: number; lost: string[]; stop(): Promise<void> };

const watchCluster = (members: readonly Member[]): Watch => {
  let stopped = false;
  const watch: Watch = { looks: 0, most: 0, lost: [], stop: async () => undefined };
  const nodesBy = async ({ host }: Member): Promise<EngineNode[] | null> => {
    const response = await callEngine(host.socketPath, { path: '/nodes' }).catch(() => null);
    return response?.status === 200 ? JSON.parse(response.text) : null;
  };
  const look = async (): Promise<void> => {
    const views = (await Promise.all(members.map(nodesBy))).flatMap((view) => view ?? []);
    watch.looks += 1;
    // What any manager says. After an election every node is «unknown» for a moment: only what is down is away.
    const away = new Set(
      views
        .filter(({ Spec, Status }) => Spec.Availability !== 'active' || Status.State === 'down')
        .map(({ ID }) => ID),
    );
    watch.most = Math.max(watch.most, away.size);
    const reachable = new Set(
      views.flatMap(({ ID, ManagerStatus }) => (ManagerStatus?.Reachability === 'reachable' ? [ID] : [])),
    );
    if (views.length > 0 && reachable.size < 2) watch.lost.push(`${reachable.size} managers reachable`);
  };
  const all = (async () => {
    while (!stopped) {
      await look();
      // This is the sampling interval, not a wait for a condition.
      await delay(30);
    }
  })();
  watch.stop = async () => {
    stopped = true;
    await all;
  };
  return watch;
};

/** Longer than an engine takes to be started and seen, also on a busy machine. */
const stuckMs = 45_000;

describe.each(everyEngine)(
  `rolling maintenance over five hosts, on $kind $version (${enginesLabel})`,
  (engines) => {
    let system: System;
    let cluster: string;
    /** By node id, as each engine says it of itself. */
    const members = new Map<string, Member>();

    beforeAll(async () => {
      system = await startSystem({ processes: 'server', engines, hosts: 5 });
      cluster = await system.formSwarm({ managers: 3 });
      for (const member of system.members) {
        const { text } = await callEngine(member.host.socketPath, { path: '/info' });
        members.set(JSON.parse(text).Swarm.NodeID, member);
      }
    }, 240_000);
    afterAll(() => system?.stop());

    /** Of the node with the id. Not by hostname: around an election 28.5 was seen to list a node under another's. */
    const memberOf = (id: string): Member => {
      const found = members.get(id);
      if (!found) throw new Error(`no member ${id}`);
      return found;
    };
    const restart = async ({ host }: Member): Promise<void> => {
      await host.stop();
      await host.start();
    };
    /** Ids of the nodes that wait for a go-ahead. */
    const waiting = async (id: string): Promise<string[]> => {
      const { operation } = await system.graphql(
        'query($id: ID!) { operation(id: $id) { maintenance { nodes { id phase wentOn } } } }',
        { id },
      );
      const open = operation.maintenance.nodes.filter(
        ({ phase, wentOn }: any) => phase === 'GO_AHEAD' && wentOn === null,
      );
      return open.map((node: any) => node.id);
    };
    const downSince = new Map<string, number>();
    /** Restarts the engine of a node that stays Down, as the step `back` advises. */
    const startStuckOnes = async (): Promise<void> => {
      const views = await Promise.all(system.members.map(({ host }) => listNodes(host).catch(() => null)));
      const nodes = views.find((view) => view !== null) ?? [];
      for (const { ID, Status } of nodes) {
        const since = downSince.get(ID) ?? performance.now();
        downSince.delete(ID);
        if (Status.State !== 'down') continue;
        if (performance.now() - since < stuckMs) {
          downSince.set(ID, since);
          continue;
        }
        console.log(`${memberOf(ID).host.hostname} stays Down: its engine is started once more`);
        await restart(memberOf(ID));
      }
    };

    const carriedThrough = async (
      proceed: string,
      onWaiting: (id: string, node: string) => Promise<void>,
    ): Promise<Watch> => {
      // After the leader's restart nodes are UNKNOWN for a moment, and a maintenance is judged by who is Ready.
      await until(
        async () => {
          await startStuckOnes();
          const nodes = await listNodes(at(system.members, 0).host);
          return nodes.every(({ Status }) => Status.State === 'ready');
        },
        'all nodes are Ready',
        120_000,
      );
      const watch = watchCluster(system.members);
      const { id, state, failure } = await startOperation(system.graphql, 'rollMaintenance', {
        cluster,
        selector: { all: true },
        maxUnavailable: 2,
        proceed,
        reason: 'new kernel',
        override: ['NO_FAULT_TOLERANCE'],
      });
      expect({ state, failure }).toMatchObject({ failure: null });
      const begun = new Set<string>();
      let killed = false;
      const works: Promise<void>[] = [];
      await until(
        async () => {
          for (const node of await waiting(id)) {
            if (begun.has(node)) continue;
            begun.add(node);
            works.push(onWaiting(id, node));
          }
          // In the middle of it, with nodes in work, the server dies.
          if (proceed === 'GO_AHEAD' && begun.size === 3 && !killed) {
            killed = true;
            await system.server.kill9();
            await system.server.start();
          }
          await startStuckOnes();
          return (await readOperation(system.graphql, id)).endedAt !== null;
        },
        'the maintenance ends',
        400_000,
      ).catch(async (error: Error) => {
        const { operation } = await system.graphql(
          'query($id: ID!) { operation(id: $id) { targets { name state } steps { name target startedAt endedAt detail } maintenance { nodes { id phase wentOn } } } }',
          { id },
        );
        throw new Error(`${error.message}: ${JSON.stringify(operation)}`, { cause: error });
      });
      await Promise.all(works);
      await watch.stop();
      const end = await waitForOperation(system.graphql, id);
      expect(end.failure).toBeNull();
      expect(end).toMatchObject({ state: 'SUCCEEDED', progress: { done: 5, total: 5 } });
      expect(begun.size).toBe(5);
      return watch;
    };
    const allIsWell = async (): Promise<void> => {
      const nodes = await listNodes(at(system.members, 0).host);
      expect(nodes.map(({ Spec }) => Spec.Availability)).toEqual(Array(5).fill('active'));
      expect(await readExternalChanges(system.graphql)).toEqual([]);
    };

    it('released by an operator: keeps quorum and never has more than two offline', {
      timeout: 450_000,
    }, async () => {
      const watch = await carriedThrough('GO_AHEAD', async (id, node) => {
        await restart(memberOf(node));
        // The server may be dying just now.
        const proceeded = await until(
          () =>
            startOperation(system.graphql, 'proceedMaintenance', {
              operation: id,
              nodes: [node],
              waitSeconds: 30,
            }),
          'it was heard',
          60_000,
        );
        expect(['SUCCEEDED', 'REFUSED'], JSON.stringify(proceeded.failure)).toContain(proceeded.state);
      });
      console.log(`looks ${watch.looks}, most away ${watch.most}`);
      expect(watch.lost).toEqual([]);
      expect(watch.most).toBeLessThanOrEqual(2);
      expect(watch.most).toBeGreaterThan(0);
      await allIsWell();
    });

    it('released automatically after an engine restart: the same', { timeout: 450_000 }, async () => {
      const watch = await carriedThrough('RESTART', async (_, node) => restart(memberOf(node)));
      console.log(`looks ${watch.looks}, most away ${watch.most}`);
      expect(watch.lost).toEqual([]);
      expect(watch.most).toBeLessThanOrEqual(2);
      await allIsWell();
    });
  },
);
