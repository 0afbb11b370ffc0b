// Parses a JSON request body as each engine version does, with Go's error messages.
import { ApiError } from './api-error.ts';
import type { EngineProfile } from './engine-versions.ts';
import { isJsonObject, type JsonObject } from './json-fields.ts';

/** Returns the index after the first JSON object, or the length of the text if the object is never closed. */
const findObjectEnd = (text: string): number => {
  let depth = 0;
  let isInString = false;
  for (let index = 0; index < text.length; index += 1) {
    const char = text[index];
    if (isInString && char === '\\') index += 1;
    else if (char === '"') isInString = !isInString;
    else if (!isInString && char === '{') depth += 1;
    else if (!isInString && char === '}') {
      depth -= 1;
      if (depth === 0) return index + 1;
    }
  }
  return text.length;
};

const formatSyntaxError = (text: string): string => {
  if (!text.startsWith('{')) return `invalid character '${text.charAt(0)}' looking for beginning of value`;
  return `invalid character '${text.slice(1).trim().charAt(0)}' looking for beginning of object key string`;
};

/**
 * Parses a body that must be a JSON object.
 * @param goType the Go type that the endpoint expects, for the error message about any other value.
 * @throws ApiError 400 if the body is invalid.
 */
export const parseBody = (profile: EngineProfile, body: string, goType: string): JsonObject => {
  const prefix = profile.strictBody ? 'invalid JSON: ' : '';
  const text = body.trim();
  if (text === '') {
    if (profile.strictBody) return {};
    throw new ApiError(400, 'got EOF while reading request body');
  }
  const end = text.startsWith('{') ? findObjectEnd(text) : text.length;
  let parsed: unknown;
  try {
    parsed = JSON.parse(text.slice(0, end));
  } catch {
    throw new ApiError(400, prefix + formatSyntaxError(text));
  }
  if (end < text.length && profile.strictBody) throw new ApiError(400, 'unexpected content after JSON');
  if (isJsonObject(parsed)) return parsed;
  const kind = Array.isArray(parsed) ? 'array' : typeof parsed === 'boolean' ? 'bool' : typeof parsed;
  throw new ApiError(400, `${prefix}json: cannot unmarshal ${kind} into Go value of type ${goType}`);
};
