// Replaces the packages for SSH and image builds in the agent's bundle. dockerode imports them, but the agent never calls them.
const throwExcluded = () => {
  throw new Error('SSH and image builds are not part of the agent; see scripts/build-agent.mjs');
};

module.exports = new Proxy({}, { get: () => throwExcluded });
