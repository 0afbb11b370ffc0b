// Shared helpers for converting a stack file to Docker specs: scoped names, labels and problem reporting.
import type { Budget } from './limits.ts';
import type { Path } from './value.ts';
import type { VariableLookup } from './variables.ts';

export type Json = { readonly [key: string]: unknown };

export const namespaceLabel = 'com.docker.stack.namespace';
export const imageLabel = 'com.docker.stack.image';

export type ConversionContext = {
  stack: string;
  budget: Budget;
  getVariable: VariableLookup;
  report(path: Path, message: string): void;
  warn(path: Path, message: string): void;
};

/** Returns the Docker name of the object at `key`. An explicit `name` gets no stack prefix. */
export const toScopedName = (
  { stack }: ConversionContext,
  key: string,
  { name }: { name?: string | undefined } = {},
): string => name || `${stack}_${key}`;

export const withNamespace = ({ stack }: ConversionContext, labels: Record<string, string> = {}): Json => ({
  ...labels,
  [namespaceLabel]: stack,
});

/** Drops the values that Go's `omitempty` omits from JSON. Objects are retained. */
export const omitEmpty = (values: Json): Json =>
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

/** Returns undefined for an empty map, which Go also omits. */
export const omitEmptyMap = (values: Json | undefined): Json | undefined =>
  values && Object.keys(values).length > 0 ? values : undefined;

/** Whether the network name is built into every engine. Such networks never belong to a stack. */
export const isPredefinedNetwork = (network: string): boolean =>
  /^(host|bridge|none|default|container:.*)$/.test(network);
