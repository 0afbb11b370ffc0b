// Finds a repository by its name or id.
import { Failure } from '../../../../platform/failure.ts';
import type { Repositories, Repository } from './repository.ts';

export const matchesRepository = ({ id, name }: Repository, reference: string): boolean =>
  id === reference || name.toLowerCase() === reference.toLowerCase();

/**
 * @param clusterIds the clusters to search. The caller must be allowed to see them.
 * @throws Failure NOT_FOUND or AMBIGUOUS_REFERENCE
 */
export const findRepository = (
  repositories: Pick<Repositories, 'list'>,
  clusterIds: readonly string[],
  reference: string,
): Repository => {
  const matches = clusterIds
    .flatMap((clusterId) => repositories.list(clusterId))
    .filter((repository) => matchesRepository(repository, reference));
  const [repository, other] = matches;
  if (!repository) throw new Failure('NOT_FOUND', `no repository ${reference}`, 'see: skep repo ls');
  if (other)
    throw new Failure(
      'AMBIGUOUS_REFERENCE',
      `several clusters have a repository ${reference}: ${matches.map(({ id }) => id).join(', ')}`,
      'name the cluster, or use an id',
    );
  return repository;
};
