// Parses query parameters as the engine does: versions, booleans and filters.
import { ApiError } from './api-error.ts';
import type { EngineProfile } from './engine-versions.ts';
import { isJsonObject } from './json-fields.ts';

/** @throws ApiError 400 with Go's message if `version` is not an unsigned integer. */
export const parseVersion = (query: URLSearchParams, kind: string): number => {
  const text = query.get('version') ?? '';
  if (/^\d{1,20}$/.test(text)) return Number(text);
  throw new ApiError(
    400,
    `invalid ${kind} version '${text}': strconv.ParseUint: parsing ${JSON.stringify(text)}: invalid syntax`,
  );
};

/** Follows moby's rule for booleans in a query: every value except these is true. */
export const parseFlag = (query: URLSearchParams, name: string): boolean =>
  !['', '0', 'no', 'false', 'none'].includes((query.get(name) ?? '').trim().toLowerCase());

/** The filters of a list request, by name. Any of a filter's values may match. */
export type Filters = ReadonlyMap<string, readonly string[]>;

const createInvalidFilterError = (profile: EngineProfile, text: string): ApiError =>
  profile.strictBody
    ? new ApiError(400, 'invalid filter')
    : new ApiError(500, `invalid character '${text.charAt(0)}' looking for beginning of value`);

/**
 * Parses `filters`, either as `{"name":["v"]}` or in the legacy form `{"name":{"v":true}}`.
 * @throws ApiError if it is not JSON or has a name that is not in `validNames`.
 */
export const parseFilters = (
  profile: EngineProfile,
  query: URLSearchParams,
  validNames: readonly string[] | 'any',
): Filters => {
  const text = query.get('filters') ?? '';
  const filters = new Map<string, string[]>();
  if (text === '') return filters;
  let parsed: unknown;
  try {
    parsed = JSON.parse(text);
  } catch {
    throw createInvalidFilterError(profile, text);
  }
  if (!isJsonObject(parsed)) throw createInvalidFilterError(profile, text);
  for (const [name, values] of Object.entries(parsed)) {
    if (validNames !== 'any' && !validNames.includes(name)) {
      throw new ApiError(400, `${profile.strictBody ? 'invalid' : 'Invalid'} filter '${name}'`);
    }
    const list = Array.isArray(values) ? values : isJsonObject(values) ? Object.keys(values) : [];
    filters.set(
      name,
      list.filter((value) => typeof value === 'string'),
    );
  }
  return filters;
};

/** @param filter a value of the filter `label`: a key, or `key=value`. */
export const hasLabel = (labels: Readonly<Record<string, unknown>>, filter: string): boolean => {
  const separator = filter.indexOf('=');
  const key = separator < 0 ? filter : filter.slice(0, separator);
  return Object.hasOwn(labels, key) && (separator < 0 || labels[key] === filter.slice(separator + 1));
};
