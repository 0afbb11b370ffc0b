// Generates input for the parsers. A text is a list of repeated fragments, so that a counterexample of a megabyte stays readable.
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: variables of stack files look like that.
import * as fc from 'fast-check';

export type Fragments = readonly (readonly [text: string, times: number])[];

const maxLength = 1_000_000;

/** A long repetition is cut, so that the text stays within the limit of a stack file and reaches the parser. */
export const expand = (fragments: Fragments): string =>
  fragments.reduce((text, [fragment, times]) => {
    const room = Math.floor((maxLength - text.length) / Math.max(1, fragment.length));
    return text + fragment.repeat(Math.max(1, Math.min(times, room)));
  }, '');

const literal = (text: string): Fragments => [[text, 1]];

/** Long repetitions reveal quadratic code and deep recursion. */
const createTimes = (maxTimes: number): fc.Arbitrary<number> =>
  fc.oneof(
    { weight: 40, arbitrary: fc.constant(1) },
    { weight: 4, arbitrary: fc.integer({ min: 2, max: 120 }) },
    { weight: 1, arbitrary: fc.constantFrom(Math.ceil(maxTimes / 20), maxTimes) },
  );

const splitTokens = (text: string): string[] => text.split(' ');

const yamlTokens = [
  ...splitTokens(
    '[ ] { } , : - ? # | > " \' \\ &a *a &b *b << !!binary !!int !!set !!omap !!merge !x %YAML --- ... ~ a 1',
  ),
  ...[
    ' ',
    '\n',
    '\r',
    '\t',
    '\n  ',
    ': ',
    '- ',
    '? ',
    '<<: *a',
    '&a ',
    '*a,',
    '\u00a0',
    '\ufeff',
    '%YAML 1.1\n---\n',
  ],
];
const variableTokens = splitTokens(
  '$ $$ ${ } A EMPTY LONG UNSET :- - :? ? ${A} $A ${LONG} ${A- ${UNSET:- $1 _ é',
);
const valueTokens = [
  ...splitTokens("0 1 9 80 65535 1-9000 . - : / = , _ e x 0x s ms M [ ] :[ ~ @ \\ # ' /udp ro a A CMD true"),
  ...splitTokens('2024-01-02 T1:2:3. __proto__ constructor host a.env data $A $LONG ${A- $'),
  ' ',
];
const envTokens = [
  ...splitTokens('A LONG = # " \' $ ${A} export é \ufeff \0'),
  ' ',
  '\t',
  '\n',
  '\r',
  '\r\n',
  'A=1\n',
];
const templateTokens = [
  ...splitTokens(
    '{{ }} {{- -}} . .Name .List .Map $ $x := ( ) | , " ` \\ /* */ 1 -1 999999999 "a" "%999999999s" "%.999f" nil',
  ),
  ...splitTokens(
    'if else end with range json split join title pad truncate printf println len index eq lt not and',
  ),
  ...[
    ' ',
    '{{end}}',
    '{{else}}',
    '{{if .Name}}',
    '{{range .List}}',
    '{{with .Map}}',
    '{{else if .}}',
    ' | json',
  ],
];

/** `%` stands for a generated value. */
const serviceProperties = [
  ...['image', 'command', 'restart', 'stop_grace_period', 'env_file', 'hostname', '<<'].map(
    (key) => `${key}: %`,
  ),
  ...['ports', 'volumes', 'environment', 'extra_hosts', 'cap_add', 'secrets', 'networks', 'labels'].map(
    (key) => `${key}: [%]`,
  ),
  ...['environment', 'networks', 'ulimits', 'extra_hosts'].map((key) => `${key}: {%: 1}`),
  'labels: {a: %}',
  'networks: {%: }',
  'ports: [{target: %}]',
  'healthcheck: {interval: %}',
  'credential_spec: {config: %}',
  'volumes: [{type: %, source: data, target: /a}]',
  'deploy: {replicas: %}',
  'deploy: {placement: {constraints: [%]}}',
  'deploy: {resources: {limits: {cpus: %}}}',
  'deploy: {resources: {limits: {memory: %}}}',
];
const fleetProperties = [
  'cluster: %',
  'services: [{name: a, image: %}]',
  'services: [{name: a, image: x, args: [%]}]',
  'services: [%]',
  'networks: [{name: a, labels: {%: a}}]',
  'networks: [{name: a, subnet: %}]',
  'stacks: [{name: %, files: [a]}]',
  '%',
];

