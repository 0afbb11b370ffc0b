// Parses the short form of a service's volumes:
// https://github.com/docker/cli/blob/master/internal/volumespec/volumespec.go

export type ServiceVolume = {
  type?: string;
  source?: string;
  target?: string;
  read_only?: boolean;
  consistency?: string;
  bind?: { propagation?: string };
  volume?: { nocopy?: boolean; subpath?: string };
  image?: { subpath?: string };
  tmpfs?: { size?: number };
  cluster?: object;
};

const propagations = ['rprivate', 'private', 'rshared', 'shared', 'rslave', 'slave'];

const isPath = (source: string): boolean => /^(?:[./~]|\\\\|\p{L}:)/u.test(source);

/** A single letter before a colon is a Windows drive, in any part, so the text is not split there. */
const splitAtColons = (text: string): string[] => {
  const parts = [''];
  for (const char of text) {
    const part = parts.at(-1) ?? '';
    if (char === ':' && (part.length > 2 || !/^\p{L}$/u.test(part))) parts.push('');
    else parts[parts.length - 1] = part + char;
  }
  return parts;
};

/**
 * Returns the volume, and warnings where Docker interprets the text differently than it appears.
 * @throws Error
 */
export const parseVolume = (text: string): { volume: ServiceVolume; warnings: string[] } => {
  if (text === '') throw new Error('must not be empty');
  if (text.length < 3) return { volume: { type: 'volume', target: text }, warnings: [] };
  const [source = '', target, options, ...extra] = splitAtColons(text);
  if (source === '' || target === '' || options === '')
    throw new Error(`${JSON.stringify(text)} has an empty part between colons`);
  if (extra.length > 0) throw new Error(`${JSON.stringify(text)} has too many colons`);
  const warnings = /^\p{L}:\//u.test(text)
    ? [`docker takes ${text.slice(0, 2)} for a drive of Windows, not for a volume`]
    : [];
  if (target === undefined) return { volume: { type: 'volume', target: source }, warnings };
  const volume: ServiceVolume = { type: isPath(source) ? 'bind' : 'volume', source, target };
  for (const option of options?.split(',') ?? []) {
    if (option === 'ro' || option === 'rw') volume.read_only = option === 'ro';
    else if (option === 'nocopy') volume.volume = { nocopy: true };
    else if (propagations.includes(option)) volume.bind = { propagation: option };
    else warnings.push(`docker ignores the option ${JSON.stringify(option)}`);
  }
  return { volume, warnings };
};
