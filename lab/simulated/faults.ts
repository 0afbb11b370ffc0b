// Fault injection for one engine. A rule selects requests, how many of them to affect, and whether it applies
// before or after they take effect.

/** Describes what happens to matching requests. */
export type FaultRule = {
  /**
   * The method and the path without a version. An asterisk matches one path segment, as in `DELETE /nodes/*`.
   */
  readonly match: string;
  /**
   * `delay` responds late, `hold` responds when the faults are cleared, and `hang` never responds. `die`
   * breaks the connection, `bad-json` truncates the response, and `status` responds with an error. `cut` ends
   * an archive after its first file, and `flip-bit` changes a byte of that file. Both still respond with 200.
   */
  readonly kind: 'delay' | 'hold' | 'hang' | 'die' | 'bad-json' | 'status' | 'cut' | 'flip-bit';
  /** The number of requests to affect. Default: all of them until `clearFaults`. */
  readonly times?: number;
  /**
   * With `after`, the request takes effect and only its response is lost or late. `during` is after the first file of
   * an archive. Default: `before`.
   */
  readonly when?: 'before' | 'during' | 'after';
  /** For `delay`, in real milliseconds. */
  readonly delayMs?: number;
  /** For `status`; default 500. */
  readonly status?: number;
  /** For `status`; default `simulated fault`. */
  readonly message?: string;
};

/** The faults of one engine. */
export type Faults = {
  add(rule: FaultRule): void;
  clear(): void;
  /** Resolves once this rule is cleared, which can happen before its request reaches the point where it is held. */
  whenCleared(rule: FaultRule): Promise<void>;
  /** Returns how many more requests the rules with `times` will affect. */
  remaining(): number;
  /** Returns the rule that applies to this request, and counts the request against it. */
  take(method: string, path: string): FaultRule | undefined;
};

const matchesCall = (match: string, call: string): boolean => {
  const pattern = match.split('*').map((part) => part.replace(/[.*+?^${}()|[\]\\]/g, '\\$&'));
  return new RegExp(`^${pattern.join('[^/]+')}$`).test(call);
};

export const createFaults = (): Faults => {
  let rules: { rule: FaultRule; remaining: number }[] = [];
  const waiters: (() => void)[] = [];
  return {
    add: (rule) => {
      rules.push({ rule, remaining: rule.times ?? Number.POSITIVE_INFINITY });
    },
    clear: () => {
      rules = [];
      for (const resume of waiters.splice(0)) resume();
    },
    whenCleared: (held) =>
      rules.some(({ rule }) => rule === held)
        ? new Promise((resolve) => waiters.push(resolve))
        : Promise.resolve(),
    remaining: () =>
      rules.reduce((sum, { rule, remaining }) => sum + (rule.times === undefined ? 0 : remaining), 0),
    take: (method, path) => {
      const matched = rules.find(
        ({ rule, remaining }) => remaining > 0 && matchesCall(rule.match, `${method} ${path}`),
      );
      if (!matched) return undefined;
      matched.remaining -= 1;
      return matched.rule;
    },
  };
};
