// Parses a fleet document. Every key must be known and every value valid for its mutation; an error names the
// line and what is allowed.
import { isObject, type Json } from '../../../../shared/json.ts';
import { findImageError } from '../../../../stack-file/image-reference.ts';
import { type Failure, remedy } from '../../../platform/failure.ts';
import { nextStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { FleetDocument, NetworkEntry, NodeEntry, ServiceEntry } from './document.ts';
import {
  documentVersion,
  fleetDocumentSchema,
  getDocumentJsonSchema,
  type JsonSchema,
  labelListFields,
} from './document-schema.ts';
import { type DocumentPath, invalidValueAt, type ParsedYaml, parseYaml } from './parse-yaml.ts';

const unknownKeyFailure = (source: ParsedYaml, path: DocumentPath, allowed: readonly string[]): Failure =>
  path[0] === 'services' && path.length === 3 && path[2] === 'env'
    ? invalidValueAt(
        source,
        path,
        'environment variables can be secrets, and Skep stores the fleet document',
        remedy(
          'use secrets or configs, or set env with updateService; applyFleet does not change it',
          nextStep(
            'Use secrets or configs, or set the variable outside the document, which then leaves it alone',
            skep.updateService('SERVICE', { 'env-add': 'NAME=VALUE' }),
          ),
        ),
      )
    : invalidValueAt(source, path, 'is not a known key', `use ${allowed.join(', ')}`);

/**
 * Returns the value with enum values spelled as the mutations expect.
 * @throws Failure for an unknown key.
 */
const normalizeValue = (
  source: ParsedYaml,
  schema: JsonSchema | undefined,
  value: unknown,
  path: DocumentPath,
): unknown => {
  const variants = schema?.anyOf ?? (schema ? [schema] : []);
  if (Array.isArray(value)) {
    const items = variants.find(({ type }) => type === 'array')?.items;
    return value.map((child, at) => normalizeValue(source, items, child, [...path, at]));
  }
  if (isObject(value)) {
    const properties = variants.find(({ type }) => type === 'object')?.properties;
    return Object.fromEntries(
      Object.entries(value).map(([key, child]) => {
        const at = [...path, key];
        if (properties && key.includes('\u00a0'))
          throw invalidValueAt(source, at, 'has a no-break space; replace it with a space');
        if (properties && !Object.hasOwn(properties, key))
          throw unknownKeyFailure(source, at, Object.keys(properties));
        if (key === '__proto__') throw invalidValueAt(source, at, 'is not a valid key');
        return [key, normalizeValue(source, properties?.[key], child, at)];
      }),
    );
  }
  if (typeof value !== 'string') return value;
  const enumValue = value.toUpperCase().replaceAll('-', '_');
  return variants.some((variant) => variant.enum?.includes(enumValue)) ? enumValue : value;
};

/** Converts labels that are written as a map to the list that mutations accept. */
const withLabelLists = (source: ParsedYaml, entry: unknown, path: DocumentPath): unknown => {
  if (!isObject(entry)) return entry;
  const lists = labelListFields.flatMap((name) => {
    const map = entry[name];
    if (!isObject(map)) return [];
    const list = Object.entries(map).map(([key, value]) => {
      if (typeof value !== 'string')
        throw invalidValueAt(source, [...path, name, key], 'must be text; put it in quotes');
      return { key, value };
    });
    return [[name, list]];
  });
  return { ...entry, ...Object.fromEntries(lists) };
};

/** Converts networks or services to the input of createNetwork or createService. */
const toMutationInputs = (source: ParsedYaml, value: Json, name: string): unknown =>
  Array.isArray(value[name])
    ? value[name].map((entry: unknown, index) => withLabelLists(source, entry, [name, index]))
    : value[name];

/**
 * Detects U+FFFD, which replaces bytes that are not valid UTF-8, and NUL, which appears between the
 * characters of UTF-16.
 */
const assertUtf8 = (text: string): void => {
  const damagedAt = text.search(/[\uFFFD\0]/);
  if (damagedAt < 0) return;
  const before = text.slice(0, damagedAt).split('\n');
  throw invalidValueAt(
    { getLine: () => before.length },
    [],
    `the letter after '${before.at(-1)?.slice(-20)}' is damaged, because the file has another encoding`,
    'save it as UTF-8',
  );
};

const assertVersion = (source: ParsedYaml): void => {
  const version = isObject(source.value) ? source.value.skepFleet : undefined;
  if (version === documentVersion) return;
  if (version === String(documentVersion))
    throw invalidValueAt(source, ['skepFleet'], 'must be a number, without quotes');
  throw invalidValueAt(
    source,
    version === undefined ? [] : ['skepFleet'],
    version === undefined ? 'has no skepFleet' : 'is not a supported version',
    `use skepFleet: ${documentVersion}`,
  );
};

const assertUniqueNames = (source: ParsedYaml, list: string, names: readonly string[]): void => {
  for (const [index, name] of names.entries()) {
    const first = names.indexOf(name);
    if (first < index)
      throw invalidValueAt(
        source,
        [list, index],
        `repeats ${name} from line ${source.getLine([list, first])}`,
      );
  }
};

const typeErrorMessages: readonly [RegExp, string][] = [
  [/expected string, received (number|boolean)/, 'must be text; put it in quotes'],
  [/expected (number|int), received string/, 'must be a number, without quotes'],
  [/expected boolean, received string/, 'must be true or false, without quotes'],
  [/received undefined/, 'is missing'],
  [/received null/, 'has no value'],
];

const rewordTypeError = (message: string): string =>
  typeErrorMessages.find(([pattern]) => pattern.test(message))?.[1] ?? message;

/** @throws Failure BAD_USER_INPUT with the line and the path */
export const parseDocument = (text: string): FleetDocument => {
  assertUtf8(text);
  const source = parseYaml(text);
  assertVersion(source);
  const normalized = normalizeValue(source, getDocumentJsonSchema(), source.value, []) as Json;
  const networks = toMutationInputs(source, normalized, 'networks');
  const services = toMutationInputs(source, normalized, 'services');
  const parsed = fleetDocumentSchema.safeParse({ ...normalized, networks, services });
  if (!parsed.success) {
    const issue = parsed.error.issues[0];
    throw invalidValueAt(
      source,
      (issue?.path ?? []).map((part) => (typeof part === 'symbol' ? String(part) : part)),
      rewordTypeError(issue?.message ?? 'is not valid'),
    );
  }
  const { cluster, nodes, dataPathPort, defaultAddrPool, subnetSize, ...lists } = parsed.data;
  for (const list of ['networks', 'services', 'stacks'] as const)
    assertUniqueNames(
      source,
      list,
      lists[list].map(({ name }) => name),
    );
  for (const [index, { image }] of lists.services.entries()) {
    const error = findImageError(image);
    if (error) throw invalidValueAt(source, ['services', index, 'image'], `is not a valid image: ${error}`);
  }
  if (!nodes.some(({ role }) => role === 'MANAGER'))
    throw invalidValueAt(
      source,
      ['nodes'],
      'must have at least one manager',
      'with three managers, the cluster can lose one',
    );
  const toList = (list: unknown): Json[] => (Array.isArray(list) ? list : []);
  return {
    cluster,
    init: { dataPathPort, defaultAddrPool, subnetSize },
    nodes: nodes.map(({ match, labels, ...entry }, index): NodeEntry => {
      const all = Object.entries(labels ?? {});
      return {
        ...entry,
        line: source.getLine(['nodes', index]),
        match: match && { name: match.name, engineLabels: match.engineLabels ?? {} },
        labels: all.flatMap(([key, value]) => (value === null ? [] : [{ key, value }])),
        withoutLabels: all.flatMap(([key, value]) => (value === null ? [key] : [])),
      };
    }),
    networks: lists.networks.map(
      (desired, index): NetworkEntry => ({
        line: source.getLine(['networks', index]),
        name: desired.name,
        input: toList(networks)[index] as NetworkEntry['input'],
        desired,
      }),
    ),
    services: lists.services.map(({ deadlineSeconds: _, name, ...desired }, index): ServiceEntry => {
      const input = toList(services)[index] as ServiceEntry['input'];
      return {
        line: source.getLine(['services', index]),
        name,
        input,
        desired: { ...desired, mode: input.mode == null ? null : desired.mode },
      };
    }),
    stacks: lists.stacks.map((entry, index) => ({ ...entry, line: source.getLine(['stacks', index]) })),
  };
};
