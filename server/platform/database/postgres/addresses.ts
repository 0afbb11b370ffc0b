// Parses the setting SKEP_DATABASE, which lists the primary and all replicas:
// `postgres://user@first:5432,second:5432/skep`.

/** Returns what is wrong with the address, or null if it is valid. */
export const validateAddress = (url: string): string | null => {
  if (!/^postgres(ql)?:\/\/./.test(url)) return 'use an address such as postgres://skep@db1,db2/skep';
  return /@.*@|#|^[^@]*:\/\/[^@]*[/?][^@]*@/.test(url)
    ? 'encode special characters in the password: @ as %40, / as %2F, ? as %3F, # as %23, % as %25'
    : null;
};

/** Returns one address per host, in order, because the driver accepts only one host. */
export const splitAddresses = (url: string): string[] => {
  const [, prefix = '', hosts = '', suffix = ''] =
    /^(postgres(?:ql)?:\/\/(?:[^@/?]*@)?)([^/?]*)(.*)$/.exec(url) ?? [];
  return hosts.split(',').map((host) => `${prefix}${host}${suffix}`);
};

/** Removes the password, for use in messages. */
export const redactAddress = (url: string): string =>
  url.replace(/^(\w+:\/\/[^:@/?]*):[^@/?]*@/, '$1@').replace(/([?&]password=)[^&]*/, '$1…');
