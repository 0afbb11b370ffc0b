// Replaces the SSH and gRPC packages in the agent's bundle. dockerode imports them, but the agent never calls them.
const throwExcluded = () => {
  throw new Error('SSH and gRPC are not part of the agent; see scripts/build-agent.mjs');
};

module.exports = new Proxy({}, { get: () => throwExcluded });
