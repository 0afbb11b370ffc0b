// Finds the addresses of a service in its labels for Traefik (v1 to v3) and caddy-docker-proxy.

type Label = { key: string; value: string };
/** `href` is an http or https URL, or null if a browser cannot open the address. */
export type Address = { text: string; href: string | null };
type Route = { scheme: 'http' | 'https' | null; host: string; path: string };

const hostPattern = /^([\p{L}\p{N}_.-]+|\[[\da-f:]+\])(:\d+)?$/iu;
/** The proxy's own configuration is unknown, so the usual names of entry points have to tell. */
const secureEntryPointPattern = /https|(?<!in|un)secure|ssl|tls|443/i;
/** Labels are not trusted to be short. */
const maxRuleLength = 4_096;
const maxRoutes = 100;

const splitList = (text: string): string[] => text.split(/[\s,]+/).filter(Boolean);

const toAddress = ({ scheme, host, path }: Route): Address => {
  const text = `${host}${/^\/[^\s{}*]+$/.test(path) ? path : ''}`;
  const url = `${scheme}://${text}`;
  return { text, href: scheme && hostPattern.test(host) && URL.canParse(url) ? new URL(url).href : null };
};

type Match = { host?: string; path?: string };

/** Returns the alternatives that a rule of Traefik v2 or v3 matches. Other matchers restrict nothing here. */
const parseRule = (rule: string): Match[] => {
  const tokens: string[] = rule.match(/`[^`]*`|"[^"]*"|\w+|&&|\|\||[!()]/g) ?? [];
  const accept = (token: string): boolean => tokens[0] === token && tokens.shift() !== undefined;
  const parseMatcher = (): Match[] => {
    const name = tokens.shift() ?? '';
    const values = tokens
      .splice(0, tokens.indexOf(')') + 1)
      .slice(1, -1)
      .map((quoted) => quoted.slice(1, -1));
    if (/^Host(Header|SNI)?$/i.test(name)) return values.map((host) => ({ host }));
    return /^Path(Prefix)?$/i.test(name) ? values.map((path) => ({ path })) : [{}];
  };
  const parseOperand = (depth: number): Match[] => {
    const isNegated = accept('!');
    const isGroup = depth < 20 && accept('(');
    const matches = isGroup ? parseAlternatives(depth + 1) : parseMatcher();
    if (isGroup) accept(')');
    return isNegated ? [{}] : matches;
  };
  const parseAlternatives = (depth: number): Match[] => {
    const alternatives: Match[] = [];
    do {
      let matches = parseOperand(depth);
      while (accept('&&')) {
        const others = parseOperand(depth);
        matches = matches
          .flatMap((match) => others.map((other) => ({ ...match, ...other })))
          .slice(0, maxRoutes);
      }
      alternatives.push(...matches);
    } while (accept('||'));
    return alternatives;
  };
  return parseAlternatives(0);
};

/** Parses a rule of Traefik v1, such as `Host:a.example,b.example;PathPrefix:/api`. */
const parseFrontendRule = (rule: string): Match[] => {
  const [path = ''] = splitList(/(?:^|;)\s*Path(?:Prefix)?(?:Strip)?:([^;]*)/i.exec(rule)?.[1] ?? '');
  return splitList(/(?:^|;)\s*Host:([^;]*)/i.exec(rule)?.[1] ?? '').map((host) => ({ host, path }));
};

const listTraefikRoutes = (labels: ReadonlyMap<string, string>): Route[] => {
  if (/^(false|0)$/i.test(labels.get('traefik.enable') ?? '')) return [];
  const keys = [...labels.keys()];
  return [...labels].flatMap(([key, rule]) => {
    const [, router, protocol] =
      /^(traefik\.(?:(http|tcp)\.routers\.[^.]+|(?:[^.]+\.)?frontend))\.rule$/.exec(key) ?? [];
    if (!router) return [];
    const isSecure =
      /^(true|1|)$/i.test(labels.get(`${router}.tls`) ?? 'false') ||
      keys.some((other) => other.startsWith(`${router}.tls.`)) ||
      secureEntryPointPattern.test(labels.get(`${router}.entrypoints`) ?? '');
    const scheme = protocol === 'tcp' ? null : isSecure ? 'https' : 'http';
    return (protocol ? parseRule(rule) : parseFrontendRule(rule)).flatMap(({ host, path = '' }): Route[] =>
      host && host !== '*' ? [{ scheme, host, path }] : [],
    );
  });
};

/** Caddy serves HTTPS unless a site says otherwise. Snippets, templates and bare ports name no host. */
const listCaddyRoutes = (labels: ReadonlyMap<string, string>): Route[] =>
  [...labels]
    .filter(([key, sites]) => /^caddy(_\d+)?(\.address)?$/.test(key) && !sites.includes('{{'))
    .flatMap(([, sites]) => splitList(sites))
    .flatMap((site): Route[] => {
      const [, prefix, host = '', path = ''] = /^(?:(https?):\/\/)?([^/]*)(.*)$/i.exec(site) ?? [];
      if (/^([(:]|$)/.test(host)) return [];
      const isPlain = prefix ? prefix.toLowerCase() === 'http' : host.endsWith(':80');
      return [{ scheme: isPlain ? 'http' : 'https', host, path: path.replace(/\*$/, '') }];
    });

/** An address that has both schemes is listed once, with https. */
export const listProxyAddresses = (labels: readonly Label[]): Address[] => {
  const values = new Map(
    labels
      .filter(({ value }) => value.length <= maxRuleLength)
      .map(({ key, value }) => [key.toLowerCase(), value.trim()]),
  );
  const addresses = new Map<string, Address>();
  for (const address of [...listTraefikRoutes(values), ...listCaddyRoutes(values)].map(toAddress))
    if (!addresses.get(address.text)?.href || address.href?.startsWith('https:'))
      addresses.set(address.text, address);
  return [...addresses.values()];
};
