// The names that SKEP_AGENT_ALLOW accepts to limit what an agent may do.
import { type CommandName, commandNames, commands, groupNames } from './commands.ts';
import { type StreamName, streamNames, streams } from './streams.ts';

/** A command or a stream, which can be allowed individually. */
export type AllowedName = CommandName | StreamName;
export const allowedNames: readonly AllowedName[] = [...commandNames, ...streamNames];

const getGroup = (name: AllowedName): string =>
  name in streams ? streams[name as StreamName].group : commands[name as CommandName].group;

export const allowGroups: ReadonlyMap<string, readonly AllowedName[]> = new Map(
  [...new Set([...groupNames, ...allowedNames.map(getGroup)])].map((group) => [
    group,
    allowedNames.filter((name) => getGroup(name) === group),
  ]),
);

/** These are allowed by default, although the rest of their group is not. */
export const serviceReadCommands: readonly AllowedName[] = ['ReadServices', 'ReadServiceTasks'];

/** These groups are allowed only if they are listed explicitly. */
export const groupsOffByDefault: ReadonlySet<string> = new Set(['services', 'update', 'exec', 'volumes']);

/** The groups that `services:privileged` implies. Whoever may mount the host's folders can read its volumes too. */
export const privilegedGroups: readonly string[] = ['services', 'volumes'];

/**
 * Allows privileged settings in service commands. It is not a command group, but it implies
 * `privilegedGroups`.
 */
export const privilegedGrant = 'services:privileged';
/**
 * Allows service settings that control an engine: its socket and data, `/proc` and `/`. It implies
 * `services:privileged`.
 */
export const engineControlGrant = 'services:engine';
