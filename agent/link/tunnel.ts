// The agent's way through a proxy, loaded only on hosts that have one, because it brings Node's TLS along.
import type { Agent } from 'node:http';

export async function loadTunnelAgent(url: URL, proxy: URL): Promise<Agent> {
  const { createTunnelAgent } = await import('../../shared/proxy-tunnel.ts');
  return createTunnelAgent(url, proxy);
}
