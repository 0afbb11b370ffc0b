// Accepts Docker's own ServiceSpec from a caller, for settings that have no input field, and extracts what
// the checks need from it.
import { isDeepStrictEqual } from 'node:util';
import { getAtPath, isObject, type Json } from '../../../shared/json.ts';
import { toLabelList } from '../../../shared/labels.ts';
import { findSensitiveValues, redactFields } from '../../../shared/redact.ts';
import type { FileReference, ServiceSpec } from '../../../shared/service-spec.ts';
import { listSpecNetworks } from '../../../shared/spec-policy/classify.ts';
import { serviceFields } from '../../../shared/spec-policy/fields.ts';
import { optional } from '../../operations/input.ts';
import { diffValues } from '../../platform/changes.ts';
import type { Change } from '../../platform/events/event.ts';
import { invalidInput } from '../../platform/failure.ts';
import { createSpecInputSchema } from '../clusters/object-rules/spec-input.ts';
import {
  emptyOptionsInput,
  type Label,
  type OptionName,
  type ServiceOptionsInput,
  serviceOptions,
} from './options.ts';

/** Environment variables may be secrets, and the spec is stored. */
const rawSpecSchema = createSpecInputSchema(serviceFields).refine(
  (spec: ServiceSpec) => spec.TaskTemplate?.ContainerSpec?.Env === undefined,
  'must not have TaskTemplate.ContainerSpec.Env; use env or setEnv',
);

/** Null if the caller omitted it. */
export const specInputSchema = optional(rawSpecSchema);

/** @throws Failure BAD_USER_INPUT if any of these fields is set together with `spec`. */
export const assertSpecOnly = (fields: Readonly<Record<string, unknown>>): void => {
  const conflicting = Object.entries(fields).find(([, value]) => value !== null);
  if (conflicting)
    throw invalidInput(
      'input.spec',
      `input.spec and input.${conflicting[0]} cannot be used together`,
      `put ${conflicting[0]} into spec`,
    );
};

const toFileReferences = (kind: 'Secret' | 'Config', list: unknown): unknown =>
  (Array.isArray(list) ? (list as FileReference[]) : []).map((entry) => ({
    ref: entry[`${kind}ID`] ?? entry[`${kind}Name`],
    fileName: entry.File?.Name ?? null,
    uid: null,
    gid: null,
    mode: null,
  }));

/**
 * Converts a spec to the equivalent input fields. The result is only for checks and is never sent.
 * @param from the spec that it changes.
 */
export const specToOptions = (spec: ServiceSpec, from: Json = {}): ServiceOptionsInput => {
  const found = Object.entries(serviceOptions).flatMap(([name, { specPath, read }]) => {
    // A list whose entries were all removed counts as empty.
    const value = getAtPath(spec, specPath) ?? (Array.isArray(getAtPath(from, specPath)) ? [] : null);
    if (value == null) return [];
    if (name === 'secrets') return [[name, toFileReferences('Secret', value)]];
    if (name === 'configs') return [[name, toFileReferences('Config', value)]];
    return [[name, read(spec)]];
  });
  const result = {
    ...emptyOptionsInput,
    ...(Object.fromEntries(found) as Pick<ServiceOptionsInput, OptionName>),
  };
  return spec.Networks == null ? result : { ...result, networks: listSpecNetworks(spec) };
};

/** Whether any of the specs changes the task template. */
export const changesTaskTemplate = (...specs: readonly Json[]): boolean =>
  specs.some(({ TaskTemplate }) => isObject(TaskTemplate) && Object.keys(TaskTemplate).length > 0);

/** Returns all labels of a service after an edit, which names only those that differ. */
export const applyLabelEdit = (current: readonly Label[], from: Json, spec: ServiceSpec): Label[] => {
  const [old, desired] = [Object(from.Labels), Object(spec.Labels)] as [object, Record<string, string>];
  return [
    ...current.filter(({ key }) => !Object.hasOwn(old, key) && !Object.hasOwn(desired, key)),
    ...toLabelList(desired),
  ];
};

const paths = Object.values(serviceOptions).map(({ specPath }) => specPath);

const hasField = ({ path }: Change): boolean => paths.some((at) => path === at || path.startsWith(`${at}.`));
const changesSensitiveValues = ({ path, old, new: next }: Change): boolean =>
  !isDeepStrictEqual(findSensitiveValues({ path, old }), findSensitiveValues({ path, old: next }));

/**
 * Returns the changes of an edit that no input field covers. The fields for mounts and networks leave out
 * driver options.
 */
export const diffUnmappedFields = (from: Json, spec: ServiceSpec): Change[] =>
  redactFields(
    diffValues(from, spec).filter((change) => !hasField(change) || changesSensitiveValues(change)),
  );
