// The redaction function on the shapes that are hard to produce through the API.
import { describe, expect, it } from 'vitest';
import { redactCommandError } from '../../protocol/commands.ts';
import { findQuotedValues, redact, redactFields, redactText } from '../../shared/redact.ts';
import { readStack } from '../../stack-file/stack.ts';

const logDriver = (Options: unknown) => ({ TaskTemplate: { LogDriver: { Name: 'splunk', Options } } });
const partialFailure = (error: string) => ({
  code: 'PARTIAL',
  message: `2 of 3 targets failed: a.yml:3: ${error}`,
  hint: 'correct the stack file; nothing was changed',
  title: `a.yml:3: ${error}`,
  subjects: [{ kind: 'STACK', name: 'b', code: 'BAD_USER_INPUT', detail: `failed: b.yml:5: ${error}` }],
});

describe('redact', () => {
  it.each([
    [logDriver({ token: 'hunter2', empty: '' }), logDriver({ token: '[redacted]', empty: '' })],
    [logDriver('token=hunter2'), logDriver('[redacted]')],
    [logDriver([{ token: 12345 }]), logDriver([{ token: '[redacted]' }])],
    [{ containerspec: { ENV: ['A=b=c', 'D'] } }, { containerspec: { ENV: ['A=[redacted]', 'D'] } }],
    [
      { 'networ\u212as': [{ 'driveropt\u017f': { a: 'b' } }] },
      { 'networ\u212as': [{ 'driveropt\u017f': { a: '[redacted]' } }] },
    ],
    [
      { path: 'id.LogDriver.Options.a.b', old: null, new: 'hunter2' },
      { path: 'id.LogDriver.Options.a.b', old: null, new: 'hidden' },
    ],
    [
      { code: 'BAD_USER_INPUT', message: 'a.yml:3: unknown anchor hunter2\nmore of it' },
      { code: 'BAD_USER_INPUT', message: 'a.yml:3: is not valid; a dry run shows why' },
    ],
    [partialFailure('unknown anchor hunter2'), partialFailure('is not valid; a dry run shows why')],
    // The code of the subject decides. Only a record of 0.3.0, which has no subjects, depends on its hint.
    ...[{ hint: 'other words' }, { subjects: [] }].map((fields): [object, object] => [
      { ...partialFailure('unknown anchor hunter2'), ...fields },
      { ...partialFailure('is not valid; a dry run shows why'), ...fields },
    ]),
    [
      'volumes/d/_data, flags: 0x1, data: username=u,password=a: b: permission denied',
      'volumes/d/_data, flags: 0x1, data: [redacted]: permission denied',
    ],
  ])('masks %j, and changes nothing the second time', (value, expected) => {
    expect(redact(value)).toEqual(expected);
    expect(redact(expected)).toEqual(expected);
  });

  it.each([
    [{ path: 'id.labels.env', old: 'test', new: 'prod' }],
    [{ path: 'labels.logdriver.options', old: 'a', new: 'b' }],
    [{ spec: { Labels: { env: 'prod', options: 'a' }, Driver: 'overlay' } }],
    [{ ContainerSpec: { DNSConfig: { Options: ['ndots:1'] } } }],
    [{ at: new Date(0), env: ['NAME'] }],
  ])('keeps %j', (value) => expect(redact(value)).toEqual(value));

  it('leaves other text of a plan exact, because a resumed operation sends it', () => {
    const plan = { args: ['--token', 'SWMTKN-1-abc-def'] };
    expect(redactFields(plan)).toEqual(plan);
  });
});

describe('an error of the engine', () => {
  const spec = logDriver({
    url: 'https://u:pw@logs-7.example:8088',
    size: 'k3yw0rd-9x',
    level: 'error',
    pin: 'otter',
  });

  it.each([
    ['dial tcp: lookup logs-7.example: no such host', 'dial tcp: lookup [redacted]: no such host'],
    ['parsing "k3yw0rd-9": invalid syntax', 'parsing [redacted]: invalid syntax'],
    ["error in splunk: invalid 'otter', pin=otter", 'error in splunk: invalid [redacted], [redacted]'],
  ])('has quoted option values removed: %s', (message, expected) => {
    expect(redactText(message, findQuotedValues(message, spec))).toBe(expected);
    const command = { kind: 'CreateService', spec, mayPrivileged: false } as const;
    expect(redactCommandError(message, command)).toBe(expected);
  });
});

it.each([1, 3_000])('a stored warning has no part of a value that is %i markers long', (count) => {
  const marker = 'MARK'.repeat(count);
  const values = [
    `${marker}$1\${H}`,
    `a$${marker}`,
    `$H-${marker}`,
    `\${N:-\${${marker}}}`,
    `\${H?${marker}-x}`,
    `\${N?${marker}} $H`,
  ];
  const environment = Object.fromEntries(values.map((value, index) => [`V${index}`, value]));
  const service = { image: 'x', env_file: 'e', volumes: [`/a:/b:${marker}`], environment };
  const { warnings } = readStack('s', [{ name: 'a.yml', text: JSON.stringify({ services: { service } }) }], {
    folder: '/',
    getVariable: (name) => (name === 'H' ? 'h' : null),
    readFile: () => Buffer.from(`A=1\n${marker}`),
  });
  expect(warnings.filter(({ message }) => message.includes('MARK'))).toHaveLength(8);
  expect(
    JSON.stringify(redact(warnings.map(({ message }) => ({ code: 'STACK_FILE', message })))),
  ).not.toContain('MARK');
});
