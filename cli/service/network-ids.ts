// Networks as a specification has them: by id, so that one that is attached already is known by any of its names.

import type { Json } from '../../shared/json.ts';
import { NetworksDocument } from '../generated/documents.ts';
import { fetchAllPages } from '../pages.ts';
import type { Session } from '../session.ts';
import type { Given } from './flag.ts';

const flags = ['network', 'network-add', 'network-rm'];

/** A name that is unknown stays: the managers may know it. */
export const withNetworkIds = async (session: Session, cluster: string, given: Given): Promise<Given> => {
  if (!flags.some((name) => given.has(name))) return given;
  const all = await fetchAllPages(
    async (after) => (await session.request(NetworksDocument, { cluster, after })).networks,
  );
  const idOf = (name: string): string =>
    all.find((network) => network.id === name || network.name === name)?.id ?? name;
  const withId = (text: string): string =>
    /\w=\w/.test(text)
      ? text.replace(/(^|,)name=([^,]*)/i, (_, comma, name) => `${comma}name=${idOf(name)}`)
      : idOf(text);
  return new Map([...given].map(([name, texts]) => [name, flags.includes(name) ? texts.map(withId) : texts]));
};

export const networkNames = async (session: Session, cluster: string): Promise<Map<string, string>> => {
  const all = await fetchAllPages(
    async (after) => (await session.request(NetworksDocument, { cluster, after })).networks,
  );
  return new Map(all.map(({ id, name }) => [id, name]));
};

/** Each id that has a name, wherever it stands. */
export const withNames = (value: Json, names: ReadonlyMap<string, string>): Json =>
  JSON.parse(JSON.stringify(value), (_, one) => (typeof one === 'string' ? (names.get(one) ?? one) : one));
