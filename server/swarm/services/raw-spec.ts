// Docker's own ServiceSpec from a caller, for what has no field of its own, and what the checks look at of it.
import { isDeepStrictEqual } from 'node:util';
import { getAtPath, isObject, type Json } from '../../../shared/json.ts';
import { findSensitiveValues, redactFields } from '../../../shared/redact.ts';
import { listSpecNetworks } from '../../../shared/spec-policy/classify.ts';
import { serviceFields } from '../../../shared/spec-policy/fields.ts';
import { optional } from '../../operations/input.ts';
import { diffValues } from '../../platform/changes.ts';
import type { Change } from '../../platform/events/event.ts';
import { Failure } from '../../platform/failure.ts';
import { createSpecInputSchema } from '../clusters/object-rules/spec-input.ts';
import { type Given, type Label, nothingGiven, type OptionName, options } from './options.ts';

const variables = 'TaskTemplate.ContainerSpec.Env';
/** Variables may be secrets, and this is stored. */
const rawSpec = createSpecInputSchema(serviceFields).refine(
  (spec) => getAtPath(spec, variables) === undefined,
  `must not have ${variables}; use env or setEnv`,
);

/** Null: not given. */
export const specInput = optional(rawSpec);

/** @throws Failure BAD_USER_INPUT: two sources for one thing */
export const assertAlone = (fields: Readonly<Record<string, unknown>>): void => {
  const also = Object.entries(fields).find(([, value]) => value !== null);
  if (also)
    throw new Failure(
      'BAD_USER_INPUT',
      `input.spec and input.${also[0]} cannot be used together`,
      `put ${also[0]} into spec`,
    );
};

const files = (kind: 'Secret' | 'Config', list: unknown): unknown =>
  (Array.isArray(list) ? (list as Json[]) : []).map((each) => ({
    ref: each[`${kind}ID`] ?? each[`${kind}Name`],
    fileName: getAtPath(each, 'File.Name') ?? null,
    uid: null,
    gid: null,
    mode: null,
  }));

/** What of it has a field, as if it had been given there: for checks, not to be sent. @param from what it changes */
export const givenOf = (spec: Json, from: Json = {}): Given => {
  const found = Object.entries(options).flatMap(([name, { at, read }]) => {
    // A list of which nothing is left is empty.
    const value = getAtPath(spec, at) ?? (Array.isArray(getAtPath(from, at)) ? [] : null);
    if (value == null) return [];
    if (name === 'secrets') return [[name, files('Secret', value)]];
    if (name === 'configs') return [[name, files('Config', value)]];
    return [[name, read(spec)]];
  });
  const given = { ...nothingGiven, ...(Object.fromEntries(found) as Pick<Given, OptionName>) };
  return spec.Networks == null ? given : { ...given, networks: listSpecNetworks(spec) };
};

/** Whether tasks become other ones by it. */
export const hasTasks = (...specs: readonly Json[]): boolean =>
  specs.some(({ TaskTemplate }) => isObject(TaskTemplate) && Object.keys(TaskTemplate).length > 0);

/** All that a service has after an edit, which names only those that differ. */
export const labelsAfter = (present: readonly Label[], from: Json, spec: Json): Label[] => {
  const [old, wanted] = [Object(from.Labels), Object(spec.Labels)] as [object, Record<string, string>];
  return [
    ...present.filter(({ key }) => !Object.hasOwn(old, key) && !Object.hasOwn(wanted, key)),
    ...Object.entries(wanted).map(([key, value]) => ({ key, value })),
  ];
};

const paths = Object.values(options).map(({ at }) => at);

const hasField = ({ path }: Change): boolean => paths.some((at) => path === at || path.startsWith(`${at}.`));
const changesSensitiveValues = ({ path, old, new: next }: Change): boolean =>
  !isDeepStrictEqual(findSensitiveValues({ path, old }), findSensitiveValues({ path, old: next }));

/** What an edit changes beside the parts that have a field. The fields for mounts and networks leave out driver options. */
export const otherChanges = (from: Json, spec: Json): Change[] =>
  redactFields(
    diffValues(from, spec).filter((change) => !hasField(change) || changesSensitiveValues(change)),
  );
