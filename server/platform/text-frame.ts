// Encodes a WebSocket frame once so that it can be written to many sockets.

/**
 * Server frames are unmasked, so the same bytes work for every socket. The frame is not compressed.
 * https://datatracker.ietf.org/doc/html/rfc6455#section-5.2
 */
export const encodeTextFrame = (text: string): Buffer => {
  const length = Buffer.byteLength(text);
  const headerBytes = length < 126 ? 2 : length < 65_536 ? 4 : 10;
  const frame = Buffer.allocUnsafe(headerBytes + length);
  frame[0] = 0x81;
  if (headerBytes === 2) frame[1] = length;
  else if (headerBytes === 4) frame.writeUInt16BE(length, 2);
  else frame.writeBigUInt64BE(BigInt(length), 2);
  if (headerBytes !== 2) frame[1] = headerBytes === 4 ? 126 : 127;
  frame.write(text, headerBytes);
  return frame;
};
