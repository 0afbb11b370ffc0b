// Chooses the name under which a key appears in histories. A key may have any name, so one that could be mistaken for
// another actor gets its id appended.
import { formatActor } from '../../shared/activity/describe-record.ts';
import { externalActor, protectionActor, systemActor } from '../audit/actor.ts';
import { anonymousActor } from '../audit/denials.ts';

type NamedKey = { id: string; name: string; createdById: string | null };
type NamedUser = { id: string; name: string };

/** Removes what readers overlook: letter case, accents, spaces and invisible characters. */
const normalizeName = (name: string): string =>
  name
    .normalize('NFKD')
    .toLowerCase()
    .replace(/[\p{M}\p{Z}\p{C}\p{Default_Ignorable_Code_Point}]/gu, '');

const reservedNames: ReadonlySet<string> = new Set(
  [
    ...[systemActor, protectionActor, externalActor, anonymousActor].flatMap(({ id, name }) => [id, name]),
    formatActor(externalActor),
    'docker',
    'Swarm',
  ].map(normalizeName),
);

/** Matches the names of install commands, git sources, failed attempts and other qualified keys. */
const reservedPattern =
  /^(?:line:|git:|installcommand|wrongsecretforkey|(?:expired|revoked)key.)|\(key\w+\)$/;

/** Cyrillic and Greek have letters that look like Latin ones. */
const mixesScripts = (word: string): boolean =>
  /\p{Script=Latin}/u.test(word) && /[\p{Script=Cyrillic}\p{Script=Greek}]/u.test(word);

const isReserved = (name: string): boolean =>
  reservedNames.has(normalizeName(name)) ||
  reservedPattern.test(normalizeName(name)) ||
  name.split(/[^\p{L}\p{M}\p{Cf}]+/u).some(mixesScripts);

export const qualifyKeyName = ({ id, name }: Pick<NamedKey, 'id' | 'name'>): string => `${name} (key ${id})`;

/**
 * Returns the ids of the keys whose names must be qualified. The oldest key with a name keeps it. So does a key that
 * its creator has named after themselves, and a replacement once the earlier key has ended.
 * @param keys are ordered by their creation.
 */
export const findAmbiguousKeys = (
  keys: readonly NamedKey[],
  users: readonly NamedUser[],
  isValid: (keyId: string) => boolean,
): Set<string> => {
  const holdersByName = new Map<string, (NamedKey | NamedUser)[]>();
  const addHolder = (holder: NamedKey | NamedUser): (NamedKey | NamedUser)[] => {
    const name = normalizeName(holder.name);
    const earlier = holdersByName.get(name) ?? [];
    holdersByName.set(name, [...earlier, holder]);
    return earlier;
  };
  const isSameActor = (key: NamedKey, other: NamedKey | NamedUser): boolean => {
    if (!('createdById' in other)) return other.id === key.createdById;
    // Only the server's own commands create keys without a creator.
    if (key.createdById === null && other.createdById === null) return true;
    return !isValid(other.id) && [other.id, other.createdById].includes(key.createdById);
  };
  for (const { id, name } of users) addHolder({ id, name });
  const ambiguous = new Set<string>();
  for (const key of keys)
    if (addHolder(key).some((other) => !isSameActor(key, other)) || isReserved(key.name))
      ambiguous.add(key.id);
  return ambiguous;
};
