// Parses ListenAddr, AdvertiseAddr and RemoteAddrs as the engine does.
import { isIPv4, isIPv6 } from 'node:net';
import { ApiError } from './api-error.ts';
import type { Engine } from './model.ts';

const splitHostPort = (text: string): { host: string; port: string } => {
  const [, host = '', port = '2377'] = /^(?:tcp:\/\/)?\[?([^\]]*?)\]?(?::(\d+))?$/.exec(text) ?? [];
  return { host, port };
};

const INTERFACES = new Set(['eth0', 'lo']);

/**
 * Validates `ListenAddr` and returns it with its port.
 * @throws ApiError 400 if it is not an address, or 500 if the address does not belong to this machine.
 */
export const parseListenAddress = (engine: Engine, text: string): string => {
  if (text === '') throw new ApiError(400, 'invalid ListenAddr "": invalid empty address');
  const { host, port } = splitHostPort(text);
  const address = INTERFACES.has(host) ? engine.address : host;
  if (!isIPv4(address) && !isIPv6(address)) {
    throw new ApiError(
      400,
      'listen address must be an IP address or network interface (with optional port number)',
    );
  }
  if (!['0.0.0.0', '::', '127.0.0.1', engine.address].includes(address)) {
    throw new ApiError(
      500,
      `manager stopped: failed to listen on remote API address: listen tcp ${address}:${port}: bind: cannot assign requested address`,
    );
  }
  return `${address}:${port}`;
};

/**
 * Returns the address to advertise, without its port. The default is the engine's own address.
 * @throws ApiError 400 if the value is neither an address nor an interface.
 */
export const parseAdvertiseAddress = (engine: Engine, text: string): string => {
  const { host } = splitHostPort(text);
  if (text === '' || host === 'eth0') return engine.address;
  if (host === 'lo') return '127.0.0.1';
  if ((isIPv4(host) || isIPv6(host)) && host !== '0.0.0.0') return host;
  throw new ApiError(
    400,
    'advertise address must be a non-zero IP address or network interface (with optional port number)',
  );
};

/** Splits an item of `RemoteAddrs` into host and port. */
export const parseRemoteAddress = splitHostPort;

/** Returns the port of an address that `parseListenAddress` returned. */
export const getListenPort = (listenAddr: string): string => splitHostPort(listenAddr).port;
