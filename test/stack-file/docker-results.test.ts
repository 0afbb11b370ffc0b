// Real-world stack files must produce the same results as `docker stack deploy` did. See
// test/fixtures/stacks.
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { describe, expect, it } from 'vitest';
import { diffServiceSpec } from '../../server/features/stacks/compare.ts';
import { classifyWrite } from '../../shared/spec-policy/classify.ts';
import { networkFields, serviceFields } from '../../shared/spec-policy/fields.ts';
import { normalizeSpec } from '../../shared/spec-policy/normalize.ts';
import { classifyUnknownFields } from '../../shared/spec-policy/unknown-fields.ts';
import { readStack } from '../../stack-file/stack.ts';
import { StackFileError } from '../../stack-file/value.ts';
import { withEngineDefaults } from '../server/features/stacks/engine-defaults.ts';

const folder = resolve('test/fixtures/stacks');
const names = readdirSync(folder).filter((name) => existsSync(join(folder, name, 'stack.yml')));

const variablesOf = (name: string): Map<string, string> => {
  const path = join(folder, name, 'variables.env');
  const lines = existsSync(path) ? readFileSync(path, 'utf8').split('\n') : [];
  return new Map([
    ['HOME', '/home/operator'],
    ...lines
      .filter((line) => line.trim() !== '' && !line.startsWith('#'))
      .map((line): [string, string] => [line.slice(0, line.indexOf('=')), line.slice(line.indexOf('=') + 1)]),
  ]);
};

const read = (name: string) => {
  const variables = variablesOf(name);
  const text = readFileSync(join(folder, name, 'stack.yml'), 'utf8');
  return readStack(name, [{ name: 'stack.yml', text }], {
    folder: join(folder, name),
    getVariable: (key) => variables.get(key) ?? null,
    readFile: (path) => readFileSync(path),
  });
};

const expected = (name: string) =>
  JSON.parse(
    readFileSync(join(folder, name, 'expected.json'), 'utf8').replaceAll('FOLDER', join(folder, name)),
  );

describe('a stack file that docker accepts', () => {
  it.each(names.filter((name) => !expected(name).refused))('%s is read as docker reads it', (name) => {
    const stack = read(name);
    const { services, networks, secrets, configs } = expected(name);
    expect(stack.services.map(({ spec }) => withEngineDefaults(spec))).toEqual(services);
    // Deployed again, it would restart no task.
    for (const [index, { name: service, spec }] of stack.services.entries()) {
      const present = { id: '', name: service, stack: name, spec: services[index], runningTasks: 0 };
      expect(diffServiceSpec(present, spec, (network) => network).changes).toEqual([]);
    }
    expect(stack.networks.map((each) => each.name).sort()).toEqual(
      networks.map(({ Name }: any) => Name).sort(),
    );
    for (const { Name, Driver, Options, Labels, Internal, Attachable, IPAM } of networks) {
      const spec = stack.networks.find((each) => each.name === Name)?.spec;
      expect({ Internal: false, Attachable: false, Options: {}, ...spec, IPAM: null }).toEqual({
        Driver,
        Options,
        Labels,
        Internal,
        Attachable,
        IPAM: null,
      });
      const subnets = (config: any) => config?.map(({ Subnet }: any) => Subnet);
      expect(subnets((spec?.IPAM as any)?.Config)).toEqual(subnets(IPAM.Config));
    }
    const byName = (a: any, b: any) => (a.Name < b.Name ? -1 : 1);
    expect(stack.secrets.map(({ spec }) => spec).sort(byName)).toEqual(secrets);
    expect(
      stack.configs
        .map(({ spec, data }) => ({ ...spec, Data: Buffer.from(data ?? []).toString('base64') }))
        .sort(byName),
    ).toEqual(configs);
  });
});

describe('the spec policy', () => {
  it.each(names.filter((name) => !expected(name).refused))(
    'requires for %s only what its binds, capabilities and host network need',
    (name) => {
      const stack = read(name);
      for (const { spec } of stack.services) {
        expect(normalizeSpec(serviceFields, spec)).toEqual(spec);
        const { ContainerSpec, Networks = [] } = spec.TaskTemplate as any;
        const { Mounts = [], CapabilityAdd = [] } = ContainerSpec;
        const count =
          Mounts.filter(
            (mount: any) => mount.Type === 'bind' || mount.VolumeOptions?.DriverConfig?.Options?.o === 'bind',
          ).length +
          Number(CapabilityAdd.length > 0) +
          Number(Networks.some(({ Target }: any) => Target === 'host'));
        expect(classifyWrite(spec, undefined)).toHaveLength(count);
      }
      // What the engine returns has no field that the allow list lacks.
      for (const stored of expected(name).services)
        expect(classifyUnknownFields(serviceFields, stored)).toEqual([]);
      for (const { spec } of stack.networks) expect(classifyUnknownFields(networkFields, spec)).toEqual([]);
    },
  );
});

describe('a stack file that docker refuses', () => {
  it.each([
    ['refused-depends-on', 'stack.yml:8: services.backend.depends_on: must be a list'],
    ['refused-sock-shop', 'stack.yml:1: version: unsupported Compose file version: 2'],
  ])('%s is refused with its line', (name, message) => {
    expect(() => read(name)).toThrow(StackFileError);
    expect(() => read(name)).toThrow(message);
  });
});
