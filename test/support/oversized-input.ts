// Stack files and fleet documents that exceed a limit, most of them only once they are expanded.

export type OversizedInput = { name: string; text: string; message: RegExp };

const repeat = (count: number, item: (index: number) => string, separator = '\n'): string =>
  Array.from({ length: count }, (_, index) => item(index)).join(separator);

const mergeChain = `x-0: &a0 {}\n${repeat(9, (n) => `x-${n + 1}: &a${n + 1} {<<: [${repeat(10, () => `*a${n}`, ',')}]}`)}`;
const services = (count: number, properties: string): string =>
  `services:\n${repeat(count, (n) => `  s${n}: {image: x, ${properties}}`)}`;

export const oversizedStackFiles: readonly OversizedInput[] = [
  {
    name: 'merges of merges',
    text: `${mergeChain}\nservices: {w: {image: busybox}}`,
    message: /stack\.yml:7: the stack exceeds the limit of 500000 values/,
  },
  {
    name: 'a long text as an alias in many variables',
    text: `x-text: &t ${'x'.repeat(200_000)}\nx-env: &e {${repeat(100, (n) => `V${n}: *t`, ',')}}\n${services(100, 'environment: *e')}`,
    message: /stack\.yml:2: the stack exceeds the limit of 16777216 characters/,
  },
  {
    name: 'a range of all ports',
    text: 'services: {w: {image: x, ports: ["1-65535:1-65535"]}}',
    message: /stack\.yml:1: services\.w\.ports\.0: the stack exceeds the limit of 32768 ports/,
  },
  {
    name: 'a range of ports in many services',
    text: services(1_000, 'ports: ["1000-9999"]'),
    message: /stack\.yml:5: services\.s3\.ports\.0: the stack exceeds the limit of 32768 ports/,
  },
  {
    name: 'a list of 490,000 items',
    text: `x-list: [${'a,'.repeat(490_000)}]`,
    message: /stack\.yml:1: the file exceeds the limit of 200000 values/,
  },
  {
    name: '200,000 anchors of one value',
    text: `x-list: [${'&a '.repeat(200_000)}a]`,
    message: /stack\.yml:1: the file exceeds the limit of 200000 values/,
  },
  {
    name: '5,000 nested brackets',
    text: `x-list: ${'['.repeat(5_000)}`,
    message: /stack\.yml:1: it is nested too deeply; the limit is 100 levels/,
  },
  {
    name: '5,000 nested block lists',
    text: `x-list:\n${'- '.repeat(5_000)}a`,
    message: /stack\.yml:2: it is nested too deeply; the limit is 100 levels/,
  },
  {
    name: 'a volume with many labels that is mounted many times',
    text: `services: {w: {image: x, volumes: [${repeat(2_000, (n) => `"data:/${n}"`, ',')}]}}\nvolumes: {data: {labels: {${repeat(2_000, (n) => `l${n}: a`, ',')}}}}`,
    message: /stack\.yml:1: services\.w: the stack exceeds the limit of 500000 values/,
  },
  {
    name: 'a long name that is referenced many times',
    text: `services: {w: {image: x, secrets: [${repeat(2_000, (n) => `{source: key, target: t${n}}`, ',')}]}}\nsecrets: {key: {external: true, name: ${'n'.repeat(500_000)}}}`,
    message: /stack\.yml:1: services\.w: its specification exceeds the limit of 2000000 bytes/,
  },
];

const fleetHead = 'skepFleet: 1\ncluster: test\nnodes: [{host: a, role: manager}]';

export const oversizedFleetDocuments: readonly OversizedInput[] = [
  {
    name: 'merges of merges',
    text: `%YAML 1.1\n---\n${fleetHead}\n${mergeChain}`,
    message: /document: line 11: .* the limit of 100000 values/,
  },
  {
    name: 'a long list behind fewer than 100 aliases',
    text: `${fleetHead}\nservices:\n- {name: a, image: x, args: &a [${'a,'.repeat(10_000)}]}\n${repeat(90, (n) => `- {name: s${n}, image: x, args: *a}`)}`,
    message: /document: line 14: .* the limit of 100000 values/,
  },
  {
    name: 'an alias inside its own anchor',
    text: `${fleetHead}\nservices: &a [*a]`,
    message: /document: line 4: it is nested too deeply; the limit is 100 levels/,
  },
];
