// Translates sslmode and sslrootcert of a PostgreSQL address for the driver, which gives some of them another meaning.

const tlsParameters = ['ssl', 'sslmode', 'sslrootcert', 'sslcert', 'sslkey', 'sslnegotiation'];

/** The connection strings to try for one address, in order. */
export const connectionStringsFor = (address: string): string[] => {
  const query = new URLSearchParams(/\?(.*)$/.exec(address)?.[1]);
  const parameters = Object.fromEntries(query);
  const { sslmode, sslrootcert } = parameters;
  // Of a repeated parameter the driver uses the last value, so the rest of the address can stay as it was encoded.
  const override = (text: string): string => `${address}${address.includes('?') ? '&' : '?'}${text}`;

  // Like psql, encrypt if PostgreSQL can, without checking its certificate.
  if (!tlsParameters.some((name) => query.has(name)) && !process.env.PGSSLMODE)
    return [override('uselibpqcompat=true&sslmode=prefer'), address];
  if (sslrootcert === 'system')
    return [override(sslmode === 'disable' ? 'sslrootcert=' : 'sslrootcert=&sslmode=verify-full')];
  // Anyone can get a certificate from a public CA, so only a private CA makes the name check unnecessary.
  if (sslmode === 'verify-ca') return [override(sslrootcert ? 'uselibpqcompat=true' : 'sslmode=verify-full')];
  // Unlike psql, these modes check the certificate: existing installations rely on that protection.
  if ((sslmode === 'prefer' || sslmode === 'require') && parameters.uselibpqcompat !== 'true')
    return [override('sslmode=verify-full')];
  return [address];
};
