// Runs docs/api/nodes.md against a self-signed server, with the keys that the page names.
import { expect, it, onTestFinished } from 'vitest';
import { at } from '../../support/at.ts';
import { checkConsoleExamples } from '../../support/console-examples.ts';
import { findCommands, readShellBlocks } from '../../support/doc-commands.ts';
import { createResponseChecker } from '../../support/graphql-examples.ts';
import { prepare } from '../../support/manual-shell.ts';
import { startSecureManual } from '../../support/secure-manual.ts';
import { snippet } from '../../support/snippets.ts';
import { subscribe } from '../../support/ws-subscriber.ts';

it('docs/api/nodes.md', async () => {
  const { system, shell, connect } = await startSecureManual(4);
  onTestFinished(() => system.stop());
  await prepare(
    shell,
    `skep swarm init --host web-1 --name production --protect
    skep swarm join --host web-2 --host web-3
    skep node update --label-add spare=yes web-2
    ${at(findCommands(at(readShellBlocks('docs/api/basics.md', '## Connect'), 0), 'skep key create'), 0)}`,
  );
  await checkConsoleExamples('docs/api/nodes.md', shell, { varying: [/(?<=^Key \S+ \()\w{8}/] });
  const operatorKey = (await prepare(shell, 'cat my-app.key')).trim();
  const operator = system.as(operatorKey);
  const admin = system.as((await prepare(shell, 'cat fleet.key')).trim());
  const { run, check } = createResponseChecker('docs/api/nodes.md');
  const expectSummary = async (graphql: typeof admin, request: string, summary: string): Promise<void> =>
    expect(Object.values(await graphql(request))).toEqual([{ state: 'SUCCEEDED', summary }]);
  const since = system.now().toISOString();

  const list = snippet('docs/api/nodes.md', 'ListNodes');
  const { nodes: firstPage } = await run(operator, list);
  const { nodes: lastPage } = await operator(list, { after: firstPage.pageInfo.endCursor });
  expect(lastPage.pageInfo.hasNextPage).toBe(false);
  const follow = snippet('docs/api/nodes.md', 'FollowNodes');
  const events = subscribe(connect(operatorKey), follow, { after: firstPage.eventCursor });

  await run(operator, snippet('docs/api/nodes.md', 'Label'));
  await expectSummary(
    operator,
    snippet('docs/api/nodes.md', 'Promote'),
    'promoted web-2 and web-3 to manager',
  );
  await expectSummary(admin, snippet('docs/api/nodes.md', 'Join'), 'joined web-4 to the swarm as a worker');
  system.machines.world?.createTaskVolumes();
  await prepare(
    shell,
    `skep service create --name shop_db --constraint node.role==worker --mount source=shop_data,target=/data postgres:17-alpine
    skep service update --constraint-rm node.role==worker shop_db`,
  );
  const drain = snippet('docs/api/nodes.md', 'Drain');
  await run(operator, drain);
  const overridden = await operator(drain.replace('reason:', 'override: [PROTECTED_SERVICE], reason:'));
  expect(overridden.drainNodes.state).toBe('SUCCEEDED');
  await prepare(shell, 'skep service rm shop_db');
  await expectSummary(
    admin,
    snippet('docs/api/nodes.md', 'Rotate'),
    'rotated the worker join token of production',
  );
  await run(admin, snippet('docs/api/nodes.md', 'Reveal'));
  await run(operator, snippet('docs/api/nodes.md', 'WhoDidIt'), { since });
  expect(
    await operator(
      `query($node: NodeRef!, $since: DateTime) {
        node(ref: $node) { lastAvailabilityChange { new actor { name } } }
        nodeHistory(filter: { node: $node, since: $since }) { edges { node { summary } } }
        outages(filter: { node: $node, since: $since }) { edges { node { cause } } }
        auditLog(filter: { rotatedTokens: [WORKER, MANAGER], since: $since }) { edges { node { actor { name } reason } } }
      }`,
      { node: 'web-4', since },
    ),
  ).toEqual({
    node: { lastAvailabilityChange: { new: 'DRAIN', actor: { name: 'my-app' } } },
    nodeHistory: {
      edges: ['drained web-4', 'pinned shop_db to web-4', 'joined web-4 to the swarm as a worker'].map(
        (summary) => ({ node: { summary } }),
      ),
    },
    outages: { edges: [] },
    auditLog: { edges: [{ node: { actor: { name: 'fleet' }, reason: 'pasted into a chat' } }] },
  });
  await expectSummary(admin, snippet('docs/api/nodes.md', 'Leave'), 'made web-4 leave the swarm');
  await prepare(shell, 'skep node rm web-4');
  await events.next(({ kind }) => kind === 'REMOVED', 'web-4 is removed');

  await at(system.members, 2).host.kill9();
  const isDown = ({ currentNode }: Record<string, any>): boolean =>
    currentNode?.hostname === 'web-3' && currentNode.health.state === 'DOWN';
  check(follow, { nodeChanged: await events.next(isDown, 'web-3 is down', 60_000) });

  // A dashboard that applies the events as the page says ends with the server's list.
  const rows = new Map<string, object>(
    [...firstPage.edges, ...lastPage.edges].map(({ node: { id, ...row } }) => [id, row]),
  );
  for (const { node, currentNode } of events.received)
    if (currentNode) rows.set(node.id, currentNode);
    else rows.delete(node.id);
  expect([...rows.values()]).toMatchObject([
    { hostname: 'web-1', role: 'MANAGER' },
    { hostname: 'web-2', role: 'MANAGER' },
    { hostname: 'web-3', role: 'MANAGER', health: { state: 'DOWN' } },
  ]);
});
