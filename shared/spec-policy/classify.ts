// Finds the settings of a normalized ServiceSpec that give its tasks access to their hosts. Server and agent
// both use it. Sysctls need no permission, because the runtime accepts only those of the container's own
// namespaces.
import { isDeepStrictEqual } from 'node:util';
import { getAtPath, isObject, type Json } from '../json.ts';
import { isPinConstraint, removePin } from '../service-pins.ts';
import { isTemporaryConstraint, stripTemporaryChanges } from '../temporary-changes.ts';
import { serviceFields } from './fields.ts';
import type { AccessFinding } from './finding.ts';
import { type EnginePathTest, isEnginePath as isUsualEnginePath } from './host-paths.ts';
import { classifyMount, classifyRawPath } from './mounts.ts';
import { hasArbitraryTemplate } from './templates.ts';
import { classifyUnknownFields } from './unknown-fields.ts';

export type HostContext = {
  /** Ids and other names of the host network. */
  readonly hostNetworks?: ReadonlySet<string>;
  /** Lets an agent add its own paths to the default ones. */
  readonly isEnginePath?: EnginePathTest;
  /** Also returns the findings that matter only to older agents. */
  readonly includeExempt?: boolean;
};

/**
 * This text is part of the protocol: agents of all versions report the host network with it, so it must not
 * change.
 */
export const hostNetworkDescription = 'the host network';
const containerSpecPath = 'TaskTemplate.ContainerSpec';

/** Classifies a spec that is about to be written. @param stored the spec that it replaces */
export function classifyWrite(
  spec: Json,
  stored: Json | undefined,
  context: HostContext = {},
): AccessFinding[] {
  return [...classifyService(spec, context), ...classifyUnknownFields(serviceFields, spec, stored)];
}

/** Classifies the known fields, which is enough for a spec that the engine already stores. */
export function classifyService(
  spec: Json,
  { hostNetworks, isEnginePath = isUsualEnginePath, includeExempt = false }: HostContext = {},
): AccessFinding[] {
  const capabilities = getListAt(spec, `${containerSpecPath}.CapabilityAdd`);
  const privileges = listAddedPrivileges(getAtPath(spec, `${containerSpecPath}.Privileges`));
  const isOnHostNetwork = listSpecNetworks(spec).some(
    (target) => target === 'host' || hostNetworks?.has(target),
  );
  const privileged: Omit<AccessFinding, 'level'>[] = [];
  if (capabilities.length > 0)
    privileged.push({
      description: `added capabilities (${capabilities.join(', ')})`,
      resources: capabilities.map((name) => ({ kind: 'CAPABILITY', name: String(name), readOnly: false })),
    });
  if (isOnHostNetwork)
    privileged.push({
      description: hostNetworkDescription,
      resources: [{ kind: 'HOST_NETWORK', name: 'host', readOnly: false }],
    });
  if (privileges.length > 0) privileged.push({ description: `privileges (${privileges.join(', ')})` });
  return [
    ...getListAt(spec, `${containerSpecPath}.Mounts`).flatMap((mount) =>
      classifyMount(Object(mount), isEnginePath),
    ),
    ...privileged.map((finding): AccessFinding => ({ level: 'privileged', ...finding })),
    ...classifyRuntime(spec),
    ...classifyLogOptions(spec, isEnginePath),
  ].filter(({ isExempt }) => includeExempt || !isExempt);
}

function getReplicaLimit(spec: Json): number {
  return Number(getAtPath(spec, 'TaskTemplate.Placement.MaxReplicas')) || Number.POSITIVE_INFINITY;
}

/**
 * A pin or a hold lowers the replicas per node, and keeps the user's limit in a label. Any operator can write such a
 * label, so the user's limit must stay the same, and the actual one must not rise above it.
 */
function changesReplicaLimit(stored: Json, next: Json): boolean {
  const getUserLimit = (spec: Json): number => getReplicaLimit(stripTemporaryChanges(removePin(spec)));
  const userLimit = getUserLimit(stored);
  return (
    getUserLimit(next) !== userLimit || getReplicaLimit(next) > Math.max(userLimit, getReplicaLimit(stored))
  );
}

