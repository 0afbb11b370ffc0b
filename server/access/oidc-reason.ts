// Describes for the log why the provider's response was rejected, without including its content. The
// library's errors carry tokens, bodies and claims, and parser errors quote them.
import { getAtPath } from '../../shared/json.ts';

type ErrorFields = { code?: unknown; error?: unknown; claim?: unknown; cause?: unknown };

/** Accepts only a protocol token such as `invalid_client`, because the provider could send anything. */
const toSafeToken = (value: unknown): string | null =>
  typeof value === 'string' && /^[\w.-]{1,40}$/.test(value) ? value : null;

/** Yields the error and its causes. */
function* walkCauses(error: unknown): Generator<object> {
  let remaining = 5;
  for (
    let current = error;
    current !== null && typeof current === 'object' && remaining > 0;
    remaining -= 1
  ) {
    yield current;
    current = 'cause' in current ? current.cause : null;
  }
}

const maxIssuerLength = 200;

/** Names the two values of a mismatch that the administrator must fix, with the remedy. Neither is a secret. */
const describeMismatch = (details: object): string | null => {
  const { attribute, expected, alg }: Record<string, unknown> = { ...details };
  const issuer = attribute === 'issuer' && URL.parse(String(getAtPath(details, 'body.issuer')));
  if (issuer)
    return `expected the issuer ${expected}, received ${issuer.href.slice(0, maxIssuerLength)}. SKEP_OIDC_ISSUER must match exactly, including a final slash`;
  const algorithm = toSafeToken(alg ?? getAtPath(details, 'header.alg'));
  return algorithm !== null && /^(HS\d+|none)$/.test(algorithm)
    ? `expected a signature with a public key, such as RS256, received ${algorithm}. Select a signing key for this client at the provider`
    : null;
};

export const describeOidcError = (error: unknown): string => {
  const parts = [...walkCauses(error)].flatMap((cause) => {
    const { code, error: oauthError, claim }: ErrorFields = cause;
    const message =
      cause instanceof Error && (typeof code === 'string' || cause === error) ? cause.message : null;
    return [message, toSafeToken(oauthError), toSafeToken(claim), describeMismatch(cause)].filter(
      (part) => part !== null,
    );
  });
  return [...new Set(parts)].join(': ');
};
