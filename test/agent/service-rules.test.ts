// The agent's policy for host access by services: what needs an opt-in, and what is never allowed.
import { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { CommandFailure } from '../../agent/commands/failure.ts';
import { createServiceRules } from '../../agent/commands/service-rules.ts';

const own = ['/opt/engine/docker.sock', '/opt/agent/state'];
const rules = createServiceRules({ allowsPrivileged: true, agentPaths: own });
const plain = createServiceRules({ allowsPrivileged: false, agentPaths: own });
const none = new Set<string>();
const may = { mayPrivileged: true };
const mayNot = { mayPrivileged: false };
const mounting = (...sources: string[]): object => ({
  TaskTemplate: {
    ContainerSpec: { Mounts: sources.map((Source) => ({ Type: 'bind', Source, Target: '/m' })) },
  },
});
const refusal = (work: () => void): string | null => {
  try {
    work();
    return null;
  } catch (error) {
    if (!(error instanceof CommandFailure)) throw error;
    expect([error.outcome, error.code]).toEqual(['REFUSED', 'NOT_ALLOWED']);
    return error.message;
  }
};

test.each([
  '/',
  '//',
  '/./',
  '/var',
  '/var/',
  '/run',
  '/var/run',
  '/var/run/',
  '/run/docker.sock',
  '/var/run/docker.sock',
  '/run//docker.sock/',
  '/srv/../var/run/docker.sock',
  '/srv/../../..',
  '/var/lib',
  '/var/lib/docker',
  '/var/lib/docker/volumes',
  '/var/lib/skep-agent',
  '/var/lib/private',
  '/var/lib/private/skep/server-key.pem',
  '/opt',
  '/opt/engine',
  '/opt/engine/docker.sock',
  '/opt/agent/state/',
  '/opt/agent/state/key.pem',
  '/proc/1/root/run/docker.sock',
  'var/run/docker.sock',
  '../run',
  '',
])('«%s» is never mounted', (source) => {
  expect(refusal(() => rules.check(mounting('/srv', source), none, may))).not.toBeNull();
});

test('the engine’s socket is mounted where the host and the caller both allow it', () => {
  const socket = mounting('/var/run/docker.sock');
  const open = createServiceRules({ allowsPrivileged: true, allowsEngine: true, agentPaths: own });
  const mayControl = { mayPrivileged: true, mayControlEngine: true };
  expect(refusal(() => open.check(socket, none, mayControl))).toBeNull();
  expect(refusal(() => open.check(socket, none, may))).toContain('the permission service:engine');
  // Names both: with one of them alone the next try would fail for the other.
  expect(refusal(() => rules.check(socket, none, mayControl))).toMatch(/services:engine.*service:engine/);
});

test('a symlink to it is never mounted either', () => {
  const folder = mkdtempSync(join(tmpdir(), 'skep-rules-'));
  symlinkSync('/run', join(folder, 'link'));
  expect(refusal(() => rules.check(mounting(join(folder, 'link')), none, may))).toContain(
    'controls the engine',
  );
  rmSync(folder, { recursive: true });
});

test.each(['/srv', '/srv/data', '/opt/other', '/opt/engine2', '/var/log', '/run/other'])(
  '«%s» is mounted if both allow it',
  (source) => {
    expect(refusal(() => rules.check(mounting(source), none, may))).toBeNull();
    expect(refusal(() => rules.check(mounting(source), none, mayNot))).toContain(
      'the caller lacks the permission',
    );
    expect(refusal(() => plain.check(mounting(source), none, may))).toContain('services:privileged');
  },
);

const container = (ContainerSpec: object, more: object = {}): object => ({
  TaskTemplate: { ContainerSpec, ...more },
});
test.each([
  ['capabilities', container({ CapabilityAdd: ['CAP_NET_ADMIN'] })],
  ['the host’s network', container({}, { Networks: [{ Target: 'host' }] })],
  ['the host’s network by an old field', { Networks: [{ Target: 'abc' }] }],
  ['seccomp', container({ Privileges: { Seccomp: { Mode: 'unconfined' } } })],
  ['a plugin', { TaskTemplate: { PluginSpec: { Name: 'p' } } }],
  [
    'a volume that binds',
    container({
      Mounts: [
        {
          Type: 'volume',
          Source: 'v',
          VolumeOptions: { DriverConfig: { Options: { type: 'none', o: 'bind', device: '/srv' } } },
        },
      ],
    }),
  ],
])('%s needs an opt-in', (_, spec) => {
  const hosts = new Set(['host', 'abc']);
  expect(rules.describeHostAccess(spec, hosts)).not.toEqual([]);
  expect(refusal(() => plain.check(spec, hosts, may))).toContain('services:privileged');
  expect(refusal(() => rules.check(spec, hosts, mayNot))).toContain('the caller lacks the permission');
  expect(refusal(() => rules.check(spec, hosts, may))).toBeNull();
});

test('a volume that binds the root of the host is never mounted', () => {
  const spec = container({
    Mounts: [{ Type: 'volume', VolumeOptions: { DriverConfig: { Options: { o: 'bind', device: '/' } } } }],
  });
  expect(refusal(() => rules.check(spec, none, may))).toContain('controls the engine');
});

test.each([
  ['a mount without a type', container({ Mounts: [{ Source: '/', Target: '/x' }] })],
  ['a type in upper case', container({ Mounts: [{ Type: 'BIND', Source: '/', Target: '/x' }] })],
  ['keys in lower case', { tasktemplate: { containerspec: { capabilityAdd: ['ALL'] } } }],
  ['an unknown field', container({ Devices: ['/dev/example'] })],
])('refuses %s by itself, whatever the server sends', (_, spec) => {
  const all = { mayPrivileged: true, mayControlEngine: true };
  expect(refusal(() => plain.check(spec, none, all))).toContain('this agent does not allow');
});

test('settings that stay inside the container need no opt-in', () => {
  const spec = container(
    { Mounts: [{ Type: 'volume', Source: 'data', Target: '/data' }], Privileges: { NoNewPrivileges: true } },
    { Networks: [{ Target: 'net' }] },
  );
  expect(plain.describeHostAccess(spec, new Set(['host']))).toEqual([]);
  expect(refusal(() => plain.check(spec, new Set(['host']), mayNot))).toBeNull();
});
