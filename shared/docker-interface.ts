// Recognises the network interfaces that Docker creates.

/** Other hosts cannot reach a host at the address of such a bridge or container link. */
export const isDockerInterface = (name: string): boolean => /^(docker|br-|veth)/.test(name);
