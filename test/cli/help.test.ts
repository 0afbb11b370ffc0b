// The help of every command lists all its flags, and its examples are valid command lines.
import type { Command } from 'commander';
import { describe, expect, it, vi } from 'vitest';
import { createProgram } from '../../cli/program.ts';
import { commandAlternatives, findSubcommand, formatCommandPath } from '../../cli/suggest-command.ts';
import { findUnknownWords } from '../support/find-unknown-words.ts';

const program = await createProgram({
  exit: { status: 'succeeded' },
  signal: new AbortController().signal,
  env: {},
});

const commandsOf = (command: Command): Command[] => [command, ...command.commands.flatMap(commandsOf)];
const all = commandsOf(program);
const leaves = all.filter((command) => command.commands.length === 0 || command.name() === 'audit');

/** As `--help` prints it, with the text after it. */
const helpOf = (command: Command): string => {
  let text = '';
  const earlier = process.stdout.write;
  process.stdout.write = (chunk) => {
    text += chunk;
    return true;
  };
  try {
    command.outputHelp();
  } finally {
    process.stdout.write = earlier;
  }
  return text;
};

const examplesIn = (help: string): string[] =>
  [...(help.split('\nExamples:\n')[1] ?? '').matchAll(/^ {2}skep (.*)$/gm)].map(([, line = '']) => line);

describe('help', () => {
  it('exists for all commands', () => {
    expect(leaves.length).toBeGreaterThan(85);
  });

  it.each(all.map((command) => [formatCommandPath(command), command] as const))('%s', (path, command) => {
    const help = helpOf(command);
    expect(help).toContain(`Usage: ${path}`);
    expect(command.description()).not.toBe('');
    for (const { long } of command.options) expect(help).toContain(long);
    for (const child of command.commands) expect(help).toContain(child.name());
    if (!leaves.includes(command)) return;
    const examples = examplesIn(help);
    expect(examples.length).toBeGreaterThan(0);
    for (const example of examples) {
      const words = [...example.matchAll(/(?:'[^']*'|[^\s'])+/g)].map(([word]) => word.replaceAll("'", ''));
      const named = all.find(
        (each) =>
          formatCommandPath(each) === `skep ${words.slice(0, 2).join(' ')}` && each.commands.length === 0,
      );
      const exampleCommand = named ?? all.find((each) => formatCommandPath(each) === `skep ${words[0]}`);
      expect(exampleCommand, example).toBeDefined();
      for (const flag of words.filter((word) => /^--?[a-z]/.test(word)))
        if (!example.includes('|'))
          expect(
            exampleCommand?.options.some(({ long, short }) => [long, short].includes(flag)),
            `${flag} of ${example}`,
          ).toBe(true);
    }
  });

  it('actions list all flags that are common to actions', () => {
    const acts = leaves.filter(({ options }) => options.some(({ long }) => long === '--dry-run'));
    expect(acts.length).toBeGreaterThan(48);
    for (const { options } of acts)
      expect(options.map(({ long }) => long)).toEqual(
        expect.arrayContaining(['--reason', '--wait', '--no-wait', '--override', '--idempotency-key']),
      );
  });
});

const findCommand = (words: readonly string[]): Command | undefined =>
  words.reduce<Command | undefined>((parent, word) => parent && findSubcommand(parent, word), program);

/** Checks the command and the flags of each `skep …` in the text. */
const expectValidCommands = (text: string): void => {
  for (const [line = ''] of text.matchAll(/(?<=skep ).+?(?=,| or | {2}|$)/gm)) {
    const words = line.split(' ');
    const command = findCommand(words.slice(0, 2)) ?? findCommand(words.slice(0, 1));
    expect(leaves, line).toContain(command);
    expect(findUnknownWords(program, `skep ${line}`), line).toEqual([]);
  }
};

it('describes the common flags of a service with --help, and all of them with skep help', async () => {
  const runtime = { exit: { status: 'succeeded' as const }, signal: new AbortController().signal, env: {} };
  const own = await createProgram(runtime);
  const update = commandsOf(own).find((command) => formatCommandPath(command) === 'skep service update');
  const short = update?.helpInformation() ?? '';
  expect(short.split('\n').length).toBeLessThan(100);
  expect(short).toMatch(/--env-add <.*> +add or change/);
  expect(short).toContain('More options, described in skep help service update:');
  expect(short).not.toContain('--ulimit-add <');
  let full = '';
  update?.configureOutput({ writeOut: (text) => (full += text) });
  own.parse(['help', 'service', 'update'], { from: 'user' });
  for (const { flags } of update?.options ?? []) expect(full).toContain(flags);
});

it('loads only the command that a line names, also after the options for the server', async () => {
  const runtime = { exit: { status: 'succeeded' as const }, signal: new AbortController().signal, env: {} };
  for (const command of leaves.filter((leaf) => leaf.name() !== 'help')) {
    const words = formatCommandPath(command).split(' ').slice(1);
    const own = await createProgram(runtime, ['--context', 'prod', '--on=web-1', ...words]);
    expect(own.commands.map((each) => each.name())).toEqual([words[0]]);
    expect(commandsOf(own).map(formatCommandPath)).toContain(formatCommandPath(command));
  }
  expect(commandsOf(await createProgram(runtime, ['node', 'ls'])).map(formatCommandPath)).toEqual([
    'skep',
    'skep node',
    'skep node ls',
  ]);
});

