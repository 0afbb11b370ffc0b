// Checks the documentation: snippets run or validate, lists match the code, and links and paths resolve.
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { buildSchema, Kind, parse, validate } from 'graphql';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { parseDocument } from '../../../server/features/machines/fleet/parse.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { getOperationName, isReadOnlySnippet, readSnippets, type Snippet } from '../../support/snippets.ts';
import { type System, startSystem } from '../../support/system.ts';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const read = (path: string): string => readFileSync(join(root, path), 'utf8');
const filesIn = (folder: string, extension: string): string[] =>
  readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith(extension) && !path.includes('generated'))
    .map((path) => join(folder, path))
    .filter((path) => statSync(join(root, path)).isFile());
const documents = [
  'README.md',
  'CONTRIBUTING.md',
  'CHANGELOG.md',
  'SECURITY.md',
  ...filesIn('docs', '.md'),
  ...filesIn('server', '.md'),
];

const snippets = documents.flatMap(readSnippets);
const inLanguage = (language: string): [title: string, snippet: Snippet][] =>
  snippets
    .filter((snippet) => snippet.language === language)
    .map((snippet) => [`${snippet.path}:${snippet.line}`, snippet]);

const runnable = inLanguage('graphql').filter(([, { text }]) => isReadOnlySnippet(text));

const schemaText = read('schema.graphql');
const source = ['server', 'agent', 'cli', 'lab', 'demo'].flatMap((folder) => filesIn(folder, '.ts'));

