// The git slice's part of the GraphQL schema.
import './schema/commit.ts';
import './schema/repository.ts';
import './schema/repository-mutations.ts';
