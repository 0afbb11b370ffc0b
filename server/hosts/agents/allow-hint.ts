// Describes what agents lack, and how to allow it without removing anything that they allow now.
import {
  allowedNames,
  allowGroups,
  engineControlGrant,
  groupsOffByDefault,
  privilegedGrant,
  privilegedGroups,
  serviceReadCommands,
} from '../../../protocol/allow.ts';
import { capabilityNames, listUnmetNeeds } from '../../../protocol/capabilities.ts';
import { allowPresets } from '../../../shared/allow-presets.ts';
import { joinNames } from '../../../shared/format-names.ts';
import { toSingleLine } from '../../../shared/printable.ts';
import { quoteForShell } from '../../../shared/shell-quote.ts';
import { Failure } from '../../platform/failure.ts';
import { formatNextStep, type NextStep, nextStep } from '../../platform/next-step.ts';
import { skep } from '../../platform/steps/skep.ts';
import type { Host } from '../host.ts';

const groupNames = [...allowGroups.keys()];
const getGroupCommands = (group: string): readonly string[] | undefined => allowGroups.get(group);

const findGroup = (name: string): string =>
  groupNames.find((group) => getGroupCommands(group)?.includes(name)) ?? name;

const isRead = (name: string): boolean => name.startsWith('Read');
const isCapability = (need: string): boolean => capabilityNames.includes(need);
/** Each of these includes the later ones. */
const serviceLevels = [engineControlGrant, privilegedGrant, 'services'];

const omitImplied = (values: readonly string[]): string[] => {
  const highest = serviceLevels.find((level) => values.includes(level));
  const implied =
    highest === undefined || highest === 'services' ? [] : [...serviceLevels, ...privilegedGroups];
  return [...new Set(values)].filter((value) => value === highest || !implied.includes(value));
};

/** Returns the values of SKEP_AGENT_ALLOW that add the missing entries. A read never adds writes to a read-only agent. */
const toAllowValues = (allow: readonly string[], missing: readonly string[]): string[] =>
  missing
    .filter((name) => !isCapability(name))
    .map((name) => (isRead(name) && allow.every(isRead) ? name : findGroup(name)));

/**
 * Returns a value that allows both the current and the missing commands.
 * @param allow as the agent reports it: commands, services:privileged and services:engine.
 */
export const buildAllowValue = (allow: readonly string[], missing: readonly string[]): string => {
  const entries = [...allow, ...toAllowValues(allow, missing)];
  const allowed = new Set(entries.flatMap((entry) => getGroupCommands(entry) ?? [entry]));
  const grant = [engineControlGrant, privilegedGrant].find((name) => allowed.has(name));
  const completeGroups = groupNames.filter((group) =>
    getGroupCommands(group)?.every((command) => allowed.has(command)),
  );
  const isOffByDefault = (group: string): boolean => groupsOffByDefault.has(group);
  const isDefault = groupNames.every((group) => isOffByDefault(group) || completeGroups.includes(group));
  // Agents from before service reads were allowed by default do not have these commands.
  const coveredByDefault = isDefault
    ? allow.filter((name) => serviceReadCommands.some((command) => command === name))
    : [];
  const singleCommands = [...allowed].filter(
    (name) =>
      !completeGroups.includes(findGroup(name)) &&
      !coveredByDefault.includes(name) &&
      name !== grant &&
      name !== privilegedGrant,
  );
  const defaultGroups = isDefault ? ['default'] : completeGroups.filter((group) => !isOffByDefault(group));
  const extraGroups = completeGroups
    .filter((group) => isOffByDefault(group) && !(privilegedGroups.includes(group) && grant !== undefined))
    .concat(grant ?? []);
  return [...defaultGroups, ...extraGroups, ...singleCommands].join(',');
};

const listMissingValues = (hosts: readonly Host[], needs: readonly string[]): string[] =>
  omitImplied(
    hosts.flatMap(({ report }) => toAllowValues(report?.allow ?? [], listUnmetNeeds(report, needs))),
  );

/** Agents before 0.2.0 lack some commands, and their reports do not distinguish those from forbidden ones. */
const mayBeTooOld = (report: Host['report'], needs: readonly string[]): boolean => {
  const knowsAllCommands = report?.capabilities !== undefined || report?.agentVersion === '0.2.0';
  const known = [...(knowsAllCommands ? allowedNames : (report?.allow ?? [])), ...serviceLevels];
  return listUnmetNeeds({ ...report, allow: known }, needs).length > 0;
};

