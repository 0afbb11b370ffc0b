// What a token may not do although its person may. The token of `skep login` has fewer limits than a frontend's.
import { cliClientId } from '../../../shared/oauth.ts';
import type { Actor } from '../../audit/actor.ts';
import type { Grants } from '../grants.ts';
import type { Permission } from '../permissions.ts';

/** These give out credentials, with which a page could keep its access after the token has ended. */
const withheldFromFrontends: readonly Permission[] = ['key:admin', 'secret:reveal'];

type TokenHolder = { client?: Actor['client'] | null };

const isFrontend = ({ client }: TokenHolder): boolean => client != null && client !== cliClientId;

/** Other caches are keyed by the identity of a list of grants, so each list is narrowed only once. */
const frontendGrants = new WeakMap<Grants, Grants>();

/** Returns the person's grants as they apply to an actor or session. */
export const narrowGrants = (grants: Grants, holder: TokenHolder): Grants => {
  if (!isFrontend(holder)) return grants;
  const narrowed =
    frontendGrants.get(grants) ?? grants.map((grant) => ({ ...grant, withheld: withheldFromFrontends }));
  frontendGrants.set(grants, narrowed);
  return narrowed;
};

/** Returns the hint for a missing permission that no grant could give to this actor, or null. */
export const findWithheldHint = (actor: Actor, permissions: readonly string[]): string | null => {
  const withheld = isFrontend(actor) && withheldFromFrontends.find((name) => permissions.includes(name));
  return withheld ? `a frontend’s token never has ${withheld}; use Skep’s console or skep login` : null;
};
