// Scrapes and parses /metrics as Prometheus does.

type Sample = { name: string; labels: Record<string, string>; value: number };
export type ScrapeResult = {
  status: number;
  contentType: string | null;
  text: string;
  /** The type of each metric family, from its `# TYPE` line. */
  types: ReadonlyMap<string, string>;
  samples: readonly Sample[];
  /** Returns the samples with this name that have at least these labels. */
  filter(name: string, labels?: Record<string, string>): readonly Sample[];
  /**
   * Returns the value of the only matching sample.
   * @throws Error unless exactly one matches.
   */
  value(name: string, labels?: Record<string, string>): number;
};

const samplePattern = /^([a-zA-Z_:][\w:]*)(?:\{(.*)\})? (\S+)$/;
const label = /([a-zA-Z_]\w*)="((?:[^"\\]|\\.)*)"/g;

const parseSample = (line: string): Sample => {
  const [, name, labels = '', value] = samplePattern.exec(line) ?? [];
  if (name === undefined) throw new Error(`no sample: ${line}`);
  return {
    name,
    labels: Object.fromEntries(
      [...labels.matchAll(label)].map(([, key = '', text = '']) => [key, text.replace(/\\(.)/g, '$1')]),
    ),
    value: Number(value),
  };
};

/**
 * @param url the GraphQL endpoint.
 * @param key the API key, or null to send none.
 */
export const scrape = async (
  url: string,
  key: string | null,
  headers: Record<string, string> = {},
): Promise<ScrapeResult> => {
  const response = await fetch(url.replace(/graphql$/, 'metrics'), {
    headers: { ...headers, ...(key === null ? {} : { authorization: `Bearer ${key}` }) },
  });
  const text = await response.text();
  const lines = response.status === 200 ? text.split('\n').filter(Boolean) : [];
  const types = new Map(
    lines.flatMap((line) => {
      const [, name = '', type = ''] = /^# TYPE (\S+) (\S+)$/.exec(line) ?? [];
      return name === '' ? [] : [[name, type] as const];
    }),
  );
  const samples = lines.filter((line) => !line.startsWith('#')).map(parseSample);
  const of: ScrapeResult['filter'] = (name, labels = {}) =>
    samples.filter(
      (sample) =>
        sample.name === name &&
        Object.entries(labels).every(([label, value]) => sample.labels[label] === value),
    );
  return {
    status: response.status,
    contentType: response.headers.get('content-type'),
    text,
    types,
    samples,
    filter: of,
    value: (name, labels) => {
      const [first, ...others] = of(name, labels);
      if (first === undefined || others.length > 0)
        throw new Error(`${name} ${JSON.stringify(labels)}: ${others.length + (first ? 1 : 0)} samples`);
      return first.value;
    },
  };
};
