// Lists the names of services, to complete them, and suggests the service or stack that a wrong name may mean.
import type { Argument, Command } from 'commander';
import { suggestName } from '../shared/similar-names.ts';
import { ServiceNamesDocument, StackNamesDocument } from './generated/documents.ts';
import { fetchAllPages } from './pagination.ts';
import { resolveCluster } from './resolve-names.ts';
import type { Session } from './session.ts';

const maxSuggestions = 5;

/** Also true for `<service|task>` and `<service=replicas>`. */
const isServiceArgument = (argument: Argument): boolean => /^service\b/.test(argument.name());

export const fetchServiceNames = async (session: Session): Promise<string[]> => {
  const { id: cluster } = await resolveCluster(session);
  const services = await fetchAllPages(
    async (after) => (await session.request(ServiceNamesDocument, { cluster, after })).services,
  );
  return services.map(({ name }) => name).toSorted();
};

/**
 * Returns a hint that names `shop_web` if the command was given the unknown service `web` or `shop`. The server lists
 * only services that the caller may see.
 */
export const suggestServices = async (session: Session, command: Command): Promise<string | null> => {
  const [argument] = command.registeredArguments;
  if (!argument || !isServiceArgument(argument)) return null;
  const names = await fetchServiceNames(session).catch((): string[] => []);
  const unknown = (argument.variadic ? command.args : command.args.slice(0, 1))
    .map((word) => word.replace(/=.*/, ''))
    .filter((word) => !names.includes(word));
  const closest = unknown.map((word) => suggestName(word, names));
  const similar = names.filter(
    (name) =>
      closest.includes(name) ||
      unknown.some((word) => name.endsWith(`_${word}`) || name.startsWith(`${word}_`)),
  );
  return similar.length === 0 ? null : `Did you mean ${similar.slice(0, maxSuggestions).join(' or ')}?`;
};

/** These commands also take the name of a stack that does not exist yet. */
const creatingCommands = ['deploy', 'follow', 'approve'];

/** Returns a hint that names `shop` if the command was given the unknown stack `shpo`. */
export const suggestStack = async (session: Session, command: Command): Promise<string | null> => {
  const [word] = command.args;
  if (
    !word ||
    command.registeredArguments[0]?.name() !== 'stack' ||
    creatingCommands.includes(command.name())
  )
    return null;
  const response = await resolveCluster(session)
    .then(({ id }) => session.request(StackNamesDocument, { cluster: id }))
    .catch(() => null);
  const closest = suggestName(word, response?.stacks?.map(({ name }) => name) ?? []);
  return closest === null || closest === word ? null : `Did you mean ${closest}?`;
};
