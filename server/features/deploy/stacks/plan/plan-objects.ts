// Computes the steps for the networks, secrets and configs of a stack by comparing them with the cluster.

import { quoteForShell, sh } from '../../../../../shared/shell-quote.ts';
import type { Stack } from '../../../../../stack-file/stack.ts';
import { indexByName, indexObjectsByKind } from '../by-name.ts';
import type { ObjectName } from '../order.ts';
import { getStackLabel, type StackState } from '../stack-state.ts';
import { createStep, type StackStep } from './step.ts';

/**
 * These drivers create host-local networks, unless they are configured in ways that a stack file cannot
 * express.
 */
const localDrivers = ['bridge', 'host', 'ipvlan', 'macvlan', 'null'];

const planNetworks = ({ name: stack, networks }: Stack, current: StackState): StackStep[] => {
  const currentByName = indexByName(current.networks);
  return networks.map(({ name, place, spec }) => {
    const found = currentByName.get(name);
    if (!found) {
      const driver = String(spec.Driver);
      const localDriverProblem = `services cannot use a network with the driver ${driver}; remove the line driver:, or write overlay`;
      return {
        ...createStep('NETWORK', name, place),
        desired: spec,
        write: { spec },
        problems: localDrivers.includes(driver) ? [localDriverProblem] : [],
      };
    }
    // Docker leaves an existing network of the stack unchanged, whatever the file declares.
    const belongsToStack = getStackLabel(found) === stack;
    const problem = `the network ${name} exists and is not of this stack; set external: true to use it`;
    return {
      ...createStep('NETWORK', name, place),
      id: found.id,
      does: 'KEEP',
      desired: spec,
      problems: belongsToStack ? [] : [problem],
    };
  });
};

const planSecretsOrConfigs = (
  kind: 'SECRET' | 'CONFIG',
  { secrets, configs }: Stack,
  current: StackState,
): StackStep[] => {
  const [desired, existing] = kind === 'SECRET' ? [secrets, current.secrets] : [configs, current.configs];
  const currentByName = indexByName(existing);
  return desired.map(({ name, place, spec, data, replaces, missingFile }) => {
    const found = currentByName.get(name);
    if (!found) {
      const changes = replaces === undefined ? [] : [{ path: 'Name', old: replaces, new: name }];
      const problem = `${missingFile} was not sent, and the cluster has no ${kind.toLowerCase()} ${name}; send the file`;
      const problems = missingFile !== undefined && data === null ? [problem] : [];
      return { ...createStep(kind, name, place), changes, problems, desired: spec, write: { spec, data } };
    }
    const labels = spec.Labels as Record<string, string>;
    const keys = [...new Set([...Object.keys(labels), ...Object.keys(found.labels)])];
    const changes = keys
      .filter((key) => labels[key] !== found.labels[key])
      .map((key) => ({ path: `Labels.${key}`, old: found.labels[key] ?? null, new: labels[key] ?? null }));
    return {
      ...createStep(kind, name, place),
      id: found.id,
      does: changes.length > 0 ? 'UPDATE' : 'KEEP',
      changes,
      desired: spec,
      write: changes.length > 0 ? { spec, data } : null,
    };
  });
};

export const describeMissingObject = ({ kind, name }: ObjectName): string => {
  const noun = kind.toLowerCase();
  // `docker compose` creates host-local networks, which the cluster does not list.
  const missingText = kind === 'NETWORK' ? 'no overlay network of this name' : 'none';
  const createArgs = kind === 'NETWORK' ? sh`${name}` : sh`${name} FILE`;
  return `the ${noun} ${name} is external, and the cluster has ${missingText}; create it first: skep ${quoteForShell(noun)} create ${createArgs}`;
};

const planMissingExternals = (
  { external }: Stack,
  current: StackState,
  approveCommand: string | null,
): StackStep[] => {
  const existing = indexObjectsByKind(current);
  return external
    .filter(({ kind, name }) => !existing[kind].has(name))
    .map(({ kind, name, place }) => {
      const noun = kind.toLowerCase();
      // A key for stacks must not learn whether an object outside its stacks exists.
      const problem = approveCommand
        ? `the external ${noun} ${name} is missing, or not allowed for this key; ask an operator of the cluster to create it if necessary, and to approve it: ${approveCommand}`
        : describeMissingObject({ kind, name });
      return { ...createStep(kind, name, place), does: 'KEEP', problems: [problem] };
    });
};

/** @param approveCommand null unless the caller is limited to stacks. */
export const planObjects = (
  stack: Stack,
  current: StackState,
  approveCommand: string | null,
): StackStep[] => [
  ...planMissingExternals(stack, current, approveCommand),
  ...planNetworks(stack, current),
  ...planSecretsOrConfigs('SECRET', stack, current),
  ...planSecretsOrConfigs('CONFIG', stack, current),
];
