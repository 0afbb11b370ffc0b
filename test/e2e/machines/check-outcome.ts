// Checks the outcome of a request against the engines, at the moment when Skep responds.
import { type EngineState, findEngine, findNode, listNodeEngines } from './engine-state.ts';
import type { Request } from './requests.ts';
import type { Outcome } from './skep-state.ts';
import { compare } from './violation.ts';

/** All of the effect holds, and nothing else has changed. After a refusal, the effect is empty. */
export const checkEffect = (
  { joins, leaves = [], nodes = {}, emptiedNodeId }: Request['effect'],
  before: EngineState,
  after: EngineState,
): string[] => {
  const joinedId = joins && findEngine(after, joins.machine.host)?.nodeId;
  const checkNodes = before.nodes.flatMap(({ id, role, availability, labels }) => {
    const [change, node] = [nodes[id], findNode(after, id)];
    if (change === null) return node ? `node ${id} is still listed` : [];
    return compare(`node ${id}`, node, {
      role,
      availability,
      labels,
      ...change,
      ...(change?.role && node?.state === 'READY' && { isReachable: change.role === 'MANAGER' }),
    });
  });
  const checkEngines = before.engines.flatMap(({ host, hostname, nodeId, isInSwarm }) => {
    const engine = findEngine(after, host);
    if (leaves.some((machine) => machine.host === host))
      return compare(hostname, engine, { isInSwarm: false });
    // An engine whose node was removed may drop it by itself.
    const mayChange = host === joins?.machine.host || (isInSwarm && !findNode(before, nodeId));
    return mayChange ? [] : compare(hostname, engine, { nodeId });
  });
  return [
    ...checkNodes,
    ...checkEngines,
    ...after.nodes.flatMap(({ id }) =>
      id === joinedId || findNode(before, id) ? [] : `node ${id} has appeared`,
    ),
    ...(joins
      ? compare(`the node of ${joins.machine.name}`, findNode(after, joinedId), {
          ...joins.settings,
          state: 'READY',
          isReachable: joins.settings.role === 'MANAGER',
        })
      : []),
    ...listNodeEngines(after, emptiedNodeId ?? '').flatMap((engine) =>
      compare(engine.hostname, engine, { services: [] }),
    ),
    ...compare('the swarm', after, { services: before.services }),
  ];
};

/** Skep refuses if, and only if, the engines show a reason, and it names that reason. */
export const checkRefusal = (refusals: readonly string[], { state, failure, guards }: Outcome): string[] => {
  if (state !== 'REFUSED')
    return refusals.length > 0 || state !== 'SUCCEEDED'
      ? [
          `expected ${refusals.join(' or ') || 'a success'}, but it ended ${state} ${failure?.code}: ${failure?.message}`,
        ]
      : [];
  const codes = [failure?.code ?? '', ...guards.map(({ code }) => code)];
  return codes.every((code) => refusals.includes(code))
    ? []
    : [`a needless refusal, ${codes.join(', ')}: ${failure?.message}`];
};
