// SKEP_TRUSTED_PROXIES: the proxies whose X-Forwarded-For counts.
import proxyAddr from 'proxy-addr';
import * as z from 'zod';
import { getErrorMessage } from '../../shared/error-message.ts';

/** @param hop 0 for the peer of the connection, 1 for the proxy before that, and so on. */
export type IsTrustedProxy = (address: string, hop: number) => boolean;

/** Addresses, subnets and the named ranges of proxy-addr, separated by commas or spaces. An empty list counts as unset. */
export const trustedProxiesSchema = z.string().transform((text, context): IsTrustedProxy | undefined => {
  const entries = text.toLowerCase().match(/[^,\s]+/g);
  try {
    return entries ? proxyAddr.compile(entries) : undefined;
  } catch (error) {
    context.addIssue({
      code: 'custom',
      message: `${getErrorMessage(error)}. Use addresses or subnets such as 127.0.0.1,10.0.0.0/8`,
    });
    return z.NEVER;
  }
});
