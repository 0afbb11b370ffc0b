// Finds the variables of `skep api` that the operation does not declare. A GraphQL server ignores them.
import { type OperationDefinitionNode, OperationTypeNode } from 'graphql';
import { toSingleLine } from '../shared/printable.ts';
import { suggestName } from '../shared/similar-names.ts';
import { usageError } from './cli-error.ts';

const minAbbreviationLength = 3;

const normalizeName = (name: string): string => name.toLowerCase().replace(/[^a-z0-9]/g, '');

/** Ignores case and separators, and accepts a typo or an abbreviation. */
const findSimilarName = (name: string, candidates: readonly string[]): string | undefined => {
  const normalized = normalizeName(name);
  const closest = suggestName(normalized, candidates.map(normalizeName));
  return candidates.find((candidate) =>
    closest === null
      ? normalized.length >= minAbbreviationLength && normalizeName(candidate).startsWith(normalized)
      : normalizeName(candidate) === closest,
  );
};

/**
 * @returns a warning for each undeclared variable.
 * @throws CliError if a mutation would run without a value that was probably misspelled, such as that of `$dryRun`.
 */
export const checkVariables = (
  { operation, variableDefinitions = [] }: OperationDefinitionNode,
  variables: Record<string, unknown>,
): string[] => {
  const declared = variableDefinitions.map(({ variable }) => variable.name.value);
  // A variable with a default counts as unset, because the default would replace the misspelled value.
  const unset = declared.filter((name) => !Object.hasOwn(variables, name) || variables[name] === null);
  return Object.keys(variables)
    .filter((name) => !declared.includes(name))
    .map((name) => {
      const problem = `The ${operation} does not declare the variable ${toSingleLine(name)}`;
      const intended = findSimilarName(name, unset);
      if (intended && operation === OperationTypeNode.MUTATION)
        throw usageError(`${problem}, so it was not sent.`, `Did you mean ${intended}?`);
      const suggestion = intended ?? findSimilarName(name, declared);
      return `Warning: ${problem}, so its value is ignored.${suggestion ? ` Did you mean ${suggestion}?` : ''}`;
    });
};
