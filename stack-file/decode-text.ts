// Decodes a text file as editors save it: UTF-8, or UTF-16 with a byte order mark.

/** Returns the text without its byte order mark, or null if the bytes are not text in these encodings. */
export const decodeText = (bytes: Uint8Array): string | null => {
  const byteOrderMark = ((bytes[0] ?? 0) << 8) | (bytes[1] ?? 0);
  const encoding = byteOrderMark === 0xfffe ? 'utf-16le' : byteOrderMark === 0xfeff ? 'utf-16be' : 'utf-8';
  try {
    const text = new TextDecoder(encoding, { fatal: true }).decode(bytes);
    return text.includes('\0') ? null : text;
  } catch {
    return null;
  }
};
