// A new root field fails here until the tables of the access tests have a rule for it.
import { describe, expect, it } from 'vitest';
import { readRules } from './grants/rules.ts';
import { matrix } from './matrix.ts';
import { mutationInputs } from './mutation-inputs.ts';
import { listRootFields, rootTypes } from './selections.ts';

describe.each(rootTypes)('every field of %s', (root) => {
  const fields = listRootFields(root);
  const names = fields.map(({ name }) => name).sort();

  it('is in the permission matrix, with the permission in its description', () => {
    expect(Object.keys(matrix[root]).sort()).toEqual(names);
    for (const { name, description } of fields)
      expect(description, name).toMatch(
        new RegExp(`Permission: ${matrix[root][name]?.permission ?? 'none but a valid key'}\\.$`),
      );
  });

  it('has a rule for grants', () => {
    expect(Object.keys(root === 'Mutation' ? mutationInputs : readRules[root]).sort()).toEqual(names);
  });
});
