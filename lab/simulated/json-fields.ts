// Reads typed fields from untrusted JSON.

export type JsonObject = Record<string, unknown>;

export const isJsonObject = (value: unknown): value is JsonObject =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** Returns the object at `key`, or an empty object if it is missing or has another type. */
export const getObject = (source: JsonObject, key: string): JsonObject => {
  const value = source[key];
  return isJsonObject(value) ? value : {};
};

/**
 * Returns the string at `key`. If it is missing or has another type, returns an empty string, like Go's zero
 * value.
 */
export const getString = (source: JsonObject, key: string): string => {
  const value = source[key];
  return typeof value === 'string' ? value : '';
};

/** Returns the number at `key`. If it is missing or has another type, returns 0, like Go's zero value. */
export const getNumber = (source: JsonObject, key: string): number => {
  const value = source[key];
  return typeof value === 'number' ? value : 0;
};

/** Returns the strings in the array at `key`. */
export const getStrings = (source: JsonObject, key: string): string[] => {
  const value = source[key];
  return Array.isArray(value) ? value.filter((item) => typeof item === 'string') : [];
};
