// Loads the proxy tunnel lazily, because it pulls in Node's TLS module and most hosts have no proxy.
import type { Agent } from 'node:http';

export async function loadTunnelAgent(url: URL, proxy: URL): Promise<Agent> {
  const { createTunnelAgent } = await import('../../shared/proxy-tunnel.ts');
  return createTunnelAgent(url, proxy);
}
