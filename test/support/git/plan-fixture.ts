// A fixture for followed stacks, with the two queries that plan them.
import { expect } from 'vitest';
import { postGraphQL } from '../../../lab/client.ts';
import { startFollowFixture } from './follow-fixture.ts';

type Fields = Record<string, any>;

export type PlanFixture = Awaited<ReturnType<typeof startPlanFixture>>;

const changeFields = '{ path old new }';
const planFields = `stack hasChanges restarts problems hint warnings { file line path message } clusterWarnings { code message }
  steps { kind name action image restarts problems waits changes ${changeFields} overwrites ${changeFields} }`;

const indexByStack = (plan: Fields | null): Fields | null =>
  plan && { ...plan, stack: Object.fromEntries(plan.stacks.map((item: Fields) => [item.stack, item])) };

export const startPlanFixture = async (options: Parameters<typeof startFollowFixture>[0] = {}) => {
  const fixture = await startFollowFixture(options);
  const { system, cluster } = fixture;
  /** Returns the error in place of the result. A result also has its stacks by name, in `stack`. */
  const query = async (document: string, variables: Fields, key = system.server.adminKey): Promise<any> => {
    const { data, errors } = (await postGraphQL(system.server.url, key, document, variables)).body as Fields;
    return errors ? { code: errors[0].extensions.code, message: errors[0].message } : indexByStack(data.plan);
  };
  const planFollow = (repository: string, input: Fields, key?: string): Promise<any> =>
    query(
      `query($input: PlanFollowInput!) { plan: planFollow(input: $input) { commit { id } stacks {
        stack paths status isRunning isFollowed repositoryVariables newVariables missingVariables plan { ${planFields} }
        requirements { kind name readOnly objectId ownerStack rootReason isApproved obstacle } } } }`,
      { input: { cluster, repository, ...input } },
      key,
    );
  return {
    ...fixture,
    planFollow,
    planRepository: (repository: string, ref: string | null, key?: string): Promise<any> =>
      query(
        `query($cluster: ID!, $repository: ID!, $ref: String) {
          plan: planRepository(cluster: $cluster, repository: $repository, ref: $ref) { commit { id } stacks { ${planFields} } } }`,
        { cluster, repository, ref },
        key,
      ),
    /** Follows the stacks of a plan, and confirms all that it lists. */
    followAsPlanned: async (
      repository: string,
      plan: Fields,
      options: Fields = {},
      input: Fields = {},
    ): Promise<void> => {
      const stacks = plan.stacks.map(({ stack, paths, repositoryVariables, requirements }: Fields) => ({
        stack,
        paths,
        resolveImage: 'NEVER',
        confirmedVariables: repositoryVariables,
        approvals: requirements.map(({ rootReason, isApproved: _, obstacle: __, ...resource }: Fields) => ({
          ...resource,
          root: rootReason !== null,
        })),
        ...options,
      }));
      expect(
        await fixture.perform('followStack', {
          cluster,
          repository,
          commit: plan.commit.id,
          stacks,
          ...input,
        }),
      ).toMatchObject({
        failure: null,
        state: 'SUCCEEDED',
      });
    },
  };
};