describe('snippets', () => {
  // bash, js, python, ts and graphql are run, console is run and its output compared, yaml is a fleet or stack file; json is what its page's test receives; sh is typed by the test that takes it by its heading, ini and dockerfile are for another machine; nginx and caddyfile are run by proxy-recipe.ts, haproxy by mesh/load-balancer.long.real.test.ts; text is a drawing.
  it('are in a language that is checked', () => {
    expect([...new Set(snippets.map(({ language }) => language))].sort()).toEqual(
      expect.arrayContaining(['bash', 'graphql']),
    );
    expect(
      snippets.filter(
        ({ language }) =>
          ![
            'bash',
            'console',
            'js',
            'python',
            'ts',
            'json',
            'graphql',
            'sh',
            'ini',
            'dockerfile',
            'nginx',
            'caddyfile',
            'haproxy',
            'text',
            'yaml',
          ].includes(language),
      ),
    ).toEqual([]);
  });

  const schema = buildSchema(schemaText);
  it.each(inLanguage('graphql'))('%s is valid against the schema', (_, { text }) => {
    expect(validate(schema, parse(text))).toEqual([]);
  });

  // Queries and dry runs are run below. A change is run by the test that takes it by its page and its name.
  const tests = filesIn('test', '.test.ts').map(read).join('\n');
  it.each(inLanguage('graphql').filter(([, { text }]) => !isReadOnlySnippet(text)))(
    '%s is run by a test',
    (_, { path, text }) => {
      const taken = new RegExp(`'${path}',\\s*'${getOperationName(text)}'`).test(tests);
      expect(taken, `a test has snippet('${path}', '${getOperationName(text)}')`).toBe(true);
    },
  );

  // A test takes all of a page's programs and bash boxes, or runs them as files of docs/examples.
  const examples = filesIn('docs/examples', '').map(read);
  const programs = ['bash', 'js', 'ts', 'python']
    .flatMap(inLanguage)
    .filter(([, { text }]) => !examples.includes(text));
  it.each(programs)('%s is run by a test', (_, { path }) => {
    expect(tests.includes(`'${path}'`), `a test has readSnippets('${path}')`).toBe(true);
  });

  it.each(inLanguage('console'))('%s has its output checked by a test', (_, { path, line }) => {
    const section = read(path)
      .split('\n')
      .slice(0, line)
      .findLast((text) => text.startsWith('## '));
    // The option `section` comes first in a call's options.
    const calls = tests.matchAll(
      new RegExp(`checkConsoleExamples\\(\\s*'${path}',(?:[^;]*?\\{\\s*section: '(.+?)')?`, 'g'),
    );
    const isChecked = [...calls].some(([, checked]) => checked === undefined || checked === section);
    expect(isChecked, `a test has checkConsoleExamples('${path}', …) for ${section ?? 'it'}`).toBe(true);
  });

  /** Typed by those who run the tests, and by the machine that does. */
  const typedOutside = [
    'CONTRIBUTING.md ## Set up',
    'docs/development/reference-swarm.md ## Faults and false alarms',
    'docs/development/releases.md ## Check a release',
    'docs/development/testing.md ## The long tests of a change',
    'docs/development/testing.md ## The life of machines',
    'docs/development/testing.md ## The life of a volume',
    'docs/development/testing.md ## One writer for each volume',
    'README.md ## Try it',
  ];
  const headingOf = ({ path, line }: Snippet): string =>
    read(path)
      .split('\n')
      .slice(0, line)
      .findLast((text) => /^#{1,3} /.test(text)) ?? '';
  it.each(inLanguage('sh'))('%s is typed by a test', (_, snippet) => {
    const heading = headingOf(snippet);
    if (typedOutside.includes(`${snippet.path} ${heading}`)) return;
    const takers = filesIn('test', '.test.ts')
      .map(read)
      .filter((text) => text.includes(`'${snippet.path}'`) && text.includes(`'${heading}'`));
    expect(takers.length, `a test has readShellBlocks('${snippet.path}', '${heading}')`).toBeGreaterThan(0);
  });

  // The other: access/oidc-config.test.ts.
  const fleets = filesIn('docs/examples', '.yaml')
    .filter((path) => path !== 'docs/examples/groups.yaml')
    .map((path) => [path, { text: read(path) }] as const);
  // A stack file starts with its name, and the console examples of its page deploy it.
  // The examples that end in .yml are for other programs.
  const foreignYaml = filesIn('docs/examples', '.yml').map(read);
  const fleetSnippets = inLanguage('yaml').filter(
    ([, { text }]) => !/^# \S+\.yml\n/.test(text) && !foreignYaml.includes(text),
  );
  it.each([...fleetSnippets, ...fleets])('%s is a fleet document', (_, { text }) => {
    expect(parseDocument(text).nodes.length).toBeGreaterThan(0);
  });

  it.each([...inLanguage('sh'), ...inLanguage('bash')])(
    '%s is shell, and its npm scripts exist',
    (_, { text }) => {
      expect(spawnSync('bash', ['-n'], { input: text, encoding: 'utf8' }).stderr).toBe('');
      const { scripts } = JSON.parse(read('package.json'));
      for (const [, name = ''] of text.matchAll(
        /npm (?:run )?(?!run |ci\b|(?:un)?install\b|root\b)([\w:-]+)/g,
      ))
        expect(Object.keys(scripts)).toContain(name);
    },
  );
});

describe(`queries and dry runs, on ${enginesLabel}`, () => {
  let system: System;

  beforeAll(async () => {
    system = await startSystem({ engines });
    await system.formSwarm();
  });
  afterAll(() => system?.stop());

  /** What a page leaves open: the cluster, its last host, the newest operation. */
  const variables = async (): Promise<Record<string, string>> => {
    const { clusters, operations } = await system.graphql(
      '{ clusters { id } operations(first: 1) { edges { node { id } } } }',
    );
    const last = system.members.at(-1);
    return {
      cluster: clusters[0].id,
      host: last?.hostId ?? '',
      node: last?.host.hostname ?? '',
      id: operations.edges[0].node.id,
    };
  };

  it.each(runnable)('%s succeeds', async (_, { text }) => {
    const [definition] = parse(text).definitions;
    const names =
      definition?.kind === Kind.OPERATION_DEFINITION
        ? (definition.variableDefinitions ?? []).map(({ variable }) => variable.name.value)
        : [];
    const known = await variables();
    const response = await system.graphql(text, Object.fromEntries(names.map((name) => [name, known[name]])));
    // What a page names by an id of its own is not there.
    if (!/\(id: "/.test(text)) for (const value of Object.values(response)) expect(value).not.toBeNull();
  });
});

describe('names in the documents', () => {
  it('settings that a document names exist', () => {
    // What an example takes is its own.
    const known = new Set(
      [
        ...source,
        'test/e2e/health/engine-reports.long.real.test.ts',
        'test/e2e/node-faults/false-alarms.long.real.test.ts',
        'test/e2e/node-faults/game.long.real.test.ts',
        'test/e2e/one-writer/one-writer.long.real.test.ts',
        'test/e2e/volumes/volumes.slow.test.ts',
        'test/affected/plan-run.ts',
        'test/suites.config.ts',
        'test/support/booted-machine.ts',
        'test/support/postgres-setup.ts',
        'test/support/random.ts',
        'test/support/repetitions.ts',
        'test/support/system.ts',
        'packages/install/agent.sh',
        ...filesIn('docs/examples', ''),
      ].flatMap((path) => read(path).match(/\bSKEP_\w+/g) ?? []),
    );
    const named = documents.flatMap((path) => read(path).match(/\bSKEP_\w+/g) ?? []);
    expect(named.filter((name) => !known.has(name))).toEqual([]);
  });
});

describe('what documents point to', () => {
  const slug = (heading: string): string =>
    heading
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N} _-]/gu, '')
      .replaceAll(' ', '-');

  it.each(documents)('%s: links resolve', (path) => {
    for (const [, target = ''] of read(path).matchAll(/\]\(([^)\s]+)\)/g)) {
      if (/^https?:/.test(target)) continue;
      const [file = '', anchor] = target.split('#');
      const found = file === '' ? path : relative(root, join(root, dirname(path), file));
      expect(existsSync(join(root, found)), `${target} in ${path}`).toBe(true);
      if (anchor === undefined) continue;
      const headings = [...read(found).matchAll(/^#+ (.+)$/gm)].map(([, heading = '']) => slug(heading));
      expect(headings, `${target} in ${path}`).toContain(anchor);
    }
  });

  it.each(documents)('%s: files that are named exist', (path) => {
    const names = /`((?:server|agent|lab|packages|prisma|test|docs|web|bench|dist|\.ci)\/[\w./-]*)`/g;
    for (const [, name = ''] of read(path).matchAll(names))
      if (!name.startsWith('dist/')) expect(existsSync(join(root, name)), `${name} in ${path}`).toBe(true);
  });

  it('the contents of the manual list every page', () => {
    const pages = filesIn('docs', '.md').map((path) => relative('docs', path));
    const isListed = (path: string): boolean => read('docs/README.md').includes(`](${path})`);
    // The index of each reference lists the pages in its folder.
    expect(pages.filter((path) => !/^reference\/.+\//.test(path) && !isListed(path))).toEqual(['README.md']);
  });

  it('the architecture names every folder of the server', () => {
    const folders = readdirSync(join(root, 'server'), { withFileTypes: true }).filter((entry) =>
      entry.isDirectory(),
    );
    for (const { name } of folders) expect(read('docs/architecture.md')).toContain(`\`server/${name}/\``);
  });
});
