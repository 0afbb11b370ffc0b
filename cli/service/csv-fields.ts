// Parses flag values such as `type=volume,source=a,target=/b`, which Docker reads as a line of CSV.

/**
 * Follows Go's encoding/csv: a field in double quotes may contain commas.
 * @throws Error
 */
const splitCsvFields = (text: string): string[] => {
  const fields = [...text.matchAll(/(?:^|,)(?:"((?:[^"]|"")*)"(?=,|$)|([^",]*)(?=,|$))/g)];
  if (fields.map(([match]) => match).join('') !== text) throw new Error(`${text} has a quote out of place`);
  return fields.map(([, quoted, unquoted = '']) => quoted?.replaceAll('""', '"') ?? unquoted);
};

/** Go's strconv.ParseBool. @throws Error */
export const parseBool = (text: string): boolean => {
  if (/^(1|t|T|TRUE|true|True)$/.test(text)) return true;
  if (/^(0|f|F|FALSE|false|False)$/.test(text)) return false;
  throw new Error(`${JSON.stringify(text)} is not true or false`);
};

/**
 * Go's strconv.ParseUint with base 0, where 0444 is octal.
 * @throws Error
 */
export const parseAnyBase = (text: string): number => {
  const normalized = text.toLowerCase().replace(/^0(?=\d)/, '0o');
  if (!/^(0x[\da-f]+|0b[01]+|0o[0-7]+|\d+)$/.test(normalized))
    throw new Error(`${text} is not a whole number`);
  return Number(normalized);
};

/**
 * Calls the handler of each field. `getDefaultValue` supplies the value of a field without `=`.
 * @throws Error for a field that has no handler
 */
export const parseCsvFields = (
  text: string,
  handlers: Readonly<Record<string, (value: string, name: string) => void>>,
  getDefaultValue: (name: string) => string | null = () => null,
  handleUnknown?: (value: string, name: string) => void,
): void => {
  for (const field of splitCsvFields(text)) {
    const separatorIndex = field.indexOf('=');
    const name = (separatorIndex < 0 ? field : field.slice(0, separatorIndex)).toLowerCase().trim();
    const handle = Object.hasOwn(handlers, name) ? handlers[name] : handleUnknown;
    if (!handle)
      throw new Error(`unexpected ${JSON.stringify(name)}; use ${Object.keys(handlers).sort().join(', ')}`);
    const value = separatorIndex < 0 ? getDefaultValue(name) : field.slice(separatorIndex + 1);
    if (value === null) throw new Error(`${JSON.stringify(field)} must be ${name}=VALUE`);
    handle(value, name);
  }
};
