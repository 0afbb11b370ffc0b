// The preflight output for users, in which closed ports stand out.
import { expect, it } from 'vitest';
import type { ReadinessFieldsFragment } from '../../cli/generated/documents.ts';
import { formatPreflight, listClosedLinks, listUntestedLinks } from '../../cli/output/format-preflight.ts';

const end = (name: string) => ({ id: `host_${name}`, name });
const link = (
  from: string,
  to: string,
  port: number | null,
  protocol: 'TCP' | 'UDP' | 'ESP',
  result: ReadinessFieldsFragment['links'][number]['result'],
) => ({ from: end(from), to: end(to), port, protocol, result, detail: null, needed: port !== null });

const readiness: ReadinessFieldsFragment = {
  ready: false,
  findings: [
    {
      severity: 'BLOCKS',
      code: 'PORT_BLOCKED',
      message: '7946/udp of host b (10.0.0.2) is FILTERED from a',
      hostId: 'host_b',
      groupKey: null,
      remedy: 'open 7946/udp on host b for 10.0.0.1',
    },
    {
      severity: 'WARNS',
      code: 'MTU_DIFFERS',
      message: 'hosts differ',
      hostId: null,
      groupKey: null,
      remedy: null,
    },
  ],
  hosts: ['a', 'b'].map((name, index) => ({
    ...end(name),
    address: index === 0 ? '10.0.0.1' : null,
    dataPathAddress: '10.0.0.1',
    engineVersion: '28.5.1',
    apiVersion: '1.51',
    clockAheadMs: index === 0 ? -12 : null,
    mtu: 1_500,
  })),
  links: [
    link('a', 'b', 2_377, 'TCP', 'CLOSED'),
    link('a', 'b', 7_946, 'UDP', 'FILTERED'),
    link('a', 'b', null, 'ESP', 'UNTESTABLE'),
    link('b', 'a', 7_946, 'UDP', 'OPEN'),
  ],
};

it('lists the blocked connections', () => {
  expect(listClosedLinks(readiness)).toEqual(['a b 2377/tcp', 'a b 7946/udp']);
});

it('is a table of hosts, the matrix, and what to do', () => {
  expect(formatPreflight(readiness)).toBe(
    `HOST   ADDRESS    DATA PATH   ENGINE   CLOCK          MTU
a      10.0.0.1   10.0.0.1    28.5.1   12 ms behind   1500
b      none       10.0.0.1    28.5.1                  1500

FROM   TO   2377/tcp   7946/udp   esp
a      b    CLOSED     FILTERED   untestable
b      a               open

BLOCKS PORT_BLOCKED: 7946/udp of host b (10.0.0.2) is FILTERED from a
  open 7946/udp on host b for 10.0.0.1
WARNS MTU_DIFFERS: hosts differ

Not ready for a swarm: fix the problems marked BLOCKS. Closed connections: 2.`,
  );
});

it.each([
  ['by the key of the server', 'no IPVS'],
  ['by their text if the server is older', undefined],
])('groups the findings of several hosts %s', (_, groupKey) => {
  const findings = ['a', 'b'].map((name) => ({
    severity: 'WARNS' as const,
    code: 'KERNEL_LACKS',
    hostId: `host_${name}`,
    remedy: 'load the module',
    groupKey: groupKey as string,
    message: `the kernel of host ${name} has no IPVS`,
  }));
  expect(formatPreflight({ ...readiness, findings })).toContain(
    '\n\nWARNS KERNEL_LACKS: the kernel of host a has no IPVS\n  The same on b\n  load the module\n\n',
  );
});

it.each([
  ['DATA_PATH_INCONCLUSIVE', ['a b 4789/udp'], 'Inconclusive: overlay networks may lose traffic.'],
  ['DATA_PATH_NOT_TESTED', [], 'No blocking problems found, but the data path was not tested'],
])('%s does not read as passed', (code, untested, verdict) => {
  const result: ReadinessFieldsFragment = {
    ...readiness,
    findings: [{ severity: 'WARNS', code, message: '', hostId: null, groupKey: null, remedy: null }],
    links: [link('a', 'b', 7_946, 'UDP', 'UNTESTABLE'), link('a', 'b', 4_789, 'UDP', 'UNTESTABLE')],
  };
  expect(listUntestedLinks(result)).toEqual(untested);
  expect(formatPreflight(result)).toContain(verdict);
});
