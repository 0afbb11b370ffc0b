// What a service mounts, in its short form: https://github.com/docker/cli/blob/master/internal/volumespec/volumespec.go

export type Mounted = {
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

/** At colons, but one letter before a colon is a drive of Windows, in any part. */
const split = (text: string): string[] => {
  const parts = [''];
  for (const char of text) {
    const part = parts.at(-1) ?? '';
    if (char === ':' && (part.length > 2 || !/^\p{L}$/u.test(part))) parts.push('');
    else parts[parts.length - 1] = part + char;
  }
  return parts;
};

/** `odd`: what docker reads otherwise than it looks. @throws Error */
export const parseVolume = (text: string): { volume: Mounted; odd: string[] } => {
  if (text === '') throw new Error('must not be empty');
  if (text.length < 3) return { volume: { type: 'volume', target: text }, odd: [] };
  const [source = '', target, options, ...more] = split(text);
  if (source === '' || target === '' || options === '')
    throw new Error(`${JSON.stringify(text)} has an empty part between colons`);
  if (more.length > 0) throw new Error(`${JSON.stringify(text)} has too many colons`);
  const odd = /^\p{L}:\//u.test(text)
    ? [`docker takes ${text.slice(0, 2)} for a drive of Windows, not for a volume`]
    : [];
  if (target === undefined) return { volume: { type: 'volume', target: source }, odd };
  const volume: Mounted = { type: isPath(source) ? 'bind' : 'volume', source, target };
  for (const option of options?.split(',') ?? []) {
    if (option === 'ro' || option === 'rw') volume.read_only = option === 'ro';
    else if (option === 'nocopy') volume.volume = { nocopy: true };
    else if (propagations.includes(option)) volume.bind = { propagation: option };
    else odd.push(`docker ignores the option ${JSON.stringify(option)}`);
  }
  return { volume, odd };
};
