// Encodes and decodes a client's WebSocket frames (RFC 6455, 5.2) on a raw socket. Supports text, ping and
// close frames that are unfragmented and smaller than 64 kB.

export const opcodes = { text: 1, close: 8, ping: 9, pong: 10 } as const;

/** The protocol requires a mask. A mask of zero leaves the payload unchanged. */
export const encodeFrame = (opcode: number, payload: Buffer): Buffer => {
  const isShort = payload.length < 126;
  const header = Buffer.alloc(isShort ? 6 : 8);
  header[0] = 0x80 | opcode;
  header[1] = 0x80 | (isShort ? payload.length : 126);
  if (!isShort) header.writeUInt16BE(payload.length, 2);
  return Buffer.concat([header, payload]);
};

export const encodeTextFrame = (message: object): Buffer =>
  encodeFrame(opcodes.text, Buffer.from(JSON.stringify(message)));

/** Returns a function that consumes chunks and calls `onFrame` for each complete frame. */
export const createFrameReader = (
  onFrame: (opcode: number, payload: Buffer) => void,
): ((chunk: Buffer) => void) => {
  let remainder: Buffer | null = null;
  return (chunk) => {
    let buffer = remainder ? Buffer.concat([remainder, chunk]) : chunk;
    for (;;) {
      const lengthField = (buffer[1] ?? 0) & 0x7f;
      const payloadStart = lengthField === 126 ? 4 : 2;
      if (buffer.length < payloadStart) break;
      const payloadEnd = payloadStart + (lengthField === 126 ? buffer.readUInt16BE(2) : lengthField);
      if (buffer.length < payloadEnd) break;
      onFrame((buffer[0] ?? 0) & 0x0f, buffer.subarray(payloadStart, payloadEnd));
      buffer = buffer.subarray(payloadEnd);
    }
    remainder = buffer.length > 0 ? buffer : null;
  };
};
