// Recognizes files that are still encrypted with SOPS: https://getsops.io/docs/

const encryptedValue = /ENC\[AES256_GCM,data:[\w+/=]*,iv:[\w+/=]+,tag:[\w+/=]+,type:\w+\]/;
/** In every format, SOPS appends metadata with an encrypted checksum, so the end of a large file suffices. */
const tailLength = 65_536;

export const isSopsEncrypted = (content: string | Uint8Array): boolean =>
  encryptedValue.test(
    typeof content === 'string' ? content : new TextDecoder().decode(content.subarray(-tailLength)),
  );

/** This is not a refusal, because some programs decrypt their own files. */
export const sopsWarning =
  'is encrypted with SOPS, so tasks get the ciphertext; unless they decrypt it themselves, deploy the output of sops --decrypt';
