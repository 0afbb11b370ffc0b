// Failpoints are named places where tests can make the server or an agent fail on purpose, as in gofail
// (https://github.com/etcd-io/gofail). They are off unless an environment variable arms them, and then cost
// one comparison each.
import { readFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import type { Logger } from 'pino';

/**
 * `kill` sends SIGKILL to this process, `throw` throws an Error, `sleep` waits for `ms`, `pause` waits until
 * the failpoint file changes, and `note` only logs a line.
 */
type FailpointAction = { kind: 'kill' | 'throw' | 'note' | 'pause' } | { kind: 'sleep'; ms: number };
type Rule = { action: FailpointAction; chance: number; nth: number | null; hits: number };

/** @param variable the name of the environment variable that arms the failpoints, for error messages. */
export const createFailpoints = <Name extends string>(variable: string, names: readonly Name[]) => {
  let armedRules: Map<string, Rule> | null = null;
  let armedSpec = '';
  /** The path of the spec file, which is read again at each failpoint. */
  let file: string | null = null;
  let log: Pick<Logger, 'warn'> | null = null;

  const parseRule = (text: string): [string, Rule] => {
    const [, name, kind, ms, condition] =
      /^([\w.*]+)=(kill|throw|note|pause|sleep)(?:\((\d+)\))?(?:@(\S+))?$/.exec(text) ?? [];
    if (name === undefined || kind === undefined || (kind === 'sleep') !== (ms !== undefined))
      throw new Error(
        `${variable}: '${text}' is not valid; use name=kill, throw, note or sleep(ms), optionally with @0.2 or @3`,
      );
    if (name !== '*' && !names.some((candidate) => candidate === name))
      throw new Error(`${variable}: unknown failpoint '${name}'; use ${names.join(', ')}`);
    if (kind === 'pause' && file === null)
      throw new Error(`${variable}: '${text}' would never end; put it into a file and use file:PATH`);
    const isChance = condition !== undefined && /^0\.\d+$/.test(condition);
    if (condition !== undefined && !isChance && !/^[1-9]\d*$/.test(condition))
      throw new Error(`${variable}: '@${condition}' is not a probability such as @0.2 or a count such as @3`);
    return [
      name,
      {
        action:
          kind === 'sleep' ? { kind, ms: Number(ms) } : { kind: kind as 'kill' | 'throw' | 'note' | 'pause' },
        chance: isChance ? Number(condition) : 1,
        nth: condition && !isChance ? Number(condition) : null,
        hits: 0,
      },
    ];
  };

  const arm = (spec: string): void => {
    const rules = spec
      .split(';')
      .map((part) => part.trim())
      .filter((part) => part !== '');
    armedRules = rules.length === 0 && file === null ? null : new Map(rules.map(parseRule));
    armedSpec = spec;
  };

  const readFile = (path: string): string => {
    try {
      return readFileSync(path, 'utf8');
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return '';
      throw error;
    }
  };

  const waitForChange = async (path: string, spec: string): Promise<void> => {
    while (readFile(path) === spec) await delay(20);
  };

  const hit = (name: Name): Promise<void> | undefined => {
    if (file !== null) {
      const spec = readFile(file);
      if (spec !== armedSpec) arm(spec);
    }
    const rule = armedRules?.get(name) ?? armedRules?.get('*');
    if (!rule) return undefined;
    rule.hits += 1;
    if (rule.nth !== null ? rule.hits !== rule.nth : Math.random() >= rule.chance) return undefined;
    log?.warn({ failpoint: name, action: rule.action.kind }, 'failpoint');
    if (rule.action.kind === 'kill') process.kill(process.pid, 'SIGKILL');
    if (rule.action.kind === 'throw') throw new Error(`failpoint ${name}`);
    if (rule.action.kind === 'pause' && file !== null) return waitForChange(file, armedSpec);
    return rule.action.kind === 'sleep' ? delay(rule.action.ms) : undefined;
  };

  return {
    /**
     * Arms failpoints for the life of the process.
     * @param spec `name=action` rules joined by `;`, where `*` matches every name. The suffix `@0.2` triggers
     * with that probability, and `@3` only on the third hit. `file:PATH` reads the rules from that file at
     * each hit; a missing file has none. An empty or absent spec arms nothing.
     * @throws Error for an unknown name or action, so that a typo cannot make a test pass.
     */
    armFailpoints: (spec: string | null | undefined, logger: Pick<Logger, 'warn'>): void => {
      file = /^file:(.+)$/.exec(spec ?? '')?.[1] ?? null;
      arm(file === null ? (spec ?? '') : '');
      log = logger;
      if (armedRules)
        log.warn({ failpoints: spec }, 'FAILPOINTS ARE ARMED: it fails on purpose; never in production');
    },
    /** Passes a failpoint. Await it where possible, because it may sleep. @throws Error when armed with `throw`. */
    failpoint: (name: Name): Promise<void> | undefined => (armedRules === null ? undefined : hit(name)),
  };
};
