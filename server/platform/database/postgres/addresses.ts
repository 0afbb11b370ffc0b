// The setting SKEP_DATABASE: `postgres://user@first:5432,second:5432/skep`, with the addresses of all copies.

/** What is wrong with an address; null: nothing. */
export const addressProblem = (url: string): string | null => {
  if (!/^postgres(ql)?:\/\/./.test(url)) return 'use an address such as postgres://skep@db1,db2/skep';
  return /@.*@|#|^[^@]*:\/\/[^@]*[/?][^@]*@/.test(url)
    ? 'encode special characters in the password: @ as %40, / as %2F, ? as %3F, # as %23, % as %25'
    : null;
};

/** One address for each host, in the order given: the driver takes only one. */
export const addressesOf = (url: string): string[] => {
  const [, begin = '', hosts = '', end = ''] =
    /^(postgres(?:ql)?:\/\/(?:[^@/?]*@)?)([^/?]*)(.*)$/.exec(url) ?? [];
  return hosts.split(',').map((host) => `${begin}${host}${end}`);
};

/** Without its password, for messages. */
export const shownAddress = (url: string): string =>
  url.replace(/^(\w+:\/\/[^:@/?]*):[^@/?]*@/, '$1@').replace(/([?&]password=)[^&]*/, '$1…');
