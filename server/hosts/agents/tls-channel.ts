// Binds an agent's proof to its TLS channel, so that a man in the middle cannot relay it.

import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { isLoopbackHost } from '../../../shared/loopback.ts';

/**
 * `tls-exporter` is RFC 9266 with TLS 1.3. `none` means that there is no TLS, or that a reverse proxy
 * terminated it.
 */
export type ChannelBindingType = 'tls-exporter' | 'none';

/** The value that both sides sign: the exporter's 32 bytes in base64url, or `none`. */
export type ChannelBinding = { binding: ChannelBindingType; value: string };

/** A unix socket has no address. */
const isLocal = ({ remoteAddress }: Socket): boolean =>
  remoteAddress === undefined || isLoopbackHost(remoteAddress);

/**
 * @param requested the binding that the agent requests. `none` is only granted where binding is impossible:
 * on this machine without TLS, or behind a proxy that terminates TLS. Elsewhere it would bypass the binding.
 * @returns null if the request is rejected.
 */
export const getChannelBinding = (
  socket: Socket,
  requested: ChannelBindingType,
  behindProxy: boolean,
): ChannelBinding | null => {
  const isTls = socket instanceof TLSSocket;
  // Before TLS 1.3, the exporter is only unique with an extension that Node does not expose (RFC 9266, 3).
  if (requested === 'tls-exporter' && isTls && socket.getProtocol() === 'TLSv1.3') {
    const value = socket.exportKeyingMaterial(32, 'EXPORTER-Channel-Binding', Buffer.alloc(0));
    return { binding: 'tls-exporter', value: value.toString('base64url') };
  }
  if (requested === 'none' && (behindProxy || (!isTls && isLocal(socket))))
    return { binding: 'none', value: 'none' };
  return null;
};
