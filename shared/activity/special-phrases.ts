// The phrases that need more than the names of their targets.
import { formatNames } from '../format-names.ts';
import { formatEnum } from '../wording.ts';
import {
  fillTargets,
  fillTemplate,
  formatTargetNames,
  getInputText,
  inferStackName,
  isId,
  type Phrase,
  type Request,
} from './phrase.ts';

export const availabilityVerbs: ReadonlyMap<unknown, string> = new Map([
  ['ACTIVE', 'activate'],
  ['PAUSE', 'pause'],
  ['DRAIN', 'drain'],
]);

export const setAvailability: Phrase = (request) =>
  fillTargets(
    request.input?.withdraw === true
      ? 'withdraw a drain or pause of {node}'
      : `${availabilityVerbs.get(request.input?.availability) ?? 'change the availability of'} {node}`,
    request,
  );

/** Returns text such as `drained worker`. */
export const formatMember = ({ role, availability }: { role?: unknown; availability?: unknown }): string =>
  `${availability === 'DRAIN' ? 'drained ' : availability === 'PAUSE' ? 'paused ' : ''}${role === 'MANAGER' ? 'manager' : 'worker'}`;

export const join: Phrase = (request) => {
  const joined = fillTargets('join {host} to the swarm', request);
  // The input of a denial has only its count.
  if (!request.input || 'count' in request.input) return joined;
  const member = formatMember(request.input);
  return `${joined} as ${request.targets.length > 1 ? `${member}s` : `a ${member}`}`;
};

export const withForce =
  (template: string): Phrase =>
  (request) =>
    `${fillTargets(template, request)}${request.input?.force === true ? ' by force' : ''}`;

export const decommission: Phrase = (request) =>
  `${fillTargets('decommission {node}', request)}${request.input?.force === true ? ' by force' : ''}${request.input?.moveData === true ? ' with a move of the data' : ''}`;

export const acceptDataMove: Phrase = (request) =>
  fillTargets(
    getInputText(request, 'to')
      ? 'accept a copy of the data of {service}'
      : 'give up the data that {service} left behind',
    request,
  );

export const removeStaleVolume: Phrase = (request) => {
  const volume = getInputText(request, 'volume');
  return `remove the stale copy of ${volume ? `the volume ${volume}` : 'a volume'} from ${fillTargets('{host}', request)}`;
};

export const withNewName =
  (template: string, preposition: string): Phrase =>
  (request) => {
    const name = getInputText(request, 'name');
    const isNew = name !== undefined && name !== request.targets[0]?.name;
    return `${fillTargets(template, request)}${isNew ? ` ${preposition} ${name}` : ''}`;
  };

export const withStack =
  (template: string): Phrase =>
  ({ targets }) =>
    fillTemplate(template, inferStackName(targets));

const getClusterName = (request: Request): string => {
  const clusters = request.targets.filter(({ kind }) => kind === 'CLUSTER');
  return formatTargetNames(clusters) || (request.clusterName ?? '');
};

const withClusterName = (phrase: string, preposition: string, name: string | undefined): string =>
  name && !isId(name) ? `${phrase} ${preposition} ${name}` : phrase;

/** The target is named `worker of prod`. */
export const withJoinToken =
  (verb: string): Phrase =>
  ({ targets, clusterName }) => {
    const [, role, name = clusterName] = /^(worker|manager) of (.*)$/s.exec(targets[0]?.name ?? '') ?? [];
    return withClusterName(`${verb} ${role ? `the ${role}` : 'a'} join token`, 'of', name);
  };

/** The target is named `unlock key of prod`. */
export const withUnlockKey =
  (verb: string): Phrase =>
  ({ targets }) =>
    withClusterName(`${verb} the unlock key`, 'of', targets[0]?.name.replace(/^unlock key of /, ''));

/** The targets of its steps are the hosts. The cluster may have been renamed or forgotten since. */
export const dissolve: Phrase = (request) => {
  const hosts = formatTargetNames(request.targets.filter(({ kind }) => kind === 'HOST'));
  const name = getClusterName(request);
  if (name === '' && hosts !== '') return `shut down the swarm of ${hosts}`;
  return fillTemplate('shut down {the cluster}', name);
};

export const recover: Phrase = (request) =>
  `recover the cluster ${request.clusterName ? `${request.clusterName} ` : ''}${fillTargets('from {host}', request)}`;

/** Once it has begun, its last target is named `take over the name, … of prod`. */
export const rebuild: Phrase = ({ targets }) => {
  const lost = targets.slice(-1).map((target) => ({
    ...target,
    name: target.name.replace(/^take over the name.*? of /, ''),
  }));
  return fillTargets('rebuild {the cluster}', { targets: lost });
};

