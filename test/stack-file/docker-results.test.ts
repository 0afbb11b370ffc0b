// Real-world stack files must produce the same results as `docker stack deploy` did. See
// test/fixtures/stacks.
import { describe, expect, it } from 'vitest';
import { diffServiceSpec } from '../../server/features/deploy/stacks/plan/compare.ts';
import { classifyWrite } from '../../shared/spec-policy/classify.ts';
import { networkFields, serviceFields } from '../../shared/spec-policy/fields.ts';
import { normalizeSpec } from '../../shared/spec-policy/normalize.ts';
import { classifyUnknownFields } from '../../shared/spec-policy/unknown-fields.ts';
import { StackFileError } from '../../stack-file/value.ts';
import { withEngineDefaults } from '../server/features/deploy/stacks/engine-defaults.ts';
import { parseFixture, type StackFixture, stackFixtures } from '../support/stack-fixtures.ts';

const names = stackFixtures.map(({ name }) => name);
const findFixture = (name: string) => stackFixtures.find((fixture) => fixture.name === name) as StackFixture;
const read = (name: string) => parseFixture(findFixture(name));
const expected = (name: string) => findFixture(name).expected;

describe('a stack file that docker accepts', () => {
  it.each(names.filter((name) => !expected(name).refused))('%s is read as docker reads it', (name) => {
    const stack = read(name);
    const { services, networks, secrets, configs } = expected(name);
    expect(stack.services.map(({ spec }) => withEngineDefaults(spec))).toEqual(services);
    // Deployed again, it would restart no task.
    for (const [index, { name: service, spec }] of stack.services.entries()) {
      const current = { id: '', name: service, stack: name, spec: services[index], runningTasks: 0 };
      expect(diffServiceSpec(current, spec, (network) => network).changes).toEqual([]);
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
    // Its `depends_on` is a form of Compose, which Skep accepts.
    ['refused-depends-on', 'stack.yml:2: services.backend: needs an image'],
    ['refused-sock-shop', 'stack.yml:1: version: unsupported Compose file version: 2'],
  ])('%s is refused with its line', (name, message) => {
    expect(() => read(name)).toThrow(StackFileError);
    expect(() => read(name)).toThrow(message);
  });
});
