// The versions of Node that Skep supports.

/** For the checkout, the server, the CLI and the client. It matches `engines` in package.json. */
export const minNodeMajor = 26;

/**
 * Agents update themselves on the Node that their host has, and 32-bit ARM has none after 22. Releases from 21.0 to 22.2
 * lack `process.getBuiltinModule`.
 */
export const agentNodeRange = '^20.19 || >=22.3';
