// Checks that every value in a printed shell command is quoted, as docs/development/code.md requires.
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { readSources } from '../source-imports.ts';
import { findUnquotedValues } from './find-unquoted.ts';
import { createProgram } from './program.ts';

const folders = ['server', 'agent', 'cli', 'client', 'protocol', 'shared', 'stack-file', 'web/src'];

/** Texts that only look like commands with a value. */
const exceptions = [
  // These are lines of the help, or the syntax of an option.
  'agent/help.ts: text',
  "agent/help.ts: rows.join('\\n')",
  'agent/help.ts: version',
  'cli/commands/version.ts: version',
  'cli/command.ts: line',
  'cli/program.ts: commandLine.padEnd(31)',
  'cli/program.ts: purpose',
  'cli/service/options.ts: value',
  // This is the start of an error message.
  'server/commands.ts: args[0]',
  // This is an environment variable that no shell reads.
  'agent/streams/terminate-program.ts: id',
  // These are arguments in a systemd unit, which has its own quoting.
  "server/install/drop-in.ts: files[name].replaceAll('%', '%%')",
  'server/install/drop-in.ts: certificateCopies[name]',
  // This describes a running process.
  "web/src/shell/shell-sidebar.tsx: getShellCommand(opened).join(' ')",
];

const advice = `These values reach a printed command unquoted, so a name could run as code when the command is pasted.
Write sh\`skep node rm \${name}\`, or \${quoteForShell(name)} inside a sentence, and names.map(quoteForShell).join(' ') for a list.
Both are in shared/shell-quote.ts. Put no quotes of your own around the value.
Name a parameter or property that holds finished shell text "command" or "flags", or end its name with "Command" or "Flags".
If the text is no command, add it to the exceptions in this file`;

/** Returns the unquoted expressions of a source text. It can import `./other.ts`. */
const check = (source: string, other = ''): string[] =>
  findUnquotedValues(
    createProgram((path) => (path === 'other.ts' ? other : source)),
    'example.tsx',
  ).map(({ expression }) => expression);

// The examples write #{x} for a template's placeholder.
const toSource = (example: string): string => example.replaceAll('#{', '${');

describe('printed commands', () => {
  it('quote every value', () => {
    const program = createProgram((path) => readFileSync(path, 'utf8'));
    const found = folders
      .flatMap(readSources)
      .filter(({ path }) => !path.includes('/generated/'))
      .flatMap(({ path }) => findUnquotedValues(program, path).map((each) => ({ ...each, path })));
    const toKey = ({ path, expression }: (typeof found)[number]): string => `${path}: ${expression}`;
    const unquoted = found
      .filter((each) => !exceptions.includes(toKey(each)))
      .map(({ path, line, expression }) => `${path}:${line}: ${expression}`);
    expect(unquoted, advice).toEqual([]);
    const unused = exceptions.filter((key) => !found.map(toKey).includes(key));
    expect(unused, 'Remove these exceptions, which are no longer needed').toEqual([]);
  });
});

describe('the check for unquoted values', () => {
  it.each([
    ['`skep node rm #{name}`', 'name'],
    ['`#{other} is down; run: skep node rm #{node.name}, then wait`', 'node.name'],
    ['`fix it (docker service ps #{name})`', 'name'],
    ['`sudo systemctl restart #{unit}`', 'unit'],
    ['`tar -C #{folder} -cz .`', 'folder'],
    ['`ufw allow from ADDRESS port 1; ufw allow #{port}`', 'port'],
    ['`SKEP_DATA_DIR=#{folder} skep-server`', 'folder'],
    ['`add --host #{name}`', 'name'],
    ['`skep service scale #{sh`#{name}`}=#{count}`', 'count'],
    ['`docker stop $(docker ps -q) #{name}`', 'name'],
    ["`skep node rm '#{name}'`", 'name'],
    ['sh`skep node rm "#{name}"`', 'name'],
    ["sh`ss -ltnp 'sport = :#{port}'`", 'port'],
    ["'skep node rm ' + name", 'name'],
    ["['skep', 'node', 'rm', name].join(' ')", 'name'],
    ["`skep drain #{names.join(' ')}`", 'names'],
    ["`skep drain #{nodes.map(({ id }) => id).join(' ')}`", 'id'],
    ["`skep drain #{isAll ? '--all' : name}`", 'name'],
    ['const prefix = sh`skep --cluster #{cluster}`; `#{prefix} drain #{name}`', 'name'],
    ['const words = `#{name} FILE`; `skep secret create #{words}`', 'words'],
    ['const format = (text) => text.trim(); `skep drain #{format(name)}`', 'format(name)'],
    ['let word = sh`#{name}`; word = name; `skep drain #{word}`', 'word'],
    ['const name = sh`#{id}`; (name) => `skep drain #{name}`', 'name'],
    ['(command) => `#{command} #{name}`', 'name'],
    ["nextStep('Look at it', `stat #{path}`)", 'path'],
    ['({ command: `stat #{path}` })', 'path'],
    ['<code>skep config cat {name}</code>', 'name'],
    ['<CopyField text={`stat #{path}`} label="command" />', 'path'],
  ])('reports %s', (example, expression) => {
    expect(check(toSource(example))).toEqual([expression]);
  });

  it.each([
    'sh`skep node rm #{name}`',
    '`#{name} is down; run: #{sh`skep node rm #{name}`}`',
    '`#{name} is down; run: skep node rm #{quoteForShell(name)}`',
    "`skep drain #{names.map(quoteForShell).join(' ')}`",
    "['skep drain', ...names.map((name) => sh`--host #{name}`)].join(' ')",
    "`skep drain#{isForced ? ' --force' : ''}`",
    "const verb = isKilled ? 'kill' : 'stop'; `docker #{verb} #{sh`#{id}`}`",
    'const format = (name) => sh`--host #{name}`; `skep swarm leave #{format(name)}`',
    '(clusterFlag) => `skep node ls #{clusterFlag}`',
    'sh`ls "$(docker volume inspect -f {{.Mountpoint}} #{name})"`',
    '`run skep problems. Then restart #{name}`',
    '`run skep cluster recover on #{name}`',
    '`Skep cannot reach #{name}`',
    '`/etc/skep #{state}`',
    '<p>Run <code>skep problems</code> {when}</p>',
  ])('accepts %s', (example) => {
    expect(check(toSource(example))).toEqual([]);
  });

  it('follows imports', () => {
    const other = toSource("export const prefix = 'skep drain'; export const toFlag = (x) => sh`--on #{x}`;");
    const source = "import { prefix, toFlag } from './other.ts'; `#{prefix} #{toFlag(host)} #{name}`";
    expect(check(toSource(source), other)).toEqual(['name']);
  });
});
