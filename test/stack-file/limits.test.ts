// The limits on stack files and fleet documents: what exceeds one is refused by name, and large real stacks still fit.
import { describe, expect, it } from 'vitest';
import { parseDocument } from '../../server/features/machines/fleet/parse.ts';
import { readStack, type Stack } from '../../stack-file/stack.ts';
import { oversizedFleetDocuments, oversizedStackFiles } from '../support/oversized-input.ts';

const read = (texts: readonly string[], files: Record<string, string> = {}): Stack =>
  readStack(
    's',
    texts.map((text, index) => ({ name: index === 0 ? 'stack.yml' : `${index}.yml`, text })),
    {
      folder: '/',
      getVariable: (name) => (name === 'LONG' ? 'x'.repeat(100_000) : null),
      readFile: (path) => Buffer.from(files[path] ?? ''),
    },
  );
const lines = (count: number, line: (index: number) => string): string =>
  Array.from({ length: count }, (_, index) => line(index)).join('\n');
const services = (count: number, properties = ''): string =>
  `services:\n${lines(count, (n) => `  s${n}: {image: x, ${properties}}`)}`;

describe('a stack is refused with the limit and the file', () => {
  it.each(oversizedStackFiles)('for $name', ({ text, message }) => {
    expect(() => read([text])).toThrow(message);
  });

  it('for a long variable that is used many times', () => {
    expect(() => read([services(1, `command: "${'$LONG'.repeat(10_000)}"`)])).toThrow(
      /^stack\.yml:2: services\.s0\.command: the stack exceeds the limit of 16777216 characters/,
    );
  });

  it('for an env file that many services use', () => {
    const files = { '/a.env': lines(10_000, (n) => `V${n}=1`) };
    expect(() => read([services(100, 'env_file: a.env')], files)).toThrow(
      /^stack\.yml:\d+: services\.s\d+\.env_file\.0: the stack exceeds the limit of 500000 values/,
    );
  });

  it('for several files that are too long together', () => {
    const file = (length: number): string => `#${'x'.repeat(length - 1)}`;
    expect(() => read([file(600_000), file(1_000_000), file(700_000)])).toThrow(
      'the limit is 2097152. The largest are 1.yml (1000000 characters), 2.yml (700000 characters), stack.yml',
    );
  });

  it('for one file that becomes many configs', () => {
    const text = `configs:\n${lines(17, (n) => `  c${n}: {file: big}`)}\n  small: {file: small}`;
    expect(() => read([text], { '/big': 'x'.repeat(1_000_000), '/small': 'x' })).toThrow(
      /^stack\.yml:1: configs: .* the limit is 16777216\. The largest are \/big \(17000000 bytes\), \/small/,
    );
  });

  it('for too many services', () => {
    expect(() => read([services(5_001)])).toThrow(/^stack\.yml:1: the stack has 5001 .* limit is 5000/);
  });

  it('for a service that does not fit into a message to an agent', () => {
    expect(() => read([services(1, 'ports: ["1-30000:1-30000"]')])).toThrow(
      /^stack\.yml:2: services\.s0: its specification exceeds the limit of 2000000 bytes/,
    );
  });
});

it('limits the number of problems and warnings, and reports that there are more', () => {
  expect(() => read([services(300, 'unknown: 1')])).toThrow(/^(.*\n){200}.*stopped after 200 problems$/);
  const { warnings } = read([services(1, `command: [${lines(600, (n) => `$V${n},`).replaceAll('\n', '')}]`)]);
  expect(warnings).toHaveLength(501);
  expect(warnings.at(-1)?.message).toBe('there are more warnings than can be listed');
});

describe('a stack is accepted', () => {
  it('with 2,000 services that share 50 variables', () => {
    const base = `x-base: &base\n  environment:\n${lines(50, (n) => `    VARIABLE_${n}: a value of some length`)}`;
    expect(read([`${base}\n${services(2_000, '<<: *base')}`]).services).toHaveLength(2_000);
  });

  it('with the 16,384 ports of a TURN server', () => {
    const [service] = read([services(1, 'ports: ["49152-65535:49152-65535/udp"]')]).services;
    expect(service?.spec).toHaveProperty('EndpointSpec.Ports.length', 16_384);
  });
});

describe('a fleet document is refused with the limit and the line', () => {
  it.each(oversizedFleetDocuments)('for $name', ({ text, message }) => {
    expect(() => parseDocument(text)).toThrow(message);
  });
});