export const applyFleet: Phrase = (request) => {
  // The targets of a document that was planned are its steps.
  const named = request.targets.filter(({ name }) => !name.includes(' '));
  return withClusterName('apply a fleet document', 'to', getClusterName({ ...request, targets: named }));
};

export const rebalance: Phrase = (request) =>
  request.targets.length > 0
    ? fillTargets('rebalance {service}', request)
    : fillTemplate('rebalance {the cluster}', getClusterName(request));

export const replaceHost: Phrase = ({ targets: [old, replacement] }) =>
  [
    fillTargets('replace {the host}', { targets: old ? [old] : [] }),
    formatTargetNames(replacement ? [replacement] : []),
  ]
    .filter(Boolean)
    .join(' with ');

/** The targets are the services, then the source and the target. A refused request has only its input. */
export const moveService: Phrase = (request) => {
  const [source, target] = request.targets.filter(({ kind }) => kind === 'NODE');
  const requested = getInputText(request, 'to');
  const destination = requested === undefined || isId(requested) ? 'another node' : requested;
  const way = source && target ? `from ${source.name} to ${target.name}` : `to ${destination}`;
  return `${fillTargets('move {service}', request)} ${way}`;
};

export const controlMaintenance =
  (verb: string) =>
  ({ targets, related }: Request): string => {
    const nodes = formatTargetNames(targets) || formatTargetNames(related?.targets ?? []);
    return `${verb} the maintenance${nodes && ` of ${nodes}`}`;
  };

const commandTemplates: ReadonlyMap<unknown, string> = new Map([
  ['START', 'start the maintenance command for {node}'],
  ['DONE', 'finish the maintenance of {node}'],
  ['FAILED', 'report a failed maintenance command for {node}'],
]);

export const proceedMaintenance: Phrase = (request) => {
  const template = commandTemplates.get(request.input?.command);
  if (!template) return controlMaintenance('continue')(request);
  return request.input?.nodes ? fillTargets(template, request) : 'request the next node of a maintenance';
};

/** The first target of a rotation that has begun is the new version. */
export const rotate =
  (noun: string): Phrase =>
  ({ targets }) => {
    const [version, ...others] = targets;
    const services = others.filter(({ kind }) => kind === 'SERVICE');
    return version && services.length > 0
      ? `switch ${formatTargetNames(services)} to the new ${formatEnum(version.kind)} ${version.name}`
      : fillTargets(`replace {the ${noun}}`, { targets });
  };

export const withOptionalNames =
  (phrase: string, preposition: string) =>
  ({ targets }: Request): string => {
    const names = formatTargetNames(targets);
    return names === '' ? phrase : `${phrase} ${preposition} ${names}`;
  };

/** An install command without a name has its short id instead, which is also in its name as an actor. */
export const withInstallCommand =
  (verb: string): Phrase =>
  ({ targets: [target] }) =>
    fillTemplate(`${verb} {the install command}`, target && !isId(target.name) ? target.name : '');

export const acceptInvitation: Phrase = ({ input }) => {
  const issuer = (input?.issuedBy as { name?: unknown } | undefined)?.name;
  return `accept an invitation${typeof issuer === 'string' ? ` from ${issuer}` : ''}`;
};

export const withSilence =
  (prefix: string, fallback: string): Phrase =>
  ({ targets }) => {
    const names = formatTargetNames(targets);
    return names === '' ? fallback : `${prefix} “${names}”`;
  };

/** Says `disable` or `enable` if the request does nothing else. */
export const updateOrSwitch =
  (noun: string, reference: string): Phrase =>
  (request) => {
    const [entry, ...others] = Object.entries(request.input ?? {}).filter(
      ([field, value]) => field !== reference && value != null,
    );
    const [field, value] = others.length === 0 ? (entry ?? []) : [];
    const isSwitch = field === 'enabled' || field === 'disabled';
    const verb = isSwitch ? (value === (field === 'enabled') ? 'enable' : 'disable') : 'change';
    return fillTargets(`${verb} {the ${noun}}`, request);
  };

/** The target is named `pager node.down`. */
export const redeliver: Phrase = ({ targets }) => {
  const [, webhook, type] = /^(.+) (\S+)$/s.exec(targets[0]?.name ?? '') ?? [];
  return webhook ? `resend the message ${type} to the webhook ${webhook}` : 'resend a webhook message';
};

export const withPins =
  (verb: 'hold' | 'release'): Phrase =>
  (request) => {
    const services = request.input?.services;
    const names = Array.isArray(services) ? services.map(String) : [];
    const pins = `the ${names.length === 1 ? 'pin' : 'pins'}${names.length === 0 ? '' : ` of ${formatNames(names, 3)}`}`;
    return `${verb} ${pins} ${fillTargets('on {node}', request)}`;
  };
