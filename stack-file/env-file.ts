// Parses env files: https://github.com/docker/cli/blob/master/pkg/kvfile/kvfile.go
import { isSopsEncrypted, sopsWarning } from './sops.ts';
import type { VariableLookup } from './variables.ts';

const maxLineLength = 65_536;

/**
 * Returns the variables, and warnings about lines that are probably mistakes.
 * @throws Error with the line number
 */
export const parseEnvFile = (
  bytes: Uint8Array,
  lookup: VariableLookup,
): { variables: [string, string][]; warnings: string[] } => {
  let text: string;
  try {
    text = new TextDecoder('utf-8', { fatal: true }).decode(bytes);
  } catch {
    throw new Error('is not UTF-8');
  }
  const variables: [string, string][] = [];
  const warnings: string[] = isSopsEncrypted(text) ? [sopsWarning] : [];
  for (const [index, rawLine] of text.split('\n').entries()) {
    const line = rawLine.replace(/\r$/, '').replace(/^\s+/, '');
    if (line.length > maxLineLength)
      throw new Error(`line ${index + 1} is longer than ${maxLineLength} characters`);
    if (line.includes('\r'))
      warnings.push(`line ${index + 1} ends with CR alone, so docker takes what follows for a part of it`);
    if (line === '' || line.startsWith('#')) continue;
    const separatorIndex = line.indexOf('=');
    const name = separatorIndex === -1 ? line : line.slice(0, separatorIndex);
    if (name === '') throw new Error(`line ${index + 1} has no name before =`);
    if (/[ \t]/.test(name))
      throw new Error(
        `line ${index + 1}: the name ${JSON.stringify(name)} contains a space${name.startsWith('export ') ? '; remove export' : ''}`,
      );
    const value = separatorIndex === -1 ? lookup(name) : line.slice(separatorIndex + 1);
    if (value === null)
      warnings.push(`line ${index + 1}: ${name} has no value, and is not set outside; docker drops it`);
    else variables.push([name, value]);
    if (/\s$/.test(value ?? ''))
      warnings.push(`line ${index + 1}: the spaces at the end are part of the value of ${name}`);
    if (separatorIndex !== -1 && /^(["']).*\1$|\s#/.test(value ?? ''))
      warnings.push(`line ${index + 1}: quotes and comments are part of the value of ${name}`);
    else if (separatorIndex !== -1 && /\$\{?\w/.test(value ?? ''))
      warnings.push(`line ${index + 1}: variables in the value of ${name} are not replaced`);
  }
  return { variables, warnings };
};
