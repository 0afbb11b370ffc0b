// What the parts of the conversion share: the stack's names, and telling what is wrong with its line.
import type { Budget } from './limits.ts';
import type { Path } from './value.ts';

export type Json = { readonly [key: string]: unknown };

export const namespaceLabel = 'com.docker.stack.namespace';
export const imageLabel = 'com.docker.stack.image';

export type Converting = {
  stack: string;
  budget: Budget;
  tell(path: Path, message: string): void;
  warn(path: Path, message: string): void;
};

/** The name of what the file calls `key`: one of its own has no prefix. */
export const nameOf = (
  { stack }: Converting,
  key: string,
  { name }: { name?: string | undefined } = {},
): string => name || `${stack}_${key}`;

export const withNamespace = ({ stack }: Converting, labels: Record<string, string> = {}): Json => ({
  ...labels,
  [namespaceLabel]: stack,
});

/** Without what Go leaves out of JSON as empty; an object stays. */
export const filled = (values: Json): Json =>
  Object.fromEntries(
    Object.entries(values).filter(
      ([, value]) =>
        value != null &&
        value !== '' &&
        value !== 0 &&
        value !== false &&
        !(Array.isArray(value) && value.length === 0),
    ),
  );

/** A map that is empty is left out too. */
export const filledMap = (values: Json | undefined): Json | undefined =>
  values && Object.keys(values).length > 0 ? values : undefined;

/** Names that every engine gives a meaning to; no stack has them. */
export const isPredefined = (network: string): boolean =>
  /^(host|bridge|none|default|container:.*)$/.test(network);
