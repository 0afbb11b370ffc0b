// Enforces the spec policy on this host: the agent's allow list and the caller's rights must both cover a spec.
import { realpathSync } from 'node:fs';
import type { Json } from '../../shared/json.ts';
import { findDenial, type HostAccessPermissions } from '../../shared/spec-policy/authorize.ts';
import { classifyService, classifyWrite } from '../../shared/spec-policy/classify.ts';
import { networkFields, type StructField, serviceFields } from '../../shared/spec-policy/fields.ts';
import type { Finding } from '../../shared/spec-policy/finding.ts';
import { canonicalizePath, enginePaths, pathsOverlap } from '../../shared/spec-policy/host-paths.ts';
import { InvalidSpecError, normalizeSpec } from '../../shared/spec-policy/normalize.ts';
import { classifyUnknownFields } from '../../shared/spec-policy/unknown-fields.ts';
import { CommandFailure } from './failure.ts';

/** Checks whole specs of any origin: a service that Docker's CLI created is checked when it is changed here. */
export interface ServiceRules {
  /** Describes each part of a stored spec that gives its tasks access to their hosts. */
  privilegedIn(spec: object, hostNetworks: ReadonlySet<string>): string[];
  /**
   * @param may - the caller's rights, as the server reports them
   * @param stored - the spec that the engine has now
   * @throws CommandFailure NOT_ALLOWED, INVALID_ARGUMENT
   */
  check(spec: object, hostNetworks: ReadonlySet<string>, may: HostAccessPermissions, stored?: object): void;
  /** Returns the normalized request. @throws CommandFailure NOT_ALLOWED, INVALID_ARGUMENT */
  checkNetwork(request: Json): Json;
}

/**
 * @param allowsPrivileged - whether the agent was started with `services:privileged`
 * @param allowsEngine - whether it was started with `services:engine`
 * @param own - the engine's socket and the state folder of this agent
 */
export function createServiceRules({
  allowsPrivileged,
  allowsEngine = false,
  own,
}: {
  allowsPrivileged: boolean;
  allowsEngine?: boolean;
  own: readonly string[];
}): ServiceRules {
  const spellingsOf = (path: string): string[] => [
    canonicalizePath(path),
    canonicalizePath(resolveLinks(path)),
  ];
  const protectedPaths = [...enginePaths, ...own.flatMap(spellingsOf)];
  const isEnginePath = (source: string): boolean =>
    spellingsOf(source).some((path) => protectedPaths.some((place) => pathsOverlap(place, path)));

  const assertAgentAllows = (findings: readonly Finding[]): void => {
    const denial = findDenial(findings, { mayPrivileged: allowsPrivileged, mayControlEngine: allowsEngine });
    if (denial === null) return;
    const { level, summary } = denial;
    if (level === 'invalid') throw refusal(summary);
    throw refusal(
      `${summary}: this agent does not allow services:${level}${level === 'engine' ? ', and the caller needs the permission service:engine' : ''}`,
    );
  };

  return {
    privilegedIn: (spec, hostNetworks) =>
      classifyService(spec as Json, { hostNetworks }).map(({ description }) => description),
    check: (spec, hostNetworks, may, stored) => {
      const context = { hostNetworks, isEnginePath };
      const findings = classifyWrite(normalizeService(spec), stored as Json | undefined, context);
      assertAgentAllows(findings);
      const denial = findDenial(findings, may);
      if (denial) throw refusal(`${denial.summary}: the caller lacks the permission service:${denial.level}`);
    },
    checkNetwork: (request) => {
      const normalized = normalize(networkFields, request);
      assertAgentAllows(classifyUnknownFields(networkFields, normalized));
      return normalized;
    },
  };
}

/** Normalizes a ServiceSpec or a change of one. @throws CommandFailure INVALID_ARGUMENT */
export function normalizeService(spec: object): Json {
  return normalize(serviceFields, spec as Json);
}

function normalize(fields: StructField, spec: Json): Json {
  try {
    return normalizeSpec(fields, spec);
  } catch (error) {
    if (!(error instanceof InvalidSpecError)) throw error;
    throw new CommandFailure('REFUSED', 'INVALID_ARGUMENT', error.message);
  }
}

function refusal(message: string): CommandFailure {
  return new CommandFailure('REFUSED', 'NOT_ALLOWED', message);
}

/** A path that does not exist on this host is returned as it is. */
function resolveLinks(path: string): string {
  try {
    return realpathSync(path);
  } catch {
    return path;
  }
}
