// Parses durations, numbers and choices in flags into the units of a service spec.
import { parseDuration as goDuration } from '../../stack-file/string-formats.ts';
import { parseDuration } from '../values.ts';

/**
 * Accepts a Go duration, also with days, or a bare number of seconds.
 * @returns nanoseconds
 */
export const parseNanoseconds = (text: string): number => {
  const duration = /^[\d.]+$|d/.test(text) ? Math.round(parseDuration(text) * 1e9) : goDuration(text);
  if (duration < 0) throw new Error(`${text} is negative`);
  return duration;
};

export const parseUnsignedInteger = (text: string): number => {
  if (!/^\d+$/.test(text)) throw new Error(`${JSON.stringify(text)} is not a whole number from 0`);
  return Number(text);
};

export const parseInteger = (text: string): number => {
  if (!/^-?\d+$/.test(text)) throw new Error(`${JSON.stringify(text)} is not a whole number`);
  return Number(text);
};

export const parseRatio = (text: string): number => {
  if (!/^(\d+\.?\d*|\.\d+)$/.test(text))
    throw new Error(`${JSON.stringify(text)} is not a number such as 0.5`);
  return Number(text);
};

/** Creates a parser that returns one of the choices in lowercase, as the engine spells them. */
export const oneOf =
  (...choices: readonly string[]) =>
  (text: string): string => {
    const choice = text.toLowerCase().replaceAll('_', '-');
    if (!choices.includes(choice))
      throw new Error(`unknown value ${JSON.stringify(text)}; use ${choices.join(', ')}`);
    return choice;
  };
