// Tests the quorum rule against a model of raft. No sequence of allowed steps loses the majority, regardless
// of overrides and of what engines and users do between steps.
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { ValidationResult } from '../../../../server/operations/action.ts';
import { type GuardName, guardNames } from '../../../../server/operations/operation.ts';
import { checkGuards } from '../../../../server/operations/validation.ts';
import { computeQuorum, isReachable } from '../../../../server/swarm/clusters/health/quorum.ts';
import type { NodeObservation } from '../../../../server/swarm/clusters/observe/observation.ts';
import {
  checkDemotionRules,
  checkPromotionRules,
  sortForDemotion,
} from '../../../../server/swarm/nodes/role-rules.ts';

/** A node as the raft group knows it. `wished`: `Spec.Role`. */
type ModelNode = { id: string; wished: 'MANAGER' | 'WORKER'; inRaft: boolean; up: boolean };
type Model = { nodes: ModelNode[]; leader: string };

const observed = ({ nodes, leader }: Model): NodeObservation[] =>
  nodes.map(({ id, wished, inRaft, up }) => ({
    id,
    hostname: id,
    role: wished,
    observedRole: inRaft ? 'MANAGER' : 'WORKER',
    managerStatus: inRaft
      ? { leader: id === leader, reachability: up ? 'REACHABLE' : 'UNREACHABLE', address: `${id}:2377` }
      : null,
    availability: 'ACTIVE',
    status: { state: up ? 'READY' : 'DOWN', message: '', address: id },
    labels: {},
    engineLabels: {},
    platform: { os: 'linux', architecture: 'x86_64' },
    resources: { cpus: 1, memoryBytes: 1 },
    engineVersion: '20.10.24',
    plugins: [],
    tlsInfo: null,
    joinedAt: '',
    updatedAt: '',
    version: 1,
  }));

/** Negative: lost. */
const toleratesOf = (nodes: readonly ModelNode[]): number => {
  const members = nodes.filter(({ inRaft }) => inRaft);
  if (members.length === 0) return -1;
  return computeQuorum(members.length, members.filter(({ up }) => up).length).tolerates;
};
/** Has a majority now, and when the demotions that others have asked for are carried out. */
const isSafe = ({ nodes }: Model): boolean =>
  toleratesOf(nodes) >= 0 &&
  toleratesOf(nodes.filter(({ wished, inRaft }) => !(inRaft && wished === 'WORKER'))) >= 0;

const elect = (model: Model): void => {
  const led = model.nodes.find(({ id }) => id === model.leader);
  if (led?.inRaft && led.up) return;
  model.leader = model.nodes.find(({ inRaft, up }) => inRaft && up)?.id ?? '';
};

type Event =
  | { kind: 'dies' | 'returns' | 'demotedByHand' | 'carriedOut'; which: number }
  | { kind: 'demote' | 'promote'; which: number[]; overridden: boolean; between: Event[] };

/** What is not ours takes place only where it leaves a majority: a loss that follows is then the rule's. */
const happen = (model: Model, { kind, which }: Extract<Event, { which: number }>): void => {
  const node = model.nodes[which % model.nodes.length];
  if (!node) return;
  const before = { ...node };
  if (kind === 'dies') node.up = false;
  if (kind === 'returns') node.up = true;
  if (kind === 'demotedByHand' && node.inRaft) node.wished = 'WORKER';
  if (kind === 'carriedOut' && node.inRaft && node.wished === 'WORKER') node.inRaft = false;
  if (!isSafe(model)) Object.assign(node, before);
  elect(model);
};

const named = (model: Model, which: readonly number[]): NodeObservation[] => {
  const ids = new Set(which.map((at) => model.nodes[at % model.nodes.length]?.id));
  return observed(model).filter(({ id }) => ids.has(id));
};
const now = (model: Model, ids: ReadonlySet<string>): NodeObservation[] =>
  observed(model).filter(({ id }) => ids.has(id));

const isAllowed = (validate: () => ValidationResult, overrides: readonly GuardName[]): boolean => {
  try {
    checkGuards(validate(), { overrides });
    return true;
  } catch {
    return false;
  }
};

