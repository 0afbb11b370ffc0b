// The building blocks of the tables of sentences: what a sentence is made from, and how names are put into it.
import { formatEnum, formatNamesOrCount } from '../wording.ts';

export type Target = {
  kind: string;
  id?: string | null;
  name: string;
  unchanged?: boolean;
  /** Set for a host that was asked to join, and was this node already. */
  memberNodeId?: string;
  /** Set for a node whose machine had joined again as another node. */
  isSuperseded?: boolean;
};

/** What was asked for. Each optional field is missing if it is unknown, or if the reader may not see it. */
export type Request = {
  action: string;
  targets: readonly Target[];
  input?: Readonly<Record<string, unknown>> | undefined;
  clusterName?: string | undefined;
  /** The request that this one cancels, undoes or controls. */
  related?: Request | undefined;
};

/**
 * An infinitive phrase that starts with its verb. In a template, `{node}` becomes `web-1` or `a node`, and
 * `{the secret}` becomes `the secret db` or `a secret`.
 */
export type Phrase = string | ((request: Request) => string);

/** The ids of Docker's objects, of Skep's records, and of hosts and accounts, and digests. */
const idSource = String.raw`[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}|[\da-z]{25}|[\da-f]{64}|host_[\da-f]{16}|person_[\w-]{22}`;
const idPattern = new RegExp(`^(?:${idSource})$`);
const embeddedIdPattern = new RegExp(`(?<![\\w-])(?:${idSource})(?![\\w-])`);

export const isId = (text: string): boolean => idPattern.test(text);
export const containsId = (text: string): boolean => embeddedIdPattern.test(text);

/** A request for an object that was not found has only its id, and so has an install command without a name. */
const hasName = ({ kind, id, name }: Target): boolean => {
  const looksLikeId = isId(name) || (kind === 'ENROLMENT' && /^[\da-f]{12}$/.test(name));
  return kind !== 'OPERATION' && !(looksLikeId && (id == null || id === name));
};

export const formatOldNode = (name: string): string => `an old node of ${name}`;

/** Lists the targets' names, or their count if there are many. It is empty if none has a name. */
export const formatTargetNames = (targets: readonly Target[]): string => {
  const named = targets.filter(hasName);
  // Targets of other kinds, such as a host's enrolment, only add context to the first.
  const kind = named[0]?.kind ?? 'NODE';
  const distinct = new Map(
    named
      .filter((target) => target.kind === kind)
      .map(({ id, name, isSuperseded }) => [id ?? name, isSuperseded ? formatOldNode(name) : name]),
  );
  return formatNamesOrCount([...distinct.values()], kind === 'API_KEY' ? 'key' : formatEnum(kind));
};

/** `names` is inserted as it is, also if it has braces. */
export const fillTemplate = (template: string, names: string): string =>
  template.replace(/\{(the )?([^}]+)\}/, (_, article: string | undefined, noun: string) => {
    if (names === '') return `${/^[aeiou]/i.test(noun) ? 'an' : 'a'} ${noun}`;
    return article ? `the ${noun} ${names}` : names;
  });

export const fillTargets = (template: string, { targets }: Pick<Request, 'targets'>): string =>
  fillTemplate(template, formatTargetNames(targets));

export const getInputText = ({ input }: Request, field: string): string | undefined => {
  const value = input?.[field];
  return typeof value === 'string' && value !== '' ? value : undefined;
};

export const isStackAction = (action: string): boolean => /^(deploy|rollback|remove)Stack$/.test(action);

/** Returns the stack target's name, or else the common prefix: `shop` for `shop_web` and `shop_default`. */
export const inferStackName = (targets: readonly Target[]): string => {
  const [first, ...others] = targets.map(({ name }) => name);
  const stack = targets.find(({ kind }) => kind === 'STACK')?.name;
  if (stack !== undefined || first === undefined) return stack ?? '';
  let length = first.length;
  for (const name of others) while (!name.startsWith(first.slice(0, length))) length -= 1;
  return first.slice(0, Math.max(0, first.lastIndexOf('_', length - 1))) || formatTargetNames(targets);
};