/** @param needs allow list entries and capabilities, of which each host lacks at least one. */
export const describeUnmetNeeds = (hosts: readonly Host[], needs: readonly string[]): string => {
  const values = listMissingValues(hosts, needs);
  const [subject, doNot, are] =
    hosts.length === 1 ? ['agent', 'does not', 'is'] : ['agents', 'do not', 'are'];
  const obstacles = [
    ...(values.length > 0 ? [`${doNot} allow ${values.join(', ')}`] : []),
    ...(values.length === 0 || hosts.some(({ report }) => mayBeTooOld(report, needs))
      ? [`${are} too old for this`]
      : []),
  ];
  return `the ${subject} of ${joinNames(hosts)} ${obstacles.join(', or ')}`;
};

/** The install command adds to what a host allows, and also updates its agent. */
const suggestInstallLine = (hosts: readonly Host[], values: readonly string[], lead = ''): NextStep =>
  nextStep(
    `${lead}run this command and paste its output on ${joinNames(hosts)}`,
    skep.addHosts({ hosts: hosts.length, allow: values.join(',') || null }),
  );

const suggestUpdate = (hosts: readonly Host[]): NextStep =>
  hosts.every(({ report }) => report?.allow.includes('UpdateAgent'))
    ? nextStep('update the agents', skep.updateAgents(hosts.map(({ name }) => name)))
    : suggestInstallLine(hosts, [], 'to update the agents, ');

const isInstallOption = (value: string): boolean =>
  groupsOffByDefault.has(value) || serviceLevels.includes(value);

/** The setting replaces the old one, so each host gets its own complete value. */
const buildSettingHint = ({ name, report }: Host, needs: readonly string[]): string =>
  `set SKEP_AGENT_ALLOW=${quoteForShell(buildAllowValue(report?.allow ?? [], listUnmetNeeds(report, needs)))} in /etc/skep/agent.env on ${name}, and restart its agent${mayBeTooOld(report, needs) ? '; update it first if it is too old for this' : ''}`;

const readOnlyCommands = allowPresets['read-only'].flatMap((value) => getGroupCommands(value) ?? [value]);

const hasReadOnlyPreset = ({ report }: Host): boolean =>
  report?.allow.length === readOnlyCommands.length &&
  readOnlyCommands.every((name) => report.allow.includes(name));

/** The preset allows more than is missing, so it is only an alternative to the exact setting. */
const suggestPreset = (hosts: readonly Host[], needs: readonly string[]): NextStep => {
  const additions = listMissingValues(hosts, needs).filter(
    (value) => isInstallOption(value) && value !== 'services',
  );
  return suggestInstallLine(hosts, ['restricted', ...additions], 'or, to replace the read-only preset, ');
};

/**
 * Returns the steps after which all hosts meet the needs. There are none if they already do.
 * @param needs allow list entries and capabilities.
 */
export const listAllowSteps = (hosts: readonly Host[], needs: readonly string[]): NextStep[] => {
  const restricted = hosts.filter((host) => listMissingValues([host], needs).length > 0);
  const installable = restricted.filter((host) => listMissingValues([host], needs).every(isInstallOption));
  const outdated = hosts.filter(
    (host) => !installable.includes(host) && listUnmetNeeds(host.report, needs).some(isCapability),
  );
  const manual = restricted.filter((host) => !installable.includes(host));
  const readOnly = manual.filter(hasReadOnlyPreset);
  return [
    ...(outdated.length > 0 ? [suggestUpdate(outdated)] : []),
    ...(installable.length > 0
      ? [suggestInstallLine(installable, listMissingValues(installable, needs))]
      : []),
    ...manual.map((host) => nextStep(buildSettingHint(host, needs))),
    ...(readOnly.length > 0 ? [suggestPreset(readOnly, needs)] : []),
  ];
};

/** Returns one line for each of `listAllowSteps`. */
export const buildAllowHint = (hosts: readonly Host[], needs: readonly string[]): string =>
  listAllowSteps(hosts, needs).map(formatNextStep).join('\n');

/**
 * Creates the failure for a command that an agent does not allow.
 * @param isOlder the agent predates channels, and does not know the matching values of SKEP_AGENT_ALLOW
 * either.
 */
export const agentNotAllowed = (
  host: Host,
  missing: readonly string[],
  { purpose, isOlder }: { purpose: string; isOlder: boolean },
): Failure =>
  isOlder
    ? new Failure(
        'NOT_ALLOWED',
        `the agent of ${host.name} is too old for ${purpose}`,
        formatNextStep(suggestUpdate([host])),
      )
    : new Failure(
        'NOT_ALLOWED',
        `the agent of ${toSingleLine(host.name)} does not allow ${purpose}`,
        buildAllowHint([host], missing),
        { isMultiline: true },
      );
