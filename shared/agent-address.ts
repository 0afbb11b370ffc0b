// The address that agents dial.

/**
 * Adds the path that users tend to omit: `wss://skep.example.org:4000` becomes
 * `wss://skep.example.org:4000/agent`.
 */
export const withAgentPath = (url: string): string => (/^wss?:\/\/[^/?#]+$/.test(url) ? `${url}/agent` : url);
