// Names the command that a user probably meant by one that does not exist. Commander handles typos.
import type { Command } from 'commander';

const restartService = 'skep service update --force SERVICE';
const deployStack = 'skep stack deploy -c FILE STACK';

/** Each alternative, with the names that docker, kubectl and other tools have for the same job. */
export const commandAlternatives: Readonly<Record<string, readonly string[]>> = {
  'skep problems': ['health', 'doctor', 'alerts'],
  'skep status or skep cluster show': ['cluster status', 'cluster health', 'swarm status'],
  'skep cluster ls or skep host ls': ['info', 'cluster-info'],
  'skep audit -f or skep watch nodes': ['events'],
  'skep audit': ['audit ls', 'audit log'],
  'skep node history NODE': ['host history', 'node audit', 'node changes', 'node events'],
  'skep node history --outages': ['outages', 'node outages'],
  'skep service inspect SERVICE or skep node inspect NODE': ['inspect', 'describe'],
  'skep service logs SERVICE': ['logs', 'log'],
  'skep service ls': ['services', 'deployments', 'service status'],
  'skep node ls': ['node status'],
  'skep stack services STACK or skep stack export STACK': ['stack status', 'stack inspect', 'stack show'],
  'skep node ps NODE or skep service ps SERVICE': [
    'ps',
    'container',
    'containers',
    'task',
    'tasks',
    'pod',
    'pods',
  ],
  'skep service top or skep node top': ['stats'],
  'skep host df HOST or skep host prune HOST': ['system', 'image', 'images'],
  'skep host prune HOST --volumes NAME': ['volume prune'],
  'skep service create IMAGE': ['run'],
  'skep exec -it TASK sh': ['shell', 'attach', 'service shell'],
  [restartService]: ['restart', 'service restart', 'rollout restart'],
  [`${restartService} for each of its services`]: ['stack restart'],
  'skep service scale SERVICE=0': ['stop', 'service stop', 'service pause'],
  'skep service scale SERVICE=REPLICAS': ['start', 'service start', 'service resume'],
  'skep stack rollback STACK or skep service rollback SERVICE': ['rollout undo'],
  'skep stack history STACK or skep service ps SERVICE': ['rollout'],
  [deployStack]: ['deploy', 'compose', 'stack create', 'stack update', 'stack apply'],
  [`${deployStack} or skep fleet apply FILE`]: ['apply'],
  [`${deployStack} --dry-run`]: ['diff', 'stack diff', 'stack plan'],
  'skep repo sync REPOSITORY STACK': ['stack sync'],
  'skep node update --availability pause NODE': ['cordon', 'node cordon', 'node pause'],
  'skep node activate NODE': ['undrain', 'uncordon', 'node uncordon', 'node resume', 'node undrain'],
  'skep node label NODE KEY=VALUE': ['label'],
  'skep host add, then skep swarm join --host HOST': ['node add', 'node create'],
  'skep swarm join --host HOST': ['join', 'node join', 'host join'],
  'skep swarm leave --host HOST': ['leave', 'node leave', 'host leave'],
  'skep swarm init --host HOST': ['cluster create'],
  'skep swarm join-token worker': ['token', 'swarm token'],
  'skep decommission NODE or skep host forget HOST': ['host rm'],
  'skep cluster dissolve CLUSTER or skep cluster forget CLUSTER': ['cluster rm'],
  'skep maintenance roll NODE --graceful': [
    'patch',
    'reboot',
    'node patch',
    'node reboot',
    'node maintenance',
    ...['start', 'begin', 'create', 'run'].map((verb) => `maintenance ${verb}`),
  ],
  'skep maintenance proceed NODE': ['maintenance continue', 'maintenance next', 'maintenance done'],
  'skep maintenance show, then skep op cancel ID': ['stop', 'cancel', 'abort', 'end'].map(
    (verb) => `maintenance ${verb}`,
  ),
  'skep login': ['auth', 'signin', 'sign-in'],
  'skep logout': ['auth logout', 'signout', 'sign-out'],
  'skep whoami': ['auth status', 'auth whoami', 'me'],
  'skep key create NAME': ['auth token'],
  'skep context use NAME': ['config use-context'],
  'skep op ls': ['operation', 'operations', 'activity'],
  'skep account ls': ['user', 'users'],
  'skep backup': ['backups', 'cluster backup', 'swarm backup'],
  'skep-server restore, on the server': ['restore', 'cluster restore', 'swarm restore'],
};