/** What runs and where it may run. A pin or a temporary constraint only narrows the nodes that the others allow. */
function getTaskSettings(spec: Json, name: string): unknown {
  const { ForceUpdate: _, Placement, ...template } = Object(spec.TaskTemplate);
  const { Constraints, MaxReplicas: __, ...placement } = Object(Placement);
  const constraints: readonly string[] = Constraints ?? [];
  return [
    template,
    placement,
    constraints.filter(
      (constraint) => !isTemporaryConstraint(constraint) && !isPinConstraint(constraint, name),
    ),
    spec.Networks ?? [],
  ];
}

/**
 * Whether a write needs the permissions of the whole spec. Scaling or restarting a service, or changing its ports, pin or
 * temporary constraints, does not.
 */
export function changesHostAccess(stored: Json, next: Json): boolean {
  const name = String(stored.Name ?? '');
  if (!isDeepStrictEqual(getTaskSettings(stored, name), getTaskSettings(next, name))) return true;
  if (changesReplicaLimit(stored, next)) return true;
  if (classifyUnknownFields(serviceFields, next, stored).length > 0) return true;
  // A template can take a host path from the labels of the service.
  return (
    !isDeepStrictEqual(stored.Labels ?? {}, next.Labels ?? {}) &&
    getListAt(next, `${containerSpecPath}.Mounts`).some(
      (mount) =>
        hasArbitraryTemplate(JSON.stringify(mount)) &&
        classifyMount(Object(mount), isUsualEnginePath).length > 0,
    )
  );
}

/** The names or ids of the networks of a spec, including the deprecated top-level list. */
export function listSpecNetworks(spec: object): string[] {
  return [...getListAt(spec, 'TaskTemplate.Networks'), ...getListAt(spec, 'Networks')].map((network) =>
    String(getAtPath(network, 'Target') ?? ''),
  );
}

/** The engine returns unset options as null, false or empty, and its default profiles as the mode `default`. */
function listAddedPrivileges(privileges: unknown): string[] {
  const isSet = ([key, value]: [string, unknown]): boolean =>
    Boolean(value) && !(key === 'Mode' && value === 'default');
  return ['CredentialSpec', 'SELinuxContext', 'Seccomp', 'AppArmor'].filter((name) =>
    Object.entries(Object(getAtPath(privileges, name))).some(isSet),
  );
}

function classifyRuntime(spec: Json): AccessFinding[] {
  const runtime = getAtPath(spec, 'TaskTemplate.Runtime') || 'container';
  const plugin = getAtPath(spec, 'TaskTemplate.PluginSpec');
  if (runtime !== 'container' && runtime !== 'plugin')
    return [{ level: 'engine', description: `the runtime ${String(runtime)}` }];
  if (!isObject(plugin)) return [];
  // A plugin gets the mounts, devices and capabilities that the spec grants it.
  return getListAt(plugin, 'privileges').length > 0
    ? [{ level: 'engine', description: 'an engine plugin with privileges' }]
    : [{ level: 'privileged', description: 'an engine plugin' }];
}

const systemLogSockets: ReadonlySet<string> = new Set([
  '/dev/log',
  '/run/systemd/journal/dev-log',
  '/run/systemd/journal/syslog',
]);
const logFileOption = /^(?:syslog-tls-(?:ca-cert|cert|key)|splunk-capath)$/;

/** Log drivers run in the engine, as root. They write a task's output to any socket, and read any key file. */
function classifyLogOptions(spec: Json, isEnginePath: EnginePathTest): AccessFinding[] {
  const options = Object.entries(Object(getAtPath(spec, 'TaskTemplate.LogDriver.Options')));
  return options.flatMap(([name, value]): AccessFinding[] => {
    if (typeof value !== 'string' || value === '') return [];
    const description = `a host path in the log option ${name}`;
    if (logFileOption.test(name))
      return classifyRawPath(value, isEnginePath) === 'engine' ? [{ level: 'engine', description }] : [];
    if (!name.endsWith('-address') || !/^\s*unix\w*:/i.test(value)) return [];
    // A URL with a host or escapes is not decoded here, and counts as the worst case.
    const path = /^unix(?:gram)?:\/\/(\/[\w./-]+)$/.exec(value)?.[1] ?? '';
    return systemLogSockets.has(path) ? [] : [{ level: classifyRawPath(path, isEnginePath), description }];
  });
}

function getListAt(source: unknown, path: string): readonly unknown[] {
  const value = getAtPath(source, path);
  return Array.isArray(value) ? value : [];
}
