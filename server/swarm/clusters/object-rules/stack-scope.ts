// The stack that a service belongs to, by docker's label.
import { namespaceLabel } from '../../../../stack-file/converting.ts';
import type { Actor } from '../../../audit/actor.ts';

type Labelled = { labels: readonly { key: string; value: string }[] };

export const stackNamed = ({ labels }: Labelled): string | null =>
  labels.find(({ key }) => key === namespaceLabel)?.value ?? null;

/** @param stacks that a caller is limited to; null: none, so all services are meant. */
export const isInStacks = (stacks: readonly string[] | null, service: Labelled): boolean => {
  const name = stackNamed(service);
  return stacks === null || (name !== null && stacks.includes(name));
};

/** Who asks, and the services that are known: what every resolver has. */
type Sight = {
  holders: { stacksOf(actor: Actor): readonly string[] | null };
  requester: { actor: Actor };
  state: { service(clusterId: string, id: string): Labelled | null | undefined };
};
type Found = { clusterId: string; services: readonly { id: string }[] };

/** Networks, secrets and configs as the caller sees them: a key for stacks only theirs, and of their users only its own. */
export const seenByStack = <Of extends Found>(
  { holders, requester, state }: Sight,
  all: readonly Of[],
  labelsOf: (one: Of) => Readonly<Record<string, string>>,
): Of[] => {
  const stacks = holders.stacksOf(requester.actor);
  if (stacks === null) return [...all];
  return all
    .filter((one) => stacks.includes(labelsOf(one)[namespaceLabel] ?? ''))
    .map((one) => ({
      ...one,
      services: one.services.filter(({ id }) => {
        const service = state.service(one.clusterId, id);
        return service != null && isInStacks(stacks, service);
      }),
    }));
};
