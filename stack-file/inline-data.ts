// Reads the value of a secret or config that a Compose file gives inline or as a variable.
import type { ConversionContext } from './conversion.ts';
import { maxDataBytes } from './engine-rules.ts';
import type { SecretOrConfig } from './file-schema.ts';
import type { Path } from './value.ts';

/** Returns null after it has reported a problem. */
export const readInlineData = (
  { content, environment }: SecretOrConfig,
  [kind, key]: readonly ['secrets' | 'configs', string],
  { getVariable, report }: ConversionContext,
): Uint8Array | null => {
  const path: Path = [kind, key, content === undefined ? 'environment' : 'content'];
  const text = content ?? getVariable(environment ?? '', { path, text: '', hasDefault: false });
  const data = new TextEncoder().encode(text ?? '');
  if (text === null) report(path, `the variable ${environment} is not set`);
  else if (data.length === 0) report(path, 'is empty, which the engine refuses');
  else if (data.length > maxDataBytes[kind])
    report(path, `has ${data.length} bytes; at most ${maxDataBytes[kind]} are possible`);
  else return data;
  return null;
};
