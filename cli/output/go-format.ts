// Formats values as Go prints them: `[a b]`, `map[a:1]`.

export const formatGoValue = (value: unknown): string => {
  if (value === null || value === undefined) return '';
  if (Array.isArray(value)) return `[${value.map(formatGoValue).join(' ')}]`;
  if (typeof value !== 'object') return String(value);
  return `map[${Object.entries(value)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([key, entry]) => `${key}:${formatGoValue(entry)}`)
    .join(' ')}]`;
};

/** Implements the verbs of fmt.Sprintf that templates commonly use. */
export const printf = (format: string, ...values: readonly unknown[]): string => {
  const remaining = [...values];
  return format.replace(/%(-?)(0?)(\d*)(?:\.(\d+))?([a-z%])/gi, (match, minus, zero, width, digits, verb) => {
    if (verb === '%') return '%';
    const value = remaining.shift();
    const text =
      verb === 'q'
        ? JSON.stringify(formatGoValue(value))
        : verb === 'f'
          ? Number(value).toFixed(digits === undefined ? 6 : Number(digits))
          : verb === 'x'
            ? Number(value).toString(16)
            : /[svdt]/.test(verb)
              ? formatGoValue(value)
              : match;
    const size = Number(width);
    return minus ? text.padEnd(size) : text.padStart(size, zero || ' ');
  });
};
