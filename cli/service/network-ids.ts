// Converts network names to the ids that a spec contains, so that an attached network is recognized by name
// or id.

import type { Json } from '../../shared/json.ts';
import { NetworksDocument } from '../generated/documents.ts';
import { fetchAllPages } from '../pagination.ts';
import type { Session } from '../session.ts';
import type { FlagValues } from './flag.ts';

const networkFlagNames = ['network', 'network-add', 'network-rm'];

/** An unknown name is left unchanged, because the managers may know it. */
export const withNetworkIds = async (
  session: Session,
  cluster: string,
  flagValues: FlagValues,
): Promise<FlagValues> => {
  if (!networkFlagNames.some((name) => flagValues.has(name))) return flagValues;
  const networks = await fetchAllPages(
    async (after) => (await session.request(NetworksDocument, { cluster, after })).networks,
  );
  const resolveId = (name: string): string =>
    networks.find((network) => network.id === name || network.name === name)?.id ?? name;
  const withId = (text: string): string =>
    /\w=\w/.test(text)
      ? text.replace(/(^|,)name=([^,]*)/i, (_, comma, name) => `${comma}name=${resolveId(name)}`)
      : resolveId(text);
  return new Map(
    [...flagValues].map(([name, texts]) => [
      name,
      networkFlagNames.includes(name) ? texts.map(withId) : texts,
    ]),
  );
};

export const fetchNetworkNames = async (session: Session, cluster: string): Promise<Map<string, string>> => {
  const networks = await fetchAllPages(
    async (after) => (await session.request(NetworksDocument, { cluster, after })).networks,
  );
  return new Map(networks.map(({ id, name }) => [id, name]));
};

/** Replaces every known id with its name, at any depth. */
export const replaceIdsWithNames = (value: Json, names: ReadonlyMap<string, string>): Json =>
  JSON.parse(JSON.stringify(value), (_, item) =>
    typeof item === 'string' ? (names.get(item) ?? item) : item,
  );
