// A promotion probes the node's manager port first, and refuses only a block that the probe has proved.
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { listNodes } from '../../../support/docker.ts';
import { engines, enginesLabel } from '../../../support/engines.ts';
import { type ClosedPort, closePort, getFirewallSkipReason } from '../../../support/firewall.ts';
import { createPerform, type Perform } from '../../../support/perform.ts';
import { type Member, type System, startSystem } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';

describe.skipIf(engines.kind !== 'real' || getFirewallSkipReason() !== null)(
  `the manager port before a promotion (${enginesLabel})`,
  () => {
    let system: System;
    let perform: Perform;
    let cluster: string;
    let manager: Member;
    let worker: Member;
    let restricted: Member;

    const blockPort = async ({ host }: Member, target: ClosedPort['target'], source = manager) =>
      onTestFinished(
        await closePort(host, { from: source.host.address, port: 2_377, protocol: 'tcp', target }),
      );
    const promote = (members: Member[], dryRun = true) =>
      perform('promoteNodes', { cluster, nodes: members.map(({ host }) => host.hostname), dryRun });
    const listBlockingFindings = async () => {
      const input = { cluster, hosts: [{ host: worker.hostId }], role: 'MANAGER' };
      const { findings } = (await perform('preflight', input)).payload.readiness;
      return findings.filter(({ severity }: { severity: string }) => severity === 'BLOCKS');
    };
    const refusal = { state: 'REFUSED', guards: [{ guard: 'PORT_BLOCKED' }] };

    beforeAll(async () => {
      system = await startSystem({
        engines,
        hosts: 3,
        agentEnv: ({ index }) => (index === 3 ? { SKEP_AGENT_ALLOW: 'reads,secrets,membership,nodes' } : {}),
      });
      perform = createPerform(system.server.url, system.server.adminKey);
      [manager, worker, restricted] = system.members as [Member, Member, Member];
      cluster = await system.formSwarm();
    });
    afterAll(() => system?.stop());

    it('passes if the port is open, although the engine of a worker does not listen there', async () => {
      expect(await promote([worker])).toMatchObject({ state: 'SUCCEEDED', guards: [] });
      expect(await listBlockingFindings()).toEqual([]);
    });

    it('refuses behind a dropping firewall', async () => {
      await blockPort(worker, 'DROP');
      const refused = await promote([worker]);
      expect(refused).toMatchObject(refusal);
      expect(refused.guards[0].message).toContain(
        `open 2377/tcp on host ${worker.host.hostname} for ${manager.host.address}`,
      );
    });

    it('refuses behind a rejecting firewall, on each path that promotes', async () => {
      await blockPort(worker, 'REJECT');
      expect(await listBlockingFindings()).toMatchObject([{ code: 'PORT_BLOCKED' }]);
      expect(await promote([worker], false)).toMatchObject(refusal);
      const hosts = [{ host: worker.hostId }];
      expect(await perform('joinHosts', { cluster, hosts, role: 'MANAGER' })).toMatchObject(refusal);
      const nodes = [manager, worker].map(({ host }) => ({ host: host.hostname, role: 'manager' }));
      const document = JSON.stringify({ skepFleet: 1, cluster: 'test', nodes });
      expect(await perform('applyFleet', { document })).toMatchObject(refusal);
      const roles = (await listNodes(manager.host)).map(({ Spec }) => Spec.Role);
      expect(roles.sort()).toEqual(['manager', 'worker', 'worker']);
    });

    it('only warns if the agent may not probe, or is not connected', async () => {
      const expectWarning = async ({ host }: Member, promoted: ReturnType<typeof promote>) => {
        const { state, warnings } = await promoted;
        expect(state).toBe('SUCCEEDED');
        expect(warnings).toContainEqual(
          expect.objectContaining({ code: 'NOT_PROBED', message: expect.stringContaining(host.hostname) }),
        );
      };
      await blockPort(restricted, 'DROP');
      await expectWarning(restricted, promote([restricted]));
      await blockPort(worker, 'DROP');
      await worker.agent.stop();
      await until(async () => {
        const { host } = await system.graphql('query($id: ID!) { host(id: $id) { status } }', {
          id: worker.hostId,
        });
        return host.status === 'DISCONNECTED';
      }, 'the agent is gone');
      await expectWarning(worker, promote([worker]));
    });
  },
);