/** As demote.ts acts: judged as a whole, then each target again on what is so by then. */
const applyEvent = (model: Model, event: Extract<Event, { which: number[] }>, allowed: () => void): void => {
  const overrides = event.overridden ? guardNames : [];
  const validate = event.kind === 'demote' ? checkDemotionRules : checkPromotionRules;
  const targets = named(model, event.which);
  if (!isAllowed(() => validate(observed(model), targets), overrides)) return;
  const others = [...event.between];
  for (const { id } of event.kind === 'demote' ? sortForDemotion(targets) : targets) {
    const other = others.shift();
    if (other && !Array.isArray(other.which)) happen(model, other as Extract<Event, { which: number }>);
    if (!isAllowed(() => validate(observed(model), now(model, new Set([id]))), overrides)) continue;
    const node = model.nodes.find((one) => one.id === id);
    if (!node) continue;
    const tolerated = toleratesOf(model.nodes);
    if (event.kind === 'promote') {
      node.wished = 'MANAGER';
      node.inRaft ||= node.up;
    } else {
      node.wished = 'WORKER';
      node.inRaft = false;
    }
    elect(model);
    if (!event.overridden && event.kind === 'demote' && tolerated >= 1)
      expect(toleratesOf(model.nodes)).toBeGreaterThanOrEqual(1);
    allowed();
  }
};

const which = fc.nat({ max: 8 });
const notOurs = fc.record({
  kind: fc.constantFrom('dies' as const, 'returns' as const, 'demotedByHand' as const, 'carriedOut' as const),
  which,
});
const ours = fc.record({
  kind: fc.constantFrom('demote' as const, 'demote' as const, 'promote' as const),
  which: fc.array(which, { minLength: 1, maxLength: 4 }),
  overridden: fc.boolean(),
  between: fc.array(notOurs, { maxLength: 4 }),
});

describe('the quorum rule against a model', () => {
  it('allows no sequence of steps that loses the majority, even with multi-target calls and external changes between them', async () => {
    let steps = 0;
    await fc.assert(
      fc.property(
        fc.integer({ min: 1, max: 7 }),
        fc.integer({ min: 0, max: 2 }),
        fc.array(fc.oneof(notOurs, ours), { minLength: 1, maxLength: 30 }),
        (managers, workers, events) => {
          const nodes = Array.from({ length: managers + workers }, (_, at): ModelNode => {
            const isManager = at < managers;
            return { id: `n${at}`, wished: isManager ? 'MANAGER' : 'WORKER', inRaft: isManager, up: true };
          });
          const model: Model = { nodes, leader: 'n0' };
          for (const event of events) {
            if ('between' in event)
              applyEvent(model, event, () => {
                steps += 1;
                expect(isSafe(model)).toBe(true);
                expect(observed(model).some((node) => isReachable(node))).toBe(true);
              });
            else happen(model, event);
          }
        },
      ),
      { numRuns: 3_000 },
    );
    // A rule that allows nothing loses nothing either.
    expect(steps).toBeGreaterThan(3_000);
  });

  it('refuses every change of managers while there is no leader', () => {
    const nodes = [1, 2, 3, 4].map(
      (at): ModelNode => ({ id: `n${at}`, wished: at < 4 ? 'MANAGER' : 'WORKER', inRaft: at < 4, up: true }),
    );
    const observation = observed({ nodes, leader: '' });
    expect(() => checkDemotionRules(observation, observation.slice(0, 1))).toThrow(
      expect.objectContaining({ code: 'NO_LEADER' }),
    );
    expect(() => checkPromotionRules(observation, observation.slice(3))).toThrow(
      expect.objectContaining({ code: 'NO_LEADER' }),
    );
  });

  it('counts a delayed demotion as both done and not done', () => {
    const up = (id: string, wished: 'MANAGER' | 'WORKER' = 'MANAGER', isUp = true): ModelNode => ({
      id,
      wished,
      inRaft: true,
      up: isUp,
    });
    // Without b three of four are reachable or two of three; without a and b one of two would be.
    const observation = observed({
      nodes: [up('a', 'WORKER'), up('b'), up('c'), up('d'), up('e', 'MANAGER', false)],
      leader: 'c',
    });
    expect(() => checkDemotionRules(observation, observation.slice(1, 3))).toThrow(
      expect.objectContaining({ code: 'WOULD_LOSE_QUORUM' }),
    );
    const last = observed({ nodes: [up('a', 'WORKER'), up('b')], leader: 'b' });
    expect(() => checkDemotionRules(last, last.slice(1))).toThrow(
      expect.objectContaining({ code: 'LAST_MANAGER' }),
    );
  });
});
