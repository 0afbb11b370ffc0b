// Finds what other GraphQL servers accept in a document but Skep does not, so that the error can name the alternative.
import { type ASTNode, type DocumentNode, GraphQLError, OperationTypeNode, visit } from 'graphql';
import { isTypename, listAllRootFields, listRootFields } from './root-fields.ts';

const alternativeByDirective: ReadonlyMap<string, string> = new Map([
  ['defer', 'remove it, or send a second query for the slow fields'],
  ['stream', 'remove it, and request pages with first and after'],
  ['live', 'use a subscription, such as nodeChanged'],
]);

export const findUnsupportedFeatures = (document: DocumentNode): GraphQLError[] => {
  const errors: GraphQLError[] = [];
  const report = (message: string, nodes: ASTNode): void =>
    void errors.push(new GraphQLError(message, { nodes, extensions: { code: 'BAD_USER_INPUT' } }));
  visit(document, {
    Directive: (directive) => {
      const alternative = alternativeByDirective.get(directive.name.value);
      if (alternative) report(`@${directive.name.value} is not supported; ${alternative}`, directive);
    },
    OperationDefinition: (operation) => {
      // The audit record, the locks and the idempotency key of a request apply to a single change.
      if (
        operation.operation === OperationTypeNode.MUTATION &&
        listRootFields(document.definitions, operation).length > 1
      )
        report('a request can contain only one mutation; send a request for each', operation);
      if (operation.operation !== OperationTypeNode.SUBSCRIPTION) return;
      const typename = listAllRootFields(document.definitions, operation).find(isTypename);
      if (typename)
        report(
          'GraphQL does not allow __typename at the root of a subscription; select it inside the subscription’s field',
          typename,
        );
    },
  });
  return errors;
};
