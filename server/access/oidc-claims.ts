// Reads a user's groups from the provider's claims, and explains for the log why there are none.
import * as z from 'zod';
import { getAtPath } from '../../shared/json.ts';

type Claims = Readonly<Record<string, unknown>>;

/** `noGroupsReason` includes the remedy, and is null if there are groups. */
export type ClaimedGroups = { groups: readonly string[]; noGroupsReason: string | null };

const groupsClaimSchema = z.union([z.array(z.string()), z.string().transform((group) => [group])]);

/** A claim's own name can contain dots, such as `https://example.org/groups`, so it goes before a path. */
export const findClaim = (claims: Claims, name: string): unknown => claims[name] ?? getAtPath(claims, name);

const explainNoGroups = (claims: Claims, groupsClaim: string): string => {
  // https://learn.microsoft.com/security/zero-trust/develop/configure-tokens-group-claims-app-roles
  if (getAtPath(claims, `_claim_names.${groupsClaim}`) !== undefined || claims.hasgroups)
    return 'the user has too many groups for a token, so the provider sent none. In Entra ID, send only the groups that are assigned to the application';
  const remedy =
    groupsClaim === 'groups'
      ? 'Configure it to list them in this claim. Dex and Authelia also need the scope groups: SKEP_OIDC_SCOPES=openid profile email groups'
      : 'Configure it to add this claim to the ID token or to userinfo, or set SKEP_OIDC_GROUPS_CLAIM to one of the received claims';
  return `the provider sent no groups. ${remedy}`;
};

/** @throws Error if the claim has another type. */
export const readGroups = (claims: Claims, groupsClaim: string): ClaimedGroups => {
  // Anyone can enter such an address. Amazon Cognito sends the flag as text.
  if (groupsClaim === 'email' && String(claims.email_verified) === 'false')
    return {
      groups: [],
      noGroupsReason:
        'the provider calls the email address unverified (email_verified). Verify the address there, or set SKEP_OIDC_GROUPS_CLAIM to another claim',
    };
  const { data: groups } = groupsClaimSchema.safeParse(findClaim(claims, groupsClaim) ?? []);
  if (!groups) throw new Error(`the claim ${groupsClaim} is not a list of texts`);
  return { groups, noGroupsReason: groups.length === 0 ? explainNoGroups(claims, groupsClaim) : null };
};
