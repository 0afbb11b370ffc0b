// Keeps the introspection readable for libraries that implement an older edition of the GraphQL specification.
import { DirectiveLocation, GraphQLDirective, GraphQLSchema } from 'graphql';

/**
 * graphql-js allows `@deprecated` on directives, a location that no published edition has. Libraries such as Python's
 * graphql-core refuse a whole schema for an unknown location, and Skep deprecates no directive.
 */
export const omitDraftLocations = (schema: GraphQLSchema): GraphQLSchema =>
  new GraphQLSchema({
    ...schema.toConfig(),
    directives: schema.getDirectives().map(
      (directive) =>
        new GraphQLDirective({
          ...directive.toConfig(),
          locations: directive.locations.filter(
            (location) => location !== DirectiveLocation.DIRECTIVE_DEFINITION,
          ),
        }),
    ),
  });
