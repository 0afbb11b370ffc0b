// Lists the differences between two versions of the GraphQL schema.
import { CriticalityLevel, diff } from '@graphql-inspector/core';
import { buildSchema } from 'graphql';

export type SchemaChange = {
  /** `Type`, `Type.field` or `Type.field.argument`. */
  path: string;
  message: string;
  level: 'breaking' | 'dangerous' | 'safe';
};

const levels = {
  [CriticalityLevel.Breaking]: 'breaking',
  [CriticalityLevel.Dangerous]: 'dangerous',
  [CriticalityLevel.NonBreaking]: 'safe',
} as const;

/** Changes to descriptions are ignored. */
export const diffSchemas = async (before: string, after: string): Promise<readonly SchemaChange[]> =>
  (await diff(buildSchema(before), buildSchema(after)))
    .filter(({ type }) => !type.includes('DESCRIPTION'))
    .map(({ path, message, criticality: { level } }) => ({
      path: path ?? '',
      message,
      level: levels[level],
    }));
