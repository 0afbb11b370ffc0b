// When an agent lacks a permission, the hint gives the complete value to set, which allows nothing else.
import { expect, test } from 'vitest';
import { readConfig } from '../../../agent/config.ts';
import { allowedNames } from '../../../protocol/allow.ts';
import { capabilities, capabilityNames } from '../../../protocol/capabilities.ts';
import {
  buildAllowHint,
  buildAllowValue,
  describeUnmetNeeds,
} from '../../../server/hosts/agents/allow-hint.ts';
import { assertAllowsVolumes } from '../../../server/hosts/agents/volume-access.ts';
import { allowPresets } from '../../../shared/allow-presets.ts';

const allowedBy = (value: string): string[] => {
  const { allow, allowsPrivileged } = readConfig({
    args: ['--allow', value],
    environment: { SKEP_AGENT_SERVER: 'wss://server:4000/agent' },
  });
  return [...allow, ...(allowsPrivileged ? ['services:privileged'] : [])].sort();
};
const withoutReading = allowedBy('default').filter((name) => name !== 'ReadServices');

test.each([
  // An agent of the release before reading services was allowed by default.
  [withoutReading, ['ReadServices'], 'default,services'],
  [allowedBy('default'), ['CreateService'], 'default,services'],
  [allowedBy('default'), ['RunInTask'], 'default,exec'],
  [allowedBy('default'), ['CreateService', 'services:privileged'], 'default,services:privileged'],
  [allowedBy('default,services'), ['services:privileged'], 'default,services:privileged'],
  [allowedBy('default,update'), ['CreateService'], 'default,services,update'],
  [allowedBy('reads'), ['ReadServices'], 'reads,ReadServices'],
  [allowedBy('reads,UpdateNode'), ['CreateService'], 'reads,services,UpdateNode'],
  [allowedBy('reads,nodes'), ['CreateNetwork'], 'reads,nodes,networks'],
])('%#: the value keeps the current permissions and adds the missing ones', (allow, lacking, value) => {
  expect(buildAllowValue(allow, lacking)).toBe(value);
  expect(allowedBy(value)).toEqual(expect.arrayContaining([...allow, ...lacking]));
});

test('permissions that the install command supports are granted by running it', () => {
  const hosts = ['a', 'b'].map((name) => ({ name, report: { allow: allowedBy('default,services') } }));
  expect(buildAllowHint(hosts as never, ['services:privileged'])).toBe(
    'run this command and paste its output on a, b: skep host add --hosts 2 --allow services:privileged',
  );
});

const createHost = (name: string, allow: string, capabilities = capabilityNames) =>
  ({ name, report: { allow: allowedBy(allow), capabilities } }) as never;

test('one command adds all that is missing, and skips the hosts that lack nothing', () => {
  const hosts = [
    createHost('a', 'default,update'),
    createHost('b', 'default,services:privileged,exec'),
    createHost('c', 'reads,exec'),
  ];
  expect(buildAllowHint(hosts, ['CreateService', 'services:privileged', 'RunInTask'])).toBe(
    'run this command and paste its output on a, c: skep host add --hosts 2 --allow services:privileged,exec',
  );
});

test('other permissions are set in the settings file of each agent, together with what it allows now', () => {
  const hosts = [createHost('a', 'reads,nodes'), createHost('b', 'reads,exec')];
  expect(buildAllowHint(hosts, ['CreateNetwork']).split('\n')).toEqual([
    'set SKEP_AGENT_ALLOW=reads,nodes,networks in /etc/skep/agent.env on a, and restart its agent',
    'set SKEP_AGENT_ALLOW=reads,networks,exec in /etc/skep/agent.env on b, and restart its agent',
  ]);
});

test.each([
  ['default,update', 'skep host update a'],
  ['default', 'skep host add --hosts 1'],
])('an older agent that allows %s is updated with %s', (allow, command) => {
  const hint = buildAllowHint([createHost('a', allow, [])], [capabilities.hostAccessExemptions]);
  expect(hint.split(': ').at(-1)).toBe(command);
});

test('copying volumes needs the group on each host, and only an update where host access is allowed', () => {
  const older = {
    name: 'a',
    report: { allow: ['UpdateAgent', 'services:privileged'], capabilities: [] },
  } as never;
  const allowing = [createHost('c', 'default,volumes'), createHost('d', 'default,services:privileged')];
  expect(() => assertAllowsVolumes(allowing)).not.toThrow();
  expect(() => assertAllowsVolumes([older, createHost('b', 'default,services'), ...allowing])).toThrow(
    expect.objectContaining({
      code: 'NOT_ALLOWED',
      message: 'the agent of a is too old for this, and the agent of b does not allow volumes',
      hint: 'update the agents: skep host update a\nrun this command and paste its output on b: skep host add --hosts 1 --allow volumes',
    }),
  );
});

test('a restricted agent does not gain permissions by an update', () => {
  expect(allowedBy('reads')).toEqual(['ReadCluster', 'ReadContainers', 'ReadTasks', 'ReadWorkload']);
  expect(allowedBy('default')).toContain('ReadServices');
  expect(allowedBy('default')).not.toContain('UpdateService');
});

test('the preset full allows every command, and read-only neither changes nor tokens', () => {
  expect(allowedBy(allowPresets.full.join())).toEqual([...allowedNames, 'services:privileged'].sort());
  const readOnly = allowedBy(allowPresets['read-only'].join());
  expect(readOnly.filter((name) => !name.startsWith('Read') || /Token|Key|Data/.test(name))).toEqual([]);
});

test.each([
  ['0.2.0', ['CreateNetwork', capabilities.objectSpecs, 'UpdateService'], false],
  ['0.2.0', ['UpdateService', capabilities.hostAccessExemptions], true],
  ['0.1.0', ['ReadVolumes'], true],
])('a read-only agent %s that lacks %s may be too old: %s', (agentVersion, needs, mayBeTooOld) => {
  const hosts = [{ name: 'a', report: { agentVersion, allow: allowedBy('reads') } }] as never;
  expect(`${describeUnmetNeeds(hosts, needs)} ${buildAllowHint(hosts, needs)}`.includes('too old')).toBe(
    mayBeTooOld,
  );
});
