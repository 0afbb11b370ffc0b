// The network watcher skips the agents of 0.5.0, which would fill Docker's log with each probe.
import { readFileSync } from 'node:fs';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { LabHost as RealHost } from '../../../../lab/engines/host.ts';
import { startAgent } from '../../../../lab/processes.ts';
import { at } from '../../../support/at.ts';
import { engines } from '../../../support/engines.ts';
import { closePort, getFirewallSkipReason } from '../../../support/firewall.ts';
import { extractReleaseProgram } from '../../../support/releases.ts';
import { startSystem } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';

describe.skipIf(engines.kind !== 'real' || getFirewallSkipReason() !== null)('agents of 0.5.0', () => {
  it('are neither probed nor impaired, while the others are watched', { timeout: 600_000 }, async () => {
    const system = await startSystem({ engines, hosts: 2, processes: 'server' });
    onTestFinished(() => system.stop());
    const entry = extractReleaseProgram('0.5.0', 'agent.cjs', system.dir);
    const older = await system.enrol(await system.machines.addHost(), (options) =>
      startAgent({ ...options, entry }),
    );
    await system.formSwarm();
    const [manager, worker] = [at(system.members, 0).host, at(system.members, 1).host];
    for (const host of [worker, older.host])
      await closePort(host, { from: manager.address, port: 4_789, protocol: 'udp', target: 'DROP' });

    const { cause } = await until(
      async () =>
        (await system.graphql('{ problems { kind cause } }')).problems.find(
          ({ kind }: any) => kind === 'DATA_PATH_BLOCKED',
        ),
      'the port of the current agent is a problem',
      240_000,
      1_000,
    );
    expect(cause).toContain(`from ${manager.hostname} to ${worker.hostname}`);
    expect(cause).not.toContain(older.host.hostname);
    const { nodes } = await system.graphql('{ nodes { edges { node { health { state } } } } }');
    expect(nodes.edges.map(({ node }: any) => node.health.state)).toEqual(Array(3).fill('HEALTHY'));
    for (const { host } of system.members)
      expect(readFileSync((host as RealHost).logPath, 'utf8')).not.toContain('Inconsistent driver');
  });
});
