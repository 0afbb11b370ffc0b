// Named places where the server or an agent can be made to fail on purpose, as gofail has them
// (https://github.com/etcd-io/gofail). Off, and one comparison each, unless a variable names some: only for tests.
import { existsSync, readFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import type { Logger } from 'pino';

/**
 * `kill`: SIGKILL to the own process. `throw`: an Error. `sleep`: milliseconds. `pause`: until the failpoint file changes.
 * `note`: a line in the log, nothing else.
 */
type Action = { kind: 'kill' | 'throw' | 'note' | 'pause' } | { kind: 'sleep'; ms: number };
type Rule = { action: Action; chance: number; nth: number | null; hits: number };

/** @param variable the environment variable that arms them, for messages. */
export const createFailpoints = <Name extends string>(variable: string, names: readonly Name[]) => {
  let armed: Map<string, Rule> | null = null;
  let armedBy = '';
  /** Read at each failpoint. */
  let file: string | null = null;
  let log: Pick<Logger, 'warn'> | null = null;

  const readRule = (text: string): [string, Rule] => {
    const [, name, kind, ms, condition] =
      /^([\w.*]+)=(kill|throw|note|pause|sleep)(?:\((\d+)\))?(?:@(\S+))?$/.exec(text) ?? [];
    if (name === undefined || kind === undefined || (kind === 'sleep') !== (ms !== undefined))
      throw new Error(
        `${variable}: '${text}' is not valid; use name=kill, throw, note or sleep(ms), optionally with @0.2 or @3`,
      );
    if (name !== '*' && !names.some((known) => known === name))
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
    armed = rules.length === 0 && file === null ? null : new Map(rules.map(readRule));
    armedBy = spec;
  };

  const readFile = (path: string): string => (existsSync(path) ? readFileSync(path, 'utf8') : '');

  const waitForChange = async (path: string, spec: string): Promise<void> => {
    while (readFile(path) === spec) await delay(20);
  };

  const hit = (name: Name): Promise<void> | undefined => {
    if (file !== null) {
      const spec = readFile(file);
      if (spec !== armedBy) arm(spec);
    }
    const rule = armed?.get(name) ?? armed?.get('*');
    if (!rule) return undefined;
    rule.hits += 1;
    if (rule.nth !== null ? rule.hits !== rule.nth : Math.random() >= rule.chance) return undefined;
    log?.warn({ failpoint: name, action: rule.action.kind }, 'failpoint');
    if (rule.action.kind === 'kill') process.kill(process.pid, 'SIGKILL');
    if (rule.action.kind === 'throw') throw new Error(`failpoint ${name}`);
    if (rule.action.kind === 'pause' && file !== null) return waitForChange(file, armedBy);
    return rule.action.kind === 'sleep' ? delay(rule.action.ms) : undefined;
  };

  return {
    /**
     * Arms failpoints for the life of the process.
     * @param spec `name=action`, joined by `;`; `*` stands for every name. `@0.2` behind it: each time with this chance;
     * `@3`: the third time only. Null, undefined or empty: none. `file:` and a path: what that file says at the time; none
     * while it is not there.
     * @throws Error for an unknown name or action: a test that misspells one must not pass for it.
     */
    armFailpoints: (spec: string | null | undefined, to: Pick<Logger, 'warn'>): void => {
      file = /^file:(.+)$/.exec(spec ?? '')?.[1] ?? null;
      arm(file === null ? (spec ?? '') : '');
      log = to;
      if (armed)
        log.warn({ failpoints: spec }, 'FAILPOINTS ARE ARMED: it fails on purpose; never in production');
    },
    /** Passes a failpoint. Await it where possible, because it may sleep. @throws Error when armed with `throw`. */
    failpoint: (name: Name): Promise<void> | undefined => (armed === null ? undefined : hit(name)),
  };
};
