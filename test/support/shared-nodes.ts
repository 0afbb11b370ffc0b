// A swarm whose workers are changed by the keys alice, bob and carol, and by docker.
import { type DrainFixture, startDrainFixture } from './drain-fixture.ts';
import { waitForAgents } from './operations.ts';
import type { PerformResult } from './perform.ts';

export type Caller = { name: string; perform(mutation: string, input: object): Promise<PerformResult> };
export type SharedNodes = Awaited<ReturnType<typeof startSharedNodes>>;

const createCaller = async (lab: DrainFixture, name: string): Promise<Caller> => {
  const { createApiKey } = await lab.system.graphql(
    'mutation ($name: String!) { createApiKey(input: { name: $name, role: ADMIN }) { key } }',
    { name },
  );
  return { name, perform: (mutation, input) => lab.perform(mutation, { ...input }, createApiKey.key) };
};

export const startSharedNodes = async (options: Parameters<typeof startDrainFixture>[0] = {}) => {
  const lab = await startDrainFixture(options);
  const { system } = lab;
  return {
    ...lab,
    alice: await createCaller(lab, 'alice'),
    bob: await createCaller(lab, 'bob'),
    carol: await createCaller(lab, 'carol'),
    /** Returns lines such as `alice DRAIN bad RAM`. */
    listRequests: async (ref: string): Promise<string[]> => {
      const { node } = await system.graphql(
        'query ($ref: NodeRef!) { node(ref: $ref) { availabilityRequests { actor { name } availability reason } } }',
        { ref },
      );
      return node.availabilityRequests.map(({ actor, availability, reason }: any) =>
        [actor.name, availability, reason].join(' ').trim(),
      );
    },
    restartServer: async (whileDown?: () => Promise<unknown>): Promise<void> => {
      await system.server.stop();
      await whileDown?.();
      await system.server.start();
      await waitForAgents(system.graphql);
    },
  };
};
