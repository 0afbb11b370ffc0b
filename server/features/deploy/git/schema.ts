// The git slice's part of the GraphQL schema.
import './schema/commit.ts';
import './schema/repository.ts';
import './schema/repository-mutations.ts';
import './schema/deployed-commits.ts';
import './schema/follow-inputs.ts';
import './schema/follow-mutations.ts';
import './schema/git-source.ts';
import './schema/repository-plan.ts';
import './schema/follow-plan.ts';
