// A stack file that Skep writes, by `stack export` or `stack config`, reads back as the same stack.
import { readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { type StackSpecs, toStackFile } from '../../server/features/deploy/stacks/export/to-stack-file.ts';
import { diffServiceSpec } from '../../server/features/deploy/stacks/plan/compare.ts';
import { addTemporaryChange } from '../../shared/temporary-changes.ts';
import { formatStackConfig } from '../../stack-file/format-config.ts';
import { loadStack } from '../../stack-file/load.ts';
import { readStack, type Stack } from '../../stack-file/stack.ts';
import { acceptedStacks, parseFixture } from '../support/stack-fixtures.ts';

const parse = (
  name: string,
  text: string,
  readFile = (path: string): Uint8Array => readFileSync(path),
): Stack =>
  readStack(name, [{ name: 'stack.yml', text }], { folder: '/', getVariable: () => null, readFile });

const toSpecs = ({ name, services, networks, configs }: Stack): StackSpecs => ({
  name,
  services,
  networks: networks.map((network) => ({ ...network, id: null })),
  configs: configs.map((config) => ({ ...config, data: Buffer.from(config.data ?? []).toString('base64') })),
});

const exportAndParse = (specs: StackSpecs): Stack => {
  const { content, attachments } = toStackFile(specs);
  const files = new Map(attachments.map((file) => [`/${file.path}`, Buffer.from(file.content, 'base64')]));
  return parse(specs.name, content, (path) => files.get(path) as Buffer);
};

const listSpecs = (objects: readonly { name: string; spec: object; data?: Uint8Array | null }[]) =>
  Object.fromEntries(objects.map(({ name, spec, data }) => [name, { spec, data: data && [...data] }]));

describe.each(acceptedStacks)('$name', (fixture) => {
  it('is exported from the specs that docker deployed, without a difference', () => {
    const running = fixture.expected.services.map((spec: any) => ({ name: spec.Name, spec }));
    const { services } = exportAndParse({ name: fixture.name, services: running, networks: [], configs: [] });
    expect(services.map(({ name }) => name)).toEqual(running.map(({ name }: any) => name));
    for (const [index, { spec }] of services.entries())
      expect(diffServiceSpec(running[index], spec, String)).toEqual({ changes: [], restartsTasks: false });
  });

  it('is exported with its networks and configs, and with exactly the same task templates', () => {
    const original = parseFixture(fixture);
    const exported = exportAndParse(toSpecs(original));
    // Swarm replaces tasks for any difference in the template, but it stores neither of these.
    const getTemplates = ({ services }: Stack): unknown =>
      JSON.parse(
        JSON.stringify(
          services.map(({ spec }) => spec.TaskTemplate),
          (key, value) =>
            key === 'Consistency' || (key === 'MaxAttempts' && value === 0) ? undefined : value,
        ),
      );
    expect(getTemplates(exported)).toEqual(getTemplates(original));
    const withoutDefaultIpam = (stack: Stack): unknown =>
      JSON.parse(
        JSON.stringify(listSpecs(stack.networks), (_, value) =>
          value === 'default' ? undefined : value,
        ).replaceAll('"IPAM":{},', ''),
      );
    expect(withoutDefaultIpam(exported)).toEqual(withoutDefaultIpam(original));
    expect(listSpecs(original.configs)).toMatchObject(listSpecs(exported.configs));
  });

  it('is printed by stack config so that it reads back the same', () => {
    const { name, folder, text, variables } = fixture;
    const loaded = loadStack([{ name, text }], {
      folder,
      getVariable: (key) => variables[key] ?? null,
      readFile: (path) => readFileSync(path),
    });
    const [original, printed] = [parseFixture(fixture), parse(name, formatStackConfig(loaded))];
    for (const kind of ['services', 'networks', 'secrets', 'configs'] as const)
      expect(listSpecs(printed[kind])).toEqual(listSpecs(original[kind]));
  });
});

const plainStack = parse('s', 'services: {a: {image: x}}');
const plainSpec: any = plainStack.services[0]?.spec;
const withSpec = (spec: any): StackSpecs => ({ ...toSpecs(plainStack), services: [{ name: 's_a', spec }] });

it('keeps any text in values and keys', async () => {
  const pieces = [
    '$',
    '{',
    '}',
    '\n',
    '\r',
    '\t',
    ' ',
    '#',
    ': ',
    '- ',
    '"',
    "'",
    '\\',
    '<<',
    '~',
    'null',
    'yes',
  ];
  pieces.push(
    '0',
    '0o17',
    '0X1F',
    '1e3',
    '_',
    '.',
    '.inf',
    '2024-03-05',
    'A',
    '---',
    '\u0085',
    '\u2028',
    '\ufeff',
  );
  pieces.push('\u001b', '\u00a0', '😀', '__proto__', 'x-');
  const text = fc.array(fc.constantFrom(...pieces), { maxLength: 5 }).map((parts) => parts.join(''));
  await fc.assert(
    fc.property(text, text, (key, value) => {
      const base = plainSpec.TaskTemplate.ContainerSpec;
      const ContainerSpec = {
        ...base,
        Args: [value, key],
        Env: [`V=${value}`],
        Labels: { ...base.Labels, [key]: value },
      };
      const specs = withSpec({ ...plainSpec, TaskTemplate: { ...plainSpec.TaskTemplate, ContainerSpec } });
      expect(exportAndParse(specs).services[0]?.spec.TaskTemplate).toHaveProperty(
        'ContainerSpec',
        ContainerSpec,
      );
      expect(toStackFile(specs).content).not.toMatch(/[^\P{Cc}\n]|\p{Cf}/u);
    }),
    { numRuns: 300 },
  );
});

it('leaves out the temporary constraints and replicas of a drain', () => {
  const excluded = addTemporaryChange(plainSpec, { kind: 'EXCLUSION', nodeId: 'n1', operationId: 'o' });
  const scaled = addTemporaryChange(excluded, { kind: 'REPLICA', replicas: 1, operationId: 'o' });
  expect(toStackFile(withSpec(scaled)).content).toBe(toStackFile(withSpec(plainSpec)).content);
});
