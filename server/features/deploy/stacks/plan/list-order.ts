// `docker service update` sorts some lists of a spec: the mounts and ulimits always, and others if an option names them.
// Their order has no effect on a container, but Swarm replaces the tasks when it changes.
import { isObject, type Json } from '../../../../../shared/json.ts';

type NetworkName = (target: string) => string;
type GetKey = (item: unknown, networkName: NetworkName) => string;

const byValue: GetKey = (item) => String(item);
const byField =
  (field: string): GetKey =>
  (item) =>
    String(Object(item)[field]);
const byFile: GetKey = (item) => byField('Name')(Object(item).File, String);
const byPort: GetKey = (item) => {
  const { PublishedPort = 0, TargetPort, Protocol = 'tcp' } = Object(item);
  return `${PublishedPort}:${TargetPort}/${Protocol}`;
};

const container = ['TaskTemplate', 'ContainerSpec'];

/** Name servers, search domains, hosts and placement preferences are not here, because their first entry wins. */
const unorderedLists: readonly (readonly [path: readonly string[], getKey: GetKey])[] = [
  [[...container, 'Mounts'], byField('Target')],
  [[...container, 'Ulimits'], byField('Name')],
  [[...container, 'Groups'], byValue],
  [[...container, 'CapabilityAdd'], byValue],
  [[...container, 'CapabilityDrop'], byValue],
  [[...container, 'Secrets'], byFile],
  [[...container, 'Configs'], byFile],
  [[...container, 'DNSConfig', 'Options'], (option) => String(option).replace(/:.*/, '')],
  [['TaskTemplate', 'Placement', 'Constraints'], byValue],
  [['TaskTemplate', 'Networks'], (network, networkName) => networkName(String(Object(network).Target))],
  [['EndpointSpec', 'Ports'], byPort],
];

/** Returns `list` itself unless both lists have the same keys, each once, in another order. */
const reorderList = (list: unknown, reference: unknown, getKey: (item: unknown) => string): unknown => {
  if (!Array.isArray(list) || !Array.isArray(reference) || list.length < 2) return list;
  const itemsByKey = new Map(list.map((item) => [getKey(item), item]));
  const keys = [...new Set(reference.map(getKey))];
  const hasSameKeys = keys.length === list.length && keys.every((key) => itemsByKey.has(key));
  const reordered = keys.map((key) => itemsByKey.get(key));
  return hasSameKeys && reordered.some((item, index) => item !== list[index]) ? reordered : list;
};

const reorderAt = (
  value: unknown,
  reference: unknown,
  [field, ...rest]: readonly string[],
  getKey: (item: unknown) => string,
): unknown => {
  if (field === undefined) return reorderList(value, reference, getKey);
  if (!isObject(value) || !isObject(reference)) return value;
  const reordered = reorderAt(value[field], reference[field], rest, getKey);
  return reordered === value[field] ? value : { ...value, [field]: reordered };
};

/** Gives the unordered lists of `spec` the order that they have in `reference`. Returns `spec` itself if they have it. */
export const withOrderOf = (reference: Json, spec: Json, networkName: NetworkName): Json =>
  unorderedLists.reduce(
    (result, [path, getKey]) =>
      reorderAt(result, reference, path, (item) => getKey(item, networkName)) as Json,
    spec,
  );
