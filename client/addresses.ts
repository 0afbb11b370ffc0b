// The server addresses, which are tried in order.

export type Addresses = {
  readonly count: number;
  current(): URL;
  /** Marks an address as unreachable and moves on to the next one. */
  markFailed(address: URL): void;
};

/** @throws TypeError if an address is invalid */
export const createAddresses = (urls: string): Addresses => {
  const addresses = urls.split(',').map((entry) => {
    const text = entry.trim();
    // 'localhost:4000' would be a URL with the scheme localhost.
    if (!/^https?:\/\//i.test(text) || !URL.canParse(text))
      throw new TypeError(`'${text}' is not a valid server URL. Example: https://skep.example.org`);
    const url = new URL(text);
    if (url.pathname === '/') url.pathname = '/graphql';
    return url;
  });
  const [first] = addresses as [URL];
  let index = 0;
  const current = (): URL => addresses[index] ?? first;
  return {
    count: addresses.length,
    current,
    markFailed: (address) => {
      // Another request may already have moved on from this address.
      if (address === current()) index = (index + 1) % addresses.length;
    },
  };
};
