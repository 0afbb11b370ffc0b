// Chooses the media type and the encoding of a response. https://www.rfc-editor.org/rfc/rfc9110#name-content-negotiation

type WeightedValue = { value: string; weight: number; parameters: readonly string[] };

/** A weight that is missing or invalid counts as 1. */
const parseWeightedList = (header: string): WeightedValue[] =>
  header
    .replace(/\s/g, '')
    .toLowerCase()
    .split(',')
    .map((entry) => {
      const [value = '', ...parameters] = entry.split(';');
      const weight = parameters.find((parameter) => /^q=(0?\.\d+|0\.?)$/.test(parameter))?.slice(2) ?? 1;
      return { value, weight: Number(weight), parameters };
    });

/** @param patterns the values that match, the most specific first. The first one in the list decides. */
const getWeight = (list: readonly WeightedValue[], patterns: readonly string[]): number => {
  const pattern = patterns.find((candidate) => list.some(({ value }) => value === candidate));
  return Math.max(0, ...list.filter(({ value }) => value === pattern).map(({ weight }) => weight));
};

export const acceptsEncoding = (header: string | undefined, encoding: string): boolean =>
  getWeight(parseWeightedList(header ?? ''), [encoding, '*']) > 0;

const jsonTypes: readonly string[] = ['application/json', 'application/graphql-response+json'];
export const eventStreamType = 'text/event-stream';

type ResponseFormat = {
  /** The media type of a single result. */
  mediaType: string;
  isJson: boolean;
  /** Whether the client can receive a subscription. */
  acceptsEventStream: boolean;
};

/** @returns null if the client accepts no media type that Skep can send. */
const chooseFormat = (accept: string): ResponseFormat | null => {
  const ranges = parseWeightedList(accept).filter(({ parameters }) =>
    parameters.every(
      (parameter) => !parameter.startsWith('charset=') || /^charset="?utf-8"?$/.test(parameter),
    ),
  );
  const listAccepted = (mediaTypes: readonly string[]) =>
    mediaTypes
      .map((mediaType) => {
        const patterns = [mediaType, mediaType.replace(/\/.*/, '/*'), '*/*'];
        const position = ranges.findIndex(({ value }) => patterns.includes(value));
        return { mediaType, weight: getWeight(ranges, patterns), position };
      })
      .filter(({ weight }) => weight > 0);
  const json = listAccepted(jsonTypes).sort((a, b) => a.position - b.position);
  const eventStream = listAccepted([eventStreamType]);
  // Clients prefer multipart for @defer and subscriptions, which Skep does not send that way.
  const documents = json.length > 0 ? json : listAccepted(['multipart/mixed']);
  // The sort is stable, so equal weights keep this order.
  const [best] = [...documents, ...eventStream].sort((a, b) => b.weight - a.weight);
  if (!best) return null;
  const { mediaType } = best;
  return { mediaType, isJson: jsonTypes.includes(mediaType), acceptsEventStream: eventStream.length > 0 };
};

/** Clients send the same few values of `Accept` repeatedly. */
const maxCachedFormats = 100;

export type NegotiateFormat = (accept: string | undefined) => ResponseFormat | null;

export const createNegotiateFormat = (): NegotiateFormat => {
  const cache = new Map<string | undefined, ResponseFormat | null>();
  return (accept) => {
    const cached = cache.get(accept);
    if (cached !== undefined) return cached;
    if (cache.size >= maxCachedFormats) cache.clear();
    const format = chooseFormat(accept || '*/*');
    cache.set(accept, format);
    return format;
  };
};
