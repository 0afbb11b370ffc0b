// Refuses new passwords that consist of what a guesser tries first: the account's name, sequences and repetitions
// (NIST SP 800-63B, section 5.1.1.2). Stored passwords are not checked.
import { invalidInput } from '../platform/failure.ts';

const sequences = ['01234567890', 'abcdefghijklmnopqrstuvwxyz', 'qwertyuiop', 'asdfghjkl', 'zxcvbnm'];
const commonWords = ['password', 'admin', 'skep'];
/** A shorter name occurs in good passwords by chance. */
const minWordLength = 3;
const minParts = 6;

const areNeighbours = (a: string, b: string): boolean =>
  sequences.some((sequence) => sequence.includes(a + b) || sequence.includes(b + a));

/** Counts the characters, where a known word, a sequence or a repetition counts only once. */
const countParts = (password: string, name: string): number => {
  const words = [name, ...commonWords].filter(({ length }) => length >= minWordLength);
  const withoutWords = words.reduce((text, word) => text.replaceAll(word, '\0'), password.toLowerCase());
  const characters = [...withoutWords.replace(/(.+?)\1+/gsu, '$1')];
  return characters.filter((character, index) => !areNeighbours(characters[index - 1] ?? '\0', character))
    .length;
};

/**
 * @param name the account's name, in lower case.
 * @throws Failure BAD_USER_INPUT
 */
export const assertStrongPassword = (password: string, name: string): void => {
  if (countParts(password, name) < minParts)
    throw invalidInput(
      'input.password',
      'the password is easy to guess: it is mostly the account’s name, a common word, a sequence or a repetition',
      'use a generated password, or several unrelated words',
    );
};
