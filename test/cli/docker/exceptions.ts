// Where `skep` deliberately differs from docker, and why.

/** These commands change one container on one host. */
export const nonSwarmCommands = ['network connect', 'network disconnect'];

/**
 * Other tests cover these: those of logs, stacks, clusters and recovery, and the `swarm init` test of this
 * suite.
 */
export const testedElsewhere = [
  'service logs',
  'stack config',
  'stack deploy',
  'stack rm',
  'swarm init',
  'swarm join',
  'swarm leave',
  'swarm unlock',
];

export const exceptions: Readonly<Record<string, string>> = {
  'service update --health-start-interval': 'docker takes it and changes nothing; skep sets it',
  'service update --max-concurrent':
    'docker takes it and changes nothing; skep changes a job, and refuses it for other services',
  'network create --config-from': 'refused: such settings belong to one host',
  'network create --config-only': 'refused: such settings belong to one host',
  'config inspect': 'never shows the value, which may be a secret',
  'config inspect --pretty': 'never shows the value, which may be a secret',
  'swarm init --force-new-cluster': 'refused: skep cluster recover does it, and asks first',
  'swarm join --token': 'refused: agents need no token, and others could read it',
  'swarm ca --ca-cert': 'refused: Skep does not carry the private key of a CA',
  'swarm ca --ca-key': 'refused: Skep does not carry the private key of a CA',
};