/** @param maxTimes the maximum number of repetitions of a fragment. */
export const createInputs = (maxTimes: number) => {
  const times = createTimes(maxTimes);
  const arbitraryText = (tokens: readonly string[], maxFragments: number): fc.Arbitrary<Fragments> => {
    const token = fc.oneof(
      { weight: 20, arbitrary: fc.constantFrom(...tokens) },
      { weight: 1, arbitrary: fc.string({ unit: 'binary', maxLength: 3 }) },
    );
    const fragment = fc.array(token, { minLength: 1, maxLength: 2 }).map((parts) => parts.join(''));
    return fc.array(fc.tuple(fragment, times), { maxLength: maxFragments, size: 'max' });
  };
  const value = fc.oneof(
    arbitraryText(valueTokens, 4),
    arbitraryText(valueTokens, 4).map((text): Fragments => [['"', 1], ...text, ['"', 1]]),
    arbitraryText(yamlTokens, 4),
  );
  const arbitraryProperty = (templates: readonly string[], indent: string): fc.Arbitrary<Fragments> =>
    fc.tuple(fc.constantFrom(...templates), value).map(([template, text]) => {
      const [before = '', after = ''] = template.split('%');
      return [...literal(`${indent}${before}`), ...text, ...literal(`${after}\n`)];
    });
  const stackHead =
    'x-a: &a {image: x}\nvolumes: {data: }\nsecrets: {a: {file: a.env}}\nservices:\n  web:\n    <<: *a\n';
  const stackFile = fc.oneof(
    { weight: 1, arbitrary: arbitraryText(yamlTokens, 12) },
    {
      weight: 4,
      arbitrary: fc
        .array(arbitraryProperty(serviceProperties, '    '), { minLength: 1, maxLength: 2 })
        .map((properties): Fragments => [...literal(stackHead), ...properties.flat()]),
    },
  );
  const fleetHead = 'skepFleet: 1\nnodes: &a [{host: a, role: manager}]\n';
  const frame = fc.record({
    stream: fc.constantFrom(1, 1, 2, 2, 0, 3, 255),
    /** Null means that the header has the correct length. */
    length: fc
      .option(fc.oneof(fc.nat(100), fc.nat(0xffff_ffff)), { freq: 2 })
      .map((length) => (length !== null && length % 8 === 0 ? length : null)),
    text: arbitraryText(
      ['2026-12-23T23:15:20.123456789Z ', '2026-12-23T23:15:20Z ', ' ', '\n', '\r\n', 'a', 'é', 'a=b '],
      5,
    ),
  });
  return {
    stackFiles: fc.array(stackFile, { minLength: 1, maxLength: 2 }),
    fleetDocument: fc.oneof(
      arbitraryText(yamlTokens, 12),
      arbitraryProperty(fleetProperties, '').map(
        (property): Fragments => [
          ...literal(property[0]?.[0].startsWith('cluster') ? fleetHead : `${fleetHead}cluster: a\n`),
          ...property,
        ],
      ),
    ),
    envFile: arbitraryText(envTokens, 12),
    variables: arbitraryText(variableTokens, 8),
    template: fc.oneof(
      arbitraryText(templateTokens, 10),
      arbitraryText(
        templateTokens.map((token) => `${token} `),
        4,
      ).map((text): Fragments => [['{{', 1], ...text, ['}}', 1]]),
    ),
    logFrames: fc.record({
      frames: fc.array(frame, { maxLength: 6 }),
      cuts: fc.array(fc.integer({ min: 1, max: 20_000 }), { maxLength: 20 }),
      isTerminal: fc.boolean(),
      hasDetails: fc.boolean(),
    }),
  };
};

type Inputs = ReturnType<typeof createInputs>;
export type FuzzTarget = keyof Inputs;
export type InputOf<Name extends FuzzTarget> = Inputs[Name] extends fc.Arbitrary<infer Input> ? Input : never;
