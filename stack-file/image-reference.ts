// Checks an image reference, `[registry/]repository[:tag][@digest]`, as the managers do for a service.
// https://pkg.go.dev/github.com/distribution/reference#pkg-overview

const hostLabel = '[a-z0-9]+(?:-+[a-z0-9]+)*';
const registryPattern = new RegExp(`^(?:${hostLabel}(?:\\.${hostLabel})*|\\[[a-f0-9:]+\\])(?::\\d+)?$`, 'i');
const componentPattern = /^[a-z0-9]+(?:(?:\.|__?|-+)[a-z0-9]+)*$/;
const tagPattern = /^\w[\w.-]{0,127}$/;
const digestPattern = /^sha(?:256:[a-f0-9]{64}|384:[a-f0-9]{96}|512:[a-f0-9]{128})$/;
const maxRepositoryLength = 255;
const maxReferenceLength = 1_024;

const splitOnce = (text: string, separator: string): [string, string | null] => {
  const index = text.indexOf(separator);
  return index === -1 ? [text, null] : [text.slice(0, index), text.slice(index + 1)];
};

/** Returns why Docker would refuse the reference, or null. */
export const findImageError = (image: string): string | null => {
  if (image.length > maxReferenceLength) return `it is longer than ${maxReferenceLength} characters`;
  if (/\s/.test(image)) return 'it must have no white space';
  const scheme = /^[a-z]+:\/\//i.exec(image);
  if (scheme) return `leave out ${scheme[0]}`;
  if (/^[/:@]|\/[/:@]|[/:@]$|:@/.test(image)) return 'a part of it is empty; is a variable not set?';
  if (/^[a-f0-9]{64}$/.test(image)) return 'an image id needs the prefix sha256:';

  const [name, digest] = splitOnce(image, '@');
  if (digest !== null && !digestPattern.test(digest))
    return 'a digest is sha256: and 64 lowercase hexadecimal digits';
  const [first, rest] = splitOnce(name, '/');
  const hasRegistry = rest !== null && /[.:A-Z]|^localhost$/.test(first) && registryPattern.test(first);
  if (rest !== null && !hasRegistry && /:\d+$/.test(first))
    return 'the registry must be a host name or address, with an optional port';
  const [repository, tag] = splitOnce(hasRegistry ? rest : name, ':');
  if (tag !== null && !tagPattern.test(tag))
    return 'a tag has up to 128 letters, digits, _, . and -, and does not begin with . or -';
  if (/[A-Z]/.test(repository))
    return `repository names are lower case; did you mean ${hasRegistry ? `${first}/` : ''}${repository.toLowerCase()}?`;
  if (!repository.split('/').every((component) => componentPattern.test(component)))
    return 'a repository name has letters and digits, with /, ., _ or - between them';
  const path = rest === null ? `library/${repository}` : repository;
  return path.length > maxRepositoryLength
    ? `the full repository name is longer than ${maxRepositoryLength} characters`
    : null;
};
