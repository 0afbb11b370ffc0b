// Diagnoses a wrong clock and reboots from the reports of a real engine, which
// test/e2e/health/engine-reports.long.real.test.ts has recorded.
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { hasRecoveredFromError, reportSchema, type SwarmReport } from '../../../../../protocol/report.ts';
import { createFlappingDetector } from '../../../../../server/features/monitoring/problems/detect-flapping.ts';
import { detectHostProblems } from '../../../../../server/features/monitoring/problems/detect-hosts.ts';
import { createProblemTracker } from '../../../../../server/features/monitoring/problems/lifecycle.ts';
import type { Problem } from '../../../../../server/features/monitoring/problems/problem.ts';
import { followEngineRun, toEngineRun } from '../../../../../server/hosts/engine-run.ts';
import type { Host } from '../../../../../server/hosts/host.ts';
import type { Cluster, ObservedNode } from '../../../../../server/swarm/clusters/cluster.ts';
import { diagnoseNode } from '../../../../../server/swarm/clusters/health/diagnose-node.ts';
import { getNodeRemedy } from '../../../../../server/swarm/clusters/health/node-remedies.ts';

const recorded = JSON.parse(
  readFileSync(new URL('../../../../fixtures/engine-reports.json', import.meta.url), 'utf8'),
);
const nodeId: string = recorded.running.report.swarm.nodeId;
const hourMs = 3_600_000;

const toHost = (name: string, more: Partial<Host> = {}): Host =>
  ({
    id: 'h',
    name: 'web',
    status: 'CONNECTED',
    report: reportSchema.parse(recorded[name].report),
    lastSeenAt: new Date(recorded[name].at),
    membership: { nodeId, clusterId: 'c' },
    memberships: [],
    renames: [],
    ...more,
  }) as Host;
const toNode = (state: string, downSince: string | null = null) =>
  ({
    id: nodeId,
    hostname: 'web',
    status: { state },
    managerStatus: null,
    downSince,
    health: {},
  }) as ObservedNode;
const toCluster = (node: ObservedNode, observedAt = new Date(0)) =>
  ({
    id: 'c',
    name: 'shop',
    nodes: new Map([[node.id, node]]),
    formerManagers: [],
    observedAt,
  }) as unknown as Cluster;
const diagnose = (host: Host, node = toNode('DOWN'), observedAt?: Date) =>
  diagnoseNode(toCluster(node, observedAt), node, { find: () => null, findByMember: () => host });
const listProblems = (host: Host, clockAheadMs: number | null) =>
  detectHostProblems(host, { usage: null, clockAheadMs }, 0).map(({ kind, what, next }) => [
    kind,
    what,
    next.command,
  ]);

it.each([
  [15, [null, null, 'ENGINE_DOWN']],
  [40, ['AGENT_SILENT', 'AGENT_SILENT', 'ENGINE_DOWN']],
])('gives an engine time to answer when its agent is back after %i seconds', async (seconds, expected) => {
  const running = toHost('running');
  const engineError = { code: 'ENGINE_UNREACHABLE', message: 'connection refused' };
  const starting = toHost('running', {
    report: {
      ...running.report,
      engine: null,
      swarm: null,
      engineError,
      engineFailure: engineError.message,
    } as never,
  });
  const track = createProblemTracker();
  let open = new Map<string, Problem>();
  const readKind = async (host: Host, atSeconds: number): Promise<string | null> => {
    const findings = detectHostProblems(host, { usage: null, clockAheadMs: null }, 30_000);
    const now = new Date(1_000 * atSeconds);
    open = (await track(findings, { open, now, startedAt: new Date(0), isUnobservable: () => false }))
      .problems;
    return [...open.values()][0]?.kind ?? null;
  };
  await readKind(toHost('running', { status: 'DISCONNECTED', lastSeenAt: new Date(0) }), 0);
  await readKind(toHost('running', { status: 'DISCONNECTED', lastSeenAt: new Date(0) }), seconds);
  const kinds = [];
  for (const later of [0, 3, 10]) kinds.push(await readKind(starting, seconds + later));
  expect(kinds).toEqual(expected);
});

it('asks to set a clock that is behind, and then only to restart Docker', () => {
  const host = toHost('notYetValid');
  const what = 'a wrong clock keeps web out of its swarm';
  expect(diagnose(host)).toEqual({ state: 'DOWN', cause: 'WRONG_CLOCK' });
  expect(listProblems(host, null)).toEqual([['SWARM_ERROR', what, 'timedatectl set-ntp true']]);
  expect(listProblems(host, -3 * hourMs)).toEqual([
    ['SWARM_ERROR', what, 'timedatectl set-ntp true'],
    ['CLOCK_DIFFERENCE', 'the clock of web is behind the server’s', 'timedatectl set-ntp true'],
  ]);
  expect(listProblems(host, 0)).toEqual([['SWARM_ERROR', what, 'systemctl restart docker']]);
});