it('the help starts with everyday commands, first those for nodes', () => {
  const [, , section = ''] = helpOf(program).split('\n\n');
  expect(section).toMatch(/^Everyday commands:(\n {2}skep node .+){4}(\n {2}skep .+){3}$/);
  expectValidCommands(section);
  expect(program.commands[0]?.name()).toBe('node');
});

describe('a command that does not exist', () => {
  /** Builds the program as main.ts does, with only the group that the first word names. */
  const printError = async (line: string): Promise<string> => {
    const words = line.split(' ');
    const runtime = { exit: { status: 'succeeded' as const }, signal: new AbortController().signal, env: {} };
    const own = await createProgram(runtime, words);
    const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
    try {
      expect(() => own.parse(words, { from: 'user' })).toThrow(/^error: /);
      return write.mock.calls.map(([text]) => text).join('');
    } finally {
      write.mockRestore();
    }
  };

  it.each([
    ['health', 'skep problems'],
    ['host drain web-1', 'skep drain NODE'],
    ['host decommission web-1', 'skep decommission NODE'],
    ['service exec web sh', 'skep exec TASK COMMAND'],
    ['deploy -c stack.yml shop', 'skep stack deploy -c FILE STACK'],
    ['rollback shop', 'skep service rollback SERVICE or skep stack rollback STACK'],
    ['cluster init', 'skep swarm init'],
    ['node df web-1', 'skep host df HOST'],
    ['node cordon web-1', 'skep node update --availability pause NODE'],
    ['node join', 'skep swarm join --host HOST'],
    ['ps -a', 'skep node ps NODE or skep service ps SERVICE'],
    ['get pods', 'skep node ps NODE or skep service ps SERVICE'],
    ['get nodes', 'skep node ls'],
    ['describe service web', 'skep service inspect SERVICE'],
    ['logs config', 'skep service logs SERVICE'],
    ['rollout restart web', 'skep service update --force SERVICE'],
    ['stacks', 'skep stack ls'],
    ['key delete ci', 'skep key revoke KEY'],
    ['audit ls', 'skep audit'],
    ['cluster backup', 'skep backup'],
    ['restore', 'skep-server restore, on the server'],
    ['--cluster one health', 'skep problems'],
    ['undrain w1', 'skep node activate NODE'],
    ['activate w1', 'skep node activate NODE'],
    ['label w1 a=b', 'skep node label NODE KEY=VALUE'],
    ['service status', 'skep service ls'],
    ['maintenance start web-3', 'skep maintenance roll NODE --graceful'],
    ['maintenance cancel', 'skep maintenance show, then skep op cancel ID'],
    ['auth login', 'skep login'],
    ['auth logout', 'skep logout'],
    ['server version', 'skep version'],
    ['swarm leave web-3 web-4', 'skep swarm leave --host web-3 --host web-4'],
    ['swarm init web-1', 'skep swarm init --host web-1'],
    ['node ls --json', '--format json'],
    ['service ls -o json', '--format json'],
    ['drain web-1 -m test', '--reason TEXT'],
    ['stack rm shop --no-confirm', '--yes'],
    ['service logs web --watch', '--follow'],
    ['node promote web-1 --node=web-2', 'skep node promote NODE'],
    ['patch w1', 'skep maintenance roll NODE --graceful'],
  ])('%s names %s, and nothing else', async (line, command) =>
    expect((await printError(line)).split('\n').slice(1)).toEqual([`Hint: Use ${command}`, '']),
  );

  it.each([
    ['--reason test drain web-3', 'Put --reason after the command, at the end of the line'],
    ['node --format json ls', 'Put --format after the command, at the end of the line'],
    ['--json node ls', 'Put --format json after the command, at the end of the line'],
    ['drain web-1 --dryrun', 'Did you mean --dry-run?'],
    ['drain web-1 --grace', 'Did you mean --graceful?'],
    ['node ls --long', 'See skep node ls --help'],
    ['swarm unlock SWMKEY-1-abc', 'See skep swarm unlock --help'],
  ])('%s gets the hint: %s', async (line, hint) =>
    expect((await printError(line)).split('\n').slice(1)).toEqual([`Hint: ${hint}`, '']),
  );

  it('is corrected by its spelling if nothing else fits', async () => {
    expect(await printError('node promot')).toContain('(Did you mean promote?)\nHint: See skep node --help');
    expect(await printError('constructor')).toContain('Hint: See skep --help');
    expect(await printError('audit --nosuch')).toContain('Hint: See skep audit --help');
  });

  it('gets the same suggestion from skep help', () =>
    expect(() => program.parse(['help', 'host', 'drain'], { from: 'user' })).toThrow(
      expect.objectContaining({ exitStatus: 'usage', hint: 'Use skep drain NODE' }),
    ));

  it('is listed only if it is missing, and with an alternative that exists', () => {
    for (const [alternative, names] of Object.entries(commandAlternatives)) {
      expectValidCommands(alternative);
      for (const name of names) expect(findCommand(name.split(' '))?.name(), name).toBeUndefined();
    }
  });
});
