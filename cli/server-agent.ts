// The HTTP agent of `skep` for TLS and proxies. It hands a socket to a request only after the certificate is verified.
import { once } from 'node:events';
import type { Agent, ClientRequest } from 'node:http';
import type { Socket } from 'node:net';
import { connect, type TLSSocket } from 'node:tls';
import type { AgentConnectOpts } from 'agent-base';
import { createHttpAgent, createTunnelAgent, openTunnel } from '../shared/proxy-tunnel.ts';
import { connectTimeoutMs, createConnectTimeout } from './post.ts';
import { CertificateError, verifyCertificate } from './verify-certificate.ts';

/** Like Node's global agent, this closes an idle socket before the server would. */
const keepAlive = { keepAlive: true, timeout: 5_000 };

type AgentOptions = {
  /** Null connects directly, which is supported only for `https:`. */
  proxy: URL | null;
  pins: readonly string[];
  /** Certificates in PEM that replace the system's root certificates. */
  ca?: string | undefined;
  onUntrusted?: (error: CertificateError) => void;
};

export const createServerAgent = (url: URL, { proxy, pins, ca, onUntrusted }: AgentOptions): Agent => {
  if (proxy !== null && url.protocol === 'http:') return createTunnelAgent(url, proxy);

  const connectVerified = async (request: ClientRequest, options: AgentConnectOpts): Promise<Socket> => {
    // With pins, no root certificates are needed, and Node is slow to load them.
    const roots = pins.length > 0 ? [] : ca;
    const tlsOptions = { ...options, rejectUnauthorized: false, ...(roots !== undefined && { ca: roots }) };
    const socket = (
      proxy === null ? connect(tlsOptions) : await openTunnel(proxy, request, tlsOptions)
    ) as TLSSocket;
    const timer = setTimeout(() => socket.destroy(createConnectTimeout()), connectTimeoutMs);
    try {
      await once(socket, 'secureConnect');
      verifyCertificate(socket, options.host ?? '', pins);
      return socket;
    } catch (error) {
      socket.destroy();
      if (error instanceof CertificateError) onUntrusted?.(error);
      throw error;
    } finally {
      clearTimeout(timer);
    }
  };
  return createHttpAgent(url, connectVerified, keepAlive);
};