it('calls a certificate expired only if the server’s clock agrees', () => {
  expect(diagnose(toHost('expired')).cause).toBe('CERTIFICATE_EXPIRED');
  const lastSeenAt = new Date(Date.parse(recorded.expired.at) - 48 * hourMs);
  expect(diagnose(toHost('expired', { lastSeenAt })).cause).toBe('WRONG_CLOCK');
});

it('does not take the expired certificate of another node for its own', () => {
  const host = toHost('expired');
  const error = 'rpc error: authentication handshake failed: x509: certificate has expired';
  const report = reportSchema.parse({ ...host.report, swarm: { ...host.report?.swarm, error } });
  expect(listProblems({ ...host, report }, 0)).toEqual([
    ['SWARM_ERROR', 'the swarm of web reports an error', expect.stringContaining('journalctl')],
  ]);
});

it('replaces an unreachable manager only if it has evidently lost its address', () => {
  const hosts = { findByMember: () => toHost('running'), list: () => [] };
  const formatRemedy = (address: string, cause: 'ADDRESS_CHANGED' | 'NOT_MANAGER'): string => {
    const node = { ...toNode('READY'), labels: {}, managerStatus: { address } } as ObservedNode;
    return JSON.stringify(getNodeRemedy(toCluster(node), node, hosts, cause));
  };
  expect(formatRemedy('10.88.0.77:2377', 'ADDRESS_CHANGED')).toContain('skep swarm leave --temporary');
  expect(formatRemedy('203.0.113.7:2377', 'ADDRESS_CHANGED')).not.toContain('skep ');
  expect(formatRemedy('10.88.0.4:2377', 'NOT_MANAGER')).not.toContain('skep decommission');
});

it('names a restart, and blames the network only if the node stays down', () => {
  const at = new Date(recorded.rebooted.at);
  const engineRun = followEngineRun(toEngineRun(recorded.running.report), recorded.rebooted.report, at);
  const host = toHost('rebooted', { engineRun });
  const after = (seconds: number): Date => new Date(at.getTime() + 1_000 * seconds);
  const down = toNode('DOWN', recorded.running.at);
  expect(diagnose(host, down, after(5)).cause).toBe('RESTARTED');
  expect(diagnose(host, down, after(40)).cause).toBe('NO_HEARTBEAT');
  const recovered = {
    ...down,
    health: { state: 'HEALTHY', cause: null, since: after(3).toISOString() } as const,
  };
  expect(diagnose(host, recovered, after(10)).cause).toBe('NO_HEARTBEAT');
  expect(diagnose(host, toNode('DOWN', after(20).toISOString()), after(25)).cause).toBe('NO_HEARTBEAT');
});

it('says that a node which keeps dropping out was rebooted', () => {
  const play = (reports: string[]) => {
    let host = toHost('running');
    const detect = createFlappingDetector(30_000, [], new Date(0), { findByMember: () => host });
    const observe = (state: string) => detect([], [toCluster(toNode(state))], [], new Date(0));
    observe('READY');
    return reports
      .map((name) => {
        observe('DOWN');
        host = toHost(name);
        return observe('READY');
      })
      .at(-1);
  };
  expect(play(['rebooted', 'running', 'rebooted'])).toMatchObject([
    {
      cause: expect.stringContaining('its machine restarted 3 times. It was Down 3 times'),
      next: { command: 'journalctl --boot -1 --lines 50' },
    },
  ]);
  expect(play(['running', 'running', 'running'])).toMatchObject([
    {
      cause: expect.stringContaining('missed its heartbeats'),
      next: { command: expect.stringContaining('heartbeat') },
    },
  ]);
});

it('tells an engine that has restarted its node by itself from one that cannot start it', () => {
  const hasRecovered = ({ nodeId: id, controlAvailable, error }: SwarmReport): boolean =>
    hasRecoveredFromError(id, controlAvailable, error);
  expect(hasRecovered({ ...recorded.running.report.swarm, controlAvailable: true })).toBe(true);
  expect(hasRecovered(recorded.expired.report.swarm)).toBe(false);
  expect(hasRecovered({ ...recorded.running.report.swarm, error: 'failed to join the raft group' })).toBe(
    false,
  );
});