/** The subcommands that a verb may stand for, best first. */
const verbSynonyms: Readonly<Record<string, readonly string[]>> = {
  add: ['create'],
  new: ['create', 'add'],
  create: ['add'],
  delete: ['rm', 'revoke'],
  remove: ['revoke'],
  rm: ['revoke'],
  get: ['ls'],
  describe: ['inspect', 'show'],
  inspect: ['show'],
  show: ['inspect'],
  status: ['show'],
  edit: ['update'],
  log: ['logs'],
};

/** Groups that users confuse, because they manage the same thing. */
const relatedGroups: readonly (readonly string[])[] = [
  ['node', 'host'],
  ['swarm', 'cluster'],
  ['service', 'stack'],
];

const maxSuggestions = 3;

export const findSubcommand = (parent: Command, word: string): Command | undefined =>
  parent.commands.find((command) => command.name() === word || command.aliases().includes(word));

const findByVerb = (group: Command, verb: string): Command | undefined =>
  [verb, ...(Object.hasOwn(verbSynonyms, verb) ? (verbSynonyms[verb] ?? []) : [])]
    .map((name) => findSubcommand(group, name))
    .find((command) => command !== undefined);

/** Also accepts a plural, such as `nodes`. */
const findGroup = (program: Command, noun: string): Command | undefined =>
  findSubcommand(program, noun) ?? findSubcommand(program, noun.replace(/ies$/, 'y').replace(/s$/, ''));

const findAlternative = (...words: string[]): string | undefined =>
  Object.entries(commandAlternatives).find(([, names]) => names.includes(words.join(' ')))?.[0];

export const formatCommandPath = (command: Command): string =>
  command.parent ? `${formatCommandPath(command.parent)} ${command.name()}` : command.name();

export const formatCommands = (candidates: readonly (Command | undefined)[]): string | undefined =>
  candidates
    .filter((command) => command !== undefined)
    .slice(0, maxSuggestions)
    .map((command) =>
      [
        formatCommandPath(command),
        ...command.registeredArguments.flatMap((item) => (item.required ? item.name().toUpperCase() : [])),
      ].join(' '),
    )
    .join(' or ') || undefined;

const suggestInGroup = (program: Command, group: Command, verb: string): string | undefined => {
  const related = program.commands.filter((other) =>
    relatedGroups.some((names) => names.includes(group.name()) && names.includes(other.name())),
  );
  const topLevel = findSubcommand(program, verb);
  return (
    findAlternative(group.name(), verb) ??
    formatCommands([findByVerb(group, verb)]) ??
    formatCommands([topLevel?.commands.length === 0 ? topLevel : undefined]) ??
    formatCommands(related.map((other) => findSubcommand(other, verb)))
  );
};

/**
 * Returns the command lines to use instead, or undefined if nothing fits.
 * @param program must have all commands
 * @param words the command line after `skep`, of which the first or the second word is unknown
 */
export const suggestCommand = (
  program: Command,
  [first = '', second = '']: readonly string[],
): string | undefined => {
  const group = findGroup(program, first);
  if (group && group === findSubcommand(program, first)) return suggestInGroup(program, group, second);
  // kubectl puts the verb first, as in `get nodes`.
  const object = findGroup(program, second);
  return (
    findAlternative(first, second) ??
    (group && suggestInGroup(program, group, second || 'ls')) ??
    (object?.commands.length ? suggestInGroup(program, object, first) : undefined) ??
    (first === 'get' ? findAlternative(second) : undefined) ??
    findAlternative(first) ??
    formatCommands([object?.commands.length === 0 ? object : undefined]) ??
    formatCommands(program.commands.map((parent) => findSubcommand(parent, first))) ??
    formatCommands(program.commands.map((parent) => findByVerb(parent, first)))
  );
};
