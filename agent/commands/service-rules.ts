// Enforces the spec policy on this host: both the agent's allow list and the caller's permissions must cover
// a spec.
import { realpathSync } from 'node:fs';
import type { Json } from '../../shared/json.ts';
import { findDenial, type HostAccessPermissions } from '../../shared/spec-policy/authorize.ts';
import { classifyService, classifyWrite } from '../../shared/spec-policy/classify.ts';
import { networkFields, type StructField, serviceFields } from '../../shared/spec-policy/fields.ts';
import type { AccessFinding } from '../../shared/spec-policy/finding.ts';
import { canonicalizePath, enginePaths, pathsOverlap } from '../../shared/spec-policy/host-paths.ts';
import { InvalidSpecError, normalizeSpec } from '../../shared/spec-policy/normalize.ts';
import { classifyUnknownFields } from '../../shared/spec-policy/unknown-fields.ts';
import { CommandFailure } from './failure.ts';

/** Checks whole specs of any origin: a service that Docker's CLI created is checked when it is changed here. */
export interface ServiceRules {
  /** Describes each part of a stored spec that gives its tasks access to their hosts. */
  describeHostAccess(spec: object, hostNetworks: ReadonlySet<string>): string[];
  /**
   * @param permissions - the caller's permissions, as the server reports them
   * @param stored - the engine's current spec
   * @throws CommandFailure NOT_ALLOWED, INVALID_ARGUMENT
   */
  check(
    spec: object,
    hostNetworks: ReadonlySet<string>,
    permissions: HostAccessPermissions,
    stored?: object,
  ): void;
  /** Returns the normalized request. @throws CommandFailure NOT_ALLOWED, INVALID_ARGUMENT */
  checkNetwork(request: Json): Json;
}

/**
 * @param allowsPrivileged - whether the agent was started with `services:privileged`
 * @param allowsEngine - whether it was started with `services:engine`
 * @param agentPaths - the engine's socket and the state folder of this agent
 */
export function createServiceRules({
  allowsPrivileged,
  allowsEngine = false,
  agentPaths,
}: {
  allowsPrivileged: boolean;
  allowsEngine?: boolean;
  agentPaths: readonly string[];
}): ServiceRules {
  const listSpellings = (path: string): string[] => [
    canonicalizePath(path),
    canonicalizePath(resolveLinks(path)),
  ];
  const protectedPaths = [...enginePaths, ...agentPaths.flatMap(listSpellings)];
  const isEnginePath = (source: string): boolean =>
    listSpellings(source).some((path) =>
      protectedPaths.some((protectedPath) => pathsOverlap(protectedPath, path)),
    );

  const assertAgentAllows = (findings: readonly AccessFinding[]): void => {
    const denial = findDenial(findings, { mayPrivileged: allowsPrivileged, mayControlEngine: allowsEngine });
    if (denial === null) return;
    const { level, summary } = denial;
    if (level === 'invalid') throw notAllowed(summary);
    throw notAllowed(
      `${summary}: this agent does not allow services:${level}${level === 'engine' ? ', and the caller needs the permission service:engine' : ''}`,
    );
  };

  return {
    describeHostAccess: (spec, hostNetworks) =>
      classifyService(spec as Json, { hostNetworks }).map(({ description }) => description),
    check: (spec, hostNetworks, permissions, stored) => {
      const context = { hostNetworks, isEnginePath };
      const findings = classifyWrite(normalizeService(spec), stored as Json | undefined, context);
      assertAgentAllows(findings);
      const denial = findDenial(findings, permissions);
      if (denial)
        throw notAllowed(`${denial.summary}: the caller lacks the permission service:${denial.level}`);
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

function notAllowed(message: string): CommandFailure {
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
