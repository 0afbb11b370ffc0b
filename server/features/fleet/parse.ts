// A fleet document, read: every key known, every value as the mutations take it; else the line and what is allowed.
import { isObject, type Json } from '../../../shared/json.ts';
import type { Failure } from '../../platform/failure.ts';
import type { FleetDocument, NetworkEntry, NodeEntry, ServiceEntry } from './document.ts';
import {
  documentSchema,
  documentShape,
  documentVersion,
  type JsonSchema,
  labelLists,
} from './document-shape.ts';
import { type Path, type Read, readText, wrongAt } from './text.ts';

const unknownKey = (read: Read, path: Path, allowed: readonly string[]): Failure =>
  path[0] === 'services' && path.length === 3 && path[2] === 'env'
    ? wrongAt(
        read,
        path,
        'environment variables can be secrets, and Skep stores the fleet document',
        'use secrets or configs, or set env with updateService; applyFleet does not change it',
      )
    : wrongAt(read, path, 'is not a known key', `use ${allowed.join(', ')}`);

/** The value with words of enums as the mutations write them. @throws Failure for a key that is not known */
const known = (read: Read, schema: JsonSchema | undefined, value: unknown, path: Path): unknown => {
  const fits = schema?.anyOf ?? (schema ? [schema] : []);
  if (Array.isArray(value)) {
    const items = fits.find(({ type }) => type === 'array')?.items;
    return value.map((each, at) => known(read, items, each, [...path, at]));
  }
  if (isObject(value)) {
    const properties = fits.find(({ type }) => type === 'object')?.properties;
    return Object.fromEntries(
      Object.entries(value).map(([key, each]) => {
        const at = [...path, key];
        if (properties && !Object.hasOwn(properties, key))
          throw unknownKey(read, at, Object.keys(properties));
        if (key === '__proto__') throw wrongAt(read, at, 'is not a valid key');
        return [key, known(read, properties?.[key], each, at)];
      }),
    );
  }
  if (typeof value !== 'string') return value;
  const word = value.toUpperCase().replaceAll('-', '_');
  return fits.some((one) => one.enum?.includes(word)) ? word : value;
};

/** Labels that are written as a map become the list that mutations take. */
const withLabelLists = (read: Read, entry: unknown, path: Path): unknown => {
  if (!isObject(entry)) return entry;
  const lists = labelLists.flatMap((name) => {
    const map = entry[name];
    if (!isObject(map)) return [];
    const list = Object.entries(map).map(([key, value]) => {
      if (typeof value !== 'string')
        throw wrongAt(read, [...path, name, key], 'must be text; put it in quotes');
      return { key, value };
    });
    return [[name, list]];
  });
  return { ...entry, ...Object.fromEntries(lists) };
};

/** Networks or services as createNetwork and createService take them. */
const inputsOf = (read: Read, value: Json, name: string): unknown =>
  Array.isArray(value[name])
    ? value[name].map((entry: unknown, at) => withLabelLists(read, entry, [name, at]))
    : value[name];

/** What a program puts in the place of bytes that are no UTF-8, or between the letters of UTF-16. */
const assertUtf8 = (text: string): void => {
  const lost = text.search(/[\uFFFD\0]/);
  if (lost < 0) return;
  const before = text.slice(0, lost).split('\n');
  throw wrongAt(
    { lineOf: () => before.length },
    [],
    `the letter after '${before.at(-1)?.slice(-20)}' is damaged, because the file has another encoding`,
    'save it as UTF-8',
  );
};

const assertVersion = (read: Read): void => {
  const version = isObject(read.value) ? read.value.skepFleet : undefined;
  if (version === documentVersion) return;
  throw wrongAt(
    read,
    version === undefined ? [] : ['skepFleet'],
    version === undefined ? 'has no skepFleet' : 'is not a supported version',
    `use skepFleet: ${documentVersion}`,
  );
};

const assertOnce = (read: Read, list: string, names: readonly string[]): void => {
  for (const [at, name] of names.entries()) {
    const first = names.indexOf(name);
    if (first < at)
      throw wrongAt(read, [list, at], `repeats ${name} from line ${read.lineOf([list, first])}`);
  }
};

/** @throws Failure BAD_USER_INPUT with the line and the path */
export const parseDocument = (text: string): FleetDocument => {
  assertUtf8(text);
  const read = readText(text);
  assertVersion(read);
  const fitted = known(read, documentSchema(), read.value, []) as Json;
  const networks = inputsOf(read, fitted, 'networks');
  const services = inputsOf(read, fitted, 'services');
  const parsed = documentShape.safeParse({ ...fitted, networks, services });
  if (!parsed.success) {
    const issue = parsed.error.issues[0];
    const isUnquoted = /expected string, received (number|boolean)/.test(issue?.message ?? '');
    throw wrongAt(
      read,
      (issue?.path ?? []).map((part) => (typeof part === 'symbol' ? String(part) : part)),
      isUnquoted ? 'must be text; put it in quotes' : (issue?.message ?? 'is not valid'),
    );
  }
  const { cluster, nodes, dataPathPort, defaultAddrPool, subnetSize, ...found } = parsed.data;
  for (const list of ['networks', 'services', 'stacks'] as const)
    assertOnce(
      read,
      list,
      found[list].map(({ name }) => name),
    );
  if (!nodes.some(({ role }) => role === 'MANAGER'))
    throw wrongAt(
      read,
      ['nodes'],
      'must have at least one manager',
      'with three managers, the cluster can lose one',
    );
  const inputs = (list: unknown): Json[] => (Array.isArray(list) ? list : []);
  return {
    cluster,
    init: { dataPathPort, defaultAddrPool, subnetSize },
    nodes: nodes.map(({ match, labels, ...entry }, at): NodeEntry => {
      const all = Object.entries(labels ?? {});
      return {
        ...entry,
        line: read.lineOf(['nodes', at]),
        match: match && { name: match.name, engineLabels: match.engineLabels ?? {} },
        labels: all.flatMap(([key, value]) => (value === null ? [] : [{ key, value }])),
        withoutLabels: all.flatMap(([key, value]) => (value === null ? [key] : [])),
      };
    }),
    networks: found.networks.map(
      (wanted, at): NetworkEntry => ({
        line: read.lineOf(['networks', at]),
        name: wanted.name,
        input: inputs(networks)[at] ?? {},
        wanted,
      }),
    ),
    services: found.services.map(({ deadlineSeconds: _, name, ...wanted }, at): ServiceEntry => {
      const input = inputs(services)[at] ?? {};
      return {
        line: read.lineOf(['services', at]),
        name,
        input,
        wanted: { ...wanted, mode: input.mode == null ? null : wanted.mode },
      };
    }),
    stacks: found.stacks.map((entry, at) => ({ ...entry, line: read.lineOf(['stacks', at]) })),
  };
};
