// The versions of Node that Skep supports.

/** For the checkout, the server and the CLI. It matches `engines` in package.json. */
export const minNodeMajor = 26;

/**
 * For the agent and the client. Agents update themselves on the Node that their host has, and 32-bit ARM has none after
 * 22. The client runs inside programs that were written against earlier releases. Node 21.0 to 22.2 lack
 * `process.getBuiltinModule`.
 */
export const agentAndClientNodeRange = '^20.19 || >=22.3';
