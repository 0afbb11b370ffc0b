// Lists the fields that an account may select while it lacks a second factor that the server requires.
import {
  type DocumentNode,
  type GraphQLSchema,
  getNamedType,
  isLeafType,
  TypeInfo,
  visit,
  visitWithTypeInfo,
} from 'graphql';

const rootTypes: ReadonlySet<string> = new Set(['Query', 'Mutation', 'Subscription']);
const rootFields: ReadonlySet<string> = new Set(['__typename', 'viewer', 'addSecondFactor']);
/** An operation also leads to other types, such as its cluster with all nodes. */
const nestedTypes: ReadonlySet<string> = new Set([
  'Grant',
  'Actor',
  'Warning',
  'Failure',
  'Subject',
  'NextStep',
  'StepView',
  'MutationCall',
]);

/** Whether the whole document only reads the viewer or adds its second factor. */
export const isSecondFactorSetup = (schema: GraphQLSchema, document: DocumentNode): boolean => {
  const typeInfo = new TypeInfo(schema);
  let isAllowed = true;
  visit(
    document,
    visitWithTypeInfo(typeInfo, {
      Field: ({ name }) => {
        const type = getNamedType(typeInfo.getType());
        isAllowed &&= rootTypes.has(typeInfo.getParentType()?.name ?? '')
          ? rootFields.has(name.value)
          : isLeafType(type) || nestedTypes.has(type?.name ?? '');
      },
    }),
  );
  return isAllowed;
};
