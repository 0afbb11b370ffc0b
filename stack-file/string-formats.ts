// Parses values that are written as strings: durations, sizes, CPU counts and shell commands.

const nanosecondsPerUnit = {
  h: 3_600_000_000_000n,
  m: 60_000_000_000n,
  s: 1_000_000_000n,
  ms: 1_000_000n,
  us: 1_000n,
  µs: 1_000n,
  μs: 1_000n,
  ns: 1n,
};

/** esbuild does not escape regular expressions, and Node loads a bundle faster if all of it is ASCII. */
const durationPartPattern = /(\d+\.?\d*|\.\d+)(ms|us|\u00b5s|\u03bcs|ns|h|m|s)/g;

/** No real duration, size or number is longer, and the patterns below backtrack on long runs of digits. */
const maxNumberLength = 100;

/**
 * Go's time.ParseDuration.
 * @returns nanoseconds
 */
export const parseDuration = (text: string): number => {
  const [, sign, rest = ''] = /^([-+]?)(.*)$/s.exec(text) ?? [];
  if (rest === '0') return 0;
  const parts = [...rest.slice(0, maxNumberLength).matchAll(durationPartPattern)];
  if (rest === '' || parts.map(([part]) => part).join('') !== rest)
    throw new Error(`${JSON.stringify(text)} is not a duration such as 30s or 1m30s`);
  const total = parts.reduce((sum, [, amount = '', unit]) => {
    const [whole = '', fraction = ''] = amount.split('.');
    const size = nanosecondsPerUnit[unit as keyof typeof nanosecondsPerUnit];
    return sum + BigInt(whole || 0) * size + (BigInt(fraction || 0) * size) / 10n ** BigInt(fraction.length);
  }, 0n);
  return Number(sign === '-' ? -total : total);
};

/** Formats a duration as Go does: 1m30s. */
export const formatGoDuration = (nanoseconds: number): string => {
  if (nanoseconds === 0) return '0s';
  if (nanoseconds < 0) return `-${formatGoDuration(-nanoseconds)}`;
  for (const [unit, size] of [
    ['ns', 1],
    ['µs', 1e3],
    ['ms', 1e6],
  ] as const)
    if (nanoseconds < (size === 1e6 ? 1e9 : size * 1_000)) return `${nanoseconds / size}${unit}`;
  const total = BigInt(nanoseconds);
  const [hours, minutes] = [
    total / nanosecondsPerUnit.h,
    (total % nanosecondsPerUnit.h) / nanosecondsPerUnit.m,
  ];
  const seconds = Number(total % nanosecondsPerUnit.m) / 1e9;
  return `${hours > 0n ? `${hours}h` : ''}${hours > 0n || minutes > 0n ? `${minutes}m` : ''}${seconds}s`;
};

/** Returns bytes. All units are powers of 1024: https://github.com/docker/go-units/blob/master/size.go */
export const parseSize = (text: string): number => {
  const [, amount, unit = ''] =
    /^([+]?(?:\d+\.?\d*|\.\d+)(?:e[-+]?\d+)?) ?(b|[kmgtp](?:i?b)?)?$/i.exec(text.slice(0, maxNumberLength)) ??
    [];
  if (amount === undefined || text.length > maxNumberLength)
    throw new Error(`${JSON.stringify(text)} is not a size such as 512M`);
  return Math.trunc(Number(amount) * 1_024 ** Math.max(0, ' kmgtp'.indexOf(unit.charAt(0).toLowerCase())));
};

/** Parses `0.5`, `1/4` or `1e-1` into billionths of a CPU. */
export const parseCpus = (text: string): number => {
  const invalidError = new Error(`${JSON.stringify(text)} is not a number of processors such as 0.5`);
  const [, sign, whole = '', fraction = '', exponent = '0', divisor = '1'] =
    /^([-+]?)(\d*)(?:\.(\d*))?(?:e([-+]?\d{1,2}))?(?:\/(\d+))?$/i.exec(
      text.length > maxNumberLength ? '' : text,
    ) ?? [];
  if (whole + fraction === '' || BigInt(divisor) === 0n || (divisor !== '1' && /[.e]/i.test(text)))
    throw invalidError;
  const power = Number(exponent) - fraction.length + 9;
  const numerator = BigInt(whole + fraction) * 10n ** BigInt(Math.max(0, power));
  const denominator = BigInt(divisor) * 10n ** BigInt(Math.max(0, -power));
  if (numerator % denominator !== 0n)
    throw new Error(`${text} processors are too precise; use at most 9 decimal places`);
  return Number(numerator / denominator) * (sign === '-' ? -1 : 1);
};

/**
 * Follows google/shlex, which Docker uses: variables are not expanded, and # at the start of a word starts a
 * comment.
 */
export const splitShellWords = (text: string): string[] => {
  const words: string[] = [];
  let word: string | null = null;
  let quote = '';
  for (let index = 0; index < text.length; index += 1) {
    const char = text.charAt(index);
    if (quote === "'" || (quote === '"' && char !== '\\')) {
      if (char === quote) quote = '';
      else word += char;
    } else if (char === '\\') {
      index += 1;
      if (index === text.length) throw new Error('ends with a backslash');
      word = (word ?? '') + text.charAt(index);
    } else if (char === '"' || char === "'") {
      quote = char;
      word ??= '';
    } else if (/[ \t\r\n]/.test(char)) {
      if (word !== null) words.push(word);
      word = null;
    } else if (char === '#' && word === null) {
      const end = text.indexOf('\n', index);
      index = end === -1 ? text.length : end;
    } else word = (word ?? '') + char;
  }
  if (quote !== '') throw new Error(`has a ${quote} without its end`);
  return word === null ? words : [...words, word];
};
