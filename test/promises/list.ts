// Skep's promises, the tests for each, and the deliberate break in the code that each test must detect.

/** An edit that violates a promise. `find` occurs exactly once in the file. */
type Break = { file: string; find: string; replace: string };

export type PromiseTest = {
  /** The vitest file. */
  test: string;
  /** The title of the test, or the end of it. */
  name: string;
  /** With this edit the named test fails: `npm run promises` applies it to a temporary copy of the checkout. */
  broken: Break;
};

export type ProductPromise = { number: number; statement: string; tests: readonly PromiseTest[] };

/** In the order of docs/architecture.md, which links to the first test of each. */
export const corePromises: readonly ProductPromise[] = [
  {
    number: 1,
    statement:
      'Skep records every change durably before it makes it. If it cannot record a change, it does not make it. The hold and release of a pin are recorded in the journal of the agent that makes them, and reach the audit log later.',
    tests: [
      {
        test: 'test/promises/recorded-first.test.ts',
        name: 'no record, no action: the engine receives nothing, reads continue, and it recovers by itself',
        broken: {
          file: 'server/operations/operations.ts',
          find: "log.error({ err: error, operation: operation.id }, 'an intent could not be recorded');",
          replace: 'return;',
        },
      },
      {
        test: 'test/promises/recorded-first.test.ts',
        name: 'an intent is on disk before the engine is called, even if the server dies right then',
        broken: {
          file: 'server/operations/store.ts',
          find: 'if (!operation.isIntentDeferred) await appendIntent(tx, emit, stored);',
          replace: '',
        },
      },
      {
        test: 'test/server/features/storage/pin-holds/records.slow.test.ts',
        name: 'has journaled a hold before the engine is called, even if the agent dies right then',
        broken: { file: 'agent/pins/write.ts', find: 'journal.begin(write);', replace: '' },
      },
      {
        test: 'test/server/platform/database.test.ts',
        name: 'runs each with the settings that the guarantees depend on',
        broken: {
          file: 'server/platform/database/sqlite-connection.ts',
          find: "['synchronous', 2]",
          replace: "['synchronous', 1]",
        },
      },
      {
        test: 'test/server/platform/write-groups.test.ts',
        name: 'acknowledges nothing, and calls nothing, before the COMMIT',
        broken: {
          file: 'server/platform/database/write-queue.ts',
          find: '      await transaction.commit();',
          replace: '      queueMicrotask(() => void transaction.commit());',
        },
      },
      {
        test: 'test/server/platform/write-groups.test.ts',
        name: 'keeps nine of ten when one fails, in their order, and shows none of them before the COMMIT',
        broken: {
          file: 'server/platform/database/write-queue.ts',
          find: '    await (succeeded ? transaction.release() : transaction.undo());',
          replace: '    await transaction.release();',
        },
      },
    ],
  },
  {
    number: 2,
    statement: 'Every recorded change gets exactly one outcome, also after a crash.',
    tests: [
      {
        test: 'test/server/operations/lifecycle.test.ts',
        name: 'each operation has one intent and one outcome, and the chain of records holds',
        broken: {
          file: 'server/operations/store.ts',
          find: '        if (!ended) return;',
          replace: "        if (!ended || operation.state === 'REFUSED') return;",
        },
      },
      {
        test: 'test/e2e/restart/server-killed.slow.test.ts',
        name: 'leaves a consistent audit log: no command started twice, nothing EXTERNAL, one outcome each',
        broken: {
          file: 'server/operations/operations.ts',
          find: 'if (action) runner.resume(action, operation);',
          replace: 'if (action) void action;',
        },
      },
    ],
  },
  {
    number: 3,
    statement: 'A command takes effect at most once, even if the server, an agent or an engine is killed.',
    tests: [
      {
        test: 'test/e2e/restart/lost-responses.slow.test.ts',
        name: 'neither reports SUCCEEDED nor retries when the call had no effect and its outcome is unknown',
        broken: {
          file: 'agent/commands/journal.ts',
          find: "return { state: lines.some((line) => line.state === 'started') ? 'started' : 'accepted', isConfirmed };",
          replace: "return { state: 'accepted', isConfirmed };",
        },
      },
      {
        test: 'test/server/swarm/clusters/single-node-reads.test.ts',
        name: 'falls back to a full read when a node that the agent reported cannot be saved',
        broken: {
          file: 'server/swarm/clusters/observe/read.ts',
          find: 'if (error instanceof DatabaseError) return false;',
          replace: '',
        },
      },
    ],
  },
  {
    number: 4,
    statement: '`SUCCEEDED` means that Skep saw the cluster in the new state after the change.',
    tests: [
      {
        test: 'test/e2e/restart/lost-responses.slow.test.ts',
        name: 'neither reports SUCCEEDED nor retries when the call had no effect and its outcome is unknown',
        broken: {
          file: 'server/swarm/nodes/write-node.ts',
          find: 'if (fresh && node && isApplied(node, fresh)) return fresh;',
          replace: 'if (fresh && node) return fresh;',
        },
      },
      {
        test: 'test/server/swarm/nodes/drain.slow.test.ts',
        name: 'fails at the deadline with the tasks that are left, and the node stays in drain',
        broken: {
          file: 'server/swarm/nodes/empty.ts',
          find: 'if (snapshot.left.length > 0) {',
          replace: 'if (snapshot.left.length > 9) {',
        },
      },
    ],
  },
  {
    number: 5,
    statement:
      'Skep never breaks the majority of managers, except while a maintenance restarts one of only one or two. For that, and to give up fault tolerance, you must override a check with a reason.',
    tests: [
      {
        test: 'test/server/refusals/quorum.test.ts',
        name: 'no override allows losing the quorum',
        broken: {
          file: 'server/swarm/clusters/health/quorum.ts',
          find: 'const needed = managers === 0 ? 0 : Math.floor(managers / 2) + 1;',
          replace: 'const needed = managers === 0 ? 0 : 1;',
        },
      },
      {
        test: 'test/server/swarm/nodes/quorum-rule.test.ts',
        name: 'allows no sequence of steps that loses the majority, even with multi-target calls and external changes between them',
        broken: {
          file: 'server/swarm/nodes/role-rules.ts',
          find: 'if (quorum.tolerates < 0)',
          replace: 'if (quorum.tolerates < -1)',
        },
      },
      {
        test: 'test/server/swarm/nodes/quorum-rule.test.ts',
        name: 'counts a delayed demotion as both done and not done',
        broken: {
          file: 'server/swarm/nodes/role-rules.ts',
          find: 'const leaving = nodes.filter(isLeavingRaft);',
          replace: 'const leaving = nodes.filter(isLeavingRaft).slice(0, 0);',
        },
      },
      {
        test: 'test/server/swarm/nodes/drain.slow.test.ts',
        name: 'executes only one of several concurrent drains',
        broken: {
          file: 'server/swarm/nodes/drain-guards.ts',
          find: 'listEarlierOperations(operation).find(isDraining);',
          replace: 'listEarlierOperations(operation).find(() => false);',
        },
      },
      {
        test: 'test/server/features/machines/maintenance/rule.test.ts',
        name: 'never exceeds the limit and never loses quorum, whatever else fails and recovers',
        broken: {
          file: 'server/features/machines/maintenance/rules.ts',
          find: 'isManagerNode(node) && tolerates < 0',
          replace: 'isManagerNode(node) && tolerates < -1',
        },
      },
    ],
  },
  {
    number: 6,
    statement:
      'A subscriber gets every change after its cursor once and in order, or the error `CURSOR_TOO_OLD`. Slow subscribers do not affect others.',
    tests: [
      {
        test: 'test/server/api/live/cursors.test.ts',
        name: 'lets each query continue as a subscription that leads to the final state',
        broken: {
          file: 'server/platform/events/recent-events.ts',
          find: 'while ((entries[first - 1]?.event.seq ?? 0) > seq) first -= 1;',
          replace: 'while ((entries[first - 1]?.event.seq ?? 0) > seq + 1) first -= 1;',
        },
      },
      {
        test: 'test/server/api/live/without-engines.long.test.ts',
        name: 'refuse a cursor that is too old, or of another server, over both transports',
        broken: {
          file: 'server/platform/events/event-reader.ts',
          find: 'seq < floorSeq',
          replace: 'seq < 0 * floorSeq',
        },
      },
      {
        test: 'test/server/api/live/shared-subscriptions.test.ts',
        name: 'continue from where they started or stalled, without gaps or duplicates, at any reading speed',
        broken: {
          file: 'server/platform/events/followers.ts',
          find: 'if (!offer(event)) break;',
          replace: 'offer(event);',
        },
      },
      {
        test: 'test/server/api/slow-connections.long.test.ts',
        name: 'has its connection closed, over a WebSocket and SSE, while reading clients receive everything',
        broken: {
          file: 'server/api/live/slow-readers.ts',
          find: 'else if (now - progress.lastProgressAt > seconds * 1_000) socket.destroy();',
          replace: '',
        },
      },
    ],
  },
  {
    number: 7,
    statement:
      'No secret, environment value or driver option value is written to logs, records, errors or journals, or unencrypted to the database.',
    tests: [
      {
        test: 'test/server/audit/secrets.test.ts',
        name: 'one that a user put into the wrong field is redacted',
        broken: {
          file: 'server/operations/operations.ts',
          find: 'reason: common.reason && redactText(common.reason),',
          replace: 'reason: common.reason,',
        },
      },
      {
        test: 'test/e2e/upgrade/masking.slow.test.ts',
        name: 'are masked in the CSV export',
        broken: {
          file: 'server/audit/export-csv.ts',
          find: '...redactRecord(row),',
          replace: '...row,',
        },
      },
      {
        test: 'test/agent/commands.test.ts',
        name: 'no secret reaches journal, log or failure',
        broken: {
          file: 'protocol/commands.ts',
          find: "{ unlockKey: stringSchema }, ['unlockKey']",
          replace: '{ unlockKey: stringSchema }',
        },
      },
      {
        test: 'test/server/audit/secrets.test.ts',
        name: 'no file of the server or an agent contains one, except for the line of the first start',
        broken: {
          file: 'server/features/monitoring/webhooks/webhook.ts',
          find: 'seal.encrypt(text, ',
          replace: '((open: string, _of: string): string => open)(text, ',
        },
      },
    ],
  },
  {
    number: 8,
    statement:
      'Changed, deleted or reordered history is detected, even after it was rebuilt and signed again.',
    tests: [
      {
        test: 'test/server/audit/history.test.ts',
        name: 'detects an edit, even one made with the triggers removed',
        broken: {
          file: 'server/audit/chain.ts',
          find: 'return row.hash === hashRecord(row) ? null',
          replace: 'return row.hash !== null ? null',
        },
      },
      {
        test: 'test/server/audit/witness.long.test.ts',
        name: 'their heads reveal a log that was rebuilt and signed again with the server’s key',
        broken: {
          file: 'server/audit/compare-heads.ts',
          find: "return hashes.get(head.seq) === head.hash ? 'FITS' : 'CONTRADICTS';",
          replace: "return hashes.has(head.seq) ? 'FITS' : 'CONTRADICTS';",
        },
      },
      {
        test: 'test/server/audit/seals.slow.test.ts',
        name: 'detects a forged seal that hides deleted records',
        broken: {
          file: 'server/audit/verify-seals.ts',
          find: 'if (!verifySealSignature(keys, seal))',
          replace: "if (seal.signature === '')",
        },
      },
    ],
  },
  {
    number: 9,
    statement: 'A list is complete, or says that it is not.',
    tests: [
      {
        test: 'test/promises/lists.test.ts',
        name: 'a list that cannot be read now says so, of each node and of the cluster, and never shrinks',
        broken: {
          file: 'server/swarm/nodes/schema/node.ts',
          find: 'return cluster !== null && isStale(cluster);',
          replace: 'return cluster === null;',
        },
      },
      {
        test: 'test/promises/lists.test.ts',
        name: 'pages add up to the whole, and more than a page may hold is refused, never clamped',
        broken: {
          file: 'server/graphql/pagination.ts',
          find: 'next: start + size < sorted.length,',
          replace: 'next: false,',
        },
      },
    ],
  },
];

/** The promises from number 10 on. */
export const furtherPromises: readonly Omit<ProductPromise, 'number'>[] = [
  {
    statement: 'Only enrolled agents can connect. Relayed, copied and revoked ones are refused.',
    tests: [
      {
        test: 'test/agent/tls.test.ts',
        name: 'a relay between two TLS connections never sees the enrolment secret',
        broken: {
          file: 'agent/link/trusted-server.ts',
          find: 'if (!verifySignature(publicKey, formatServerProof(opening, generation), signature)) {',
          replace: "if (publicKey === '') {",
        },
      },
      {
        test: 'test/agent/tls.test.ts',
        name: 'a captured attach is useless on another connection',
        broken: {
          file: 'server/hosts/agents/agent-session.ts',
          find: 'verifyAgentSignature(publicKey, formatAgentProof(opening, claim), claim.signature);',
          replace: 'true;',
        },
      },
      {
        test: 'test/agent/identity.slow.test.ts',
        name: 'with another boot and a responsive older connection, both are quarantined',
        broken: {
          file: 'server/hosts/agents/identity-rule.ts',
          find: '(await older.probe())',
          replace: '(await older.probe()) === null',
        },
      },
      {
        test: 'test/agent/identity.slow.test.ts',
        name: 'is disconnected within a second although it sends nothing, and cannot reconnect',
        broken: {
          file: 'server/hosts/actions.ts',
          find: "agentConnections.get(id)?.close(4403, 'revoked');",
          replace: '',
        },
      },
      {
        test: 'test/server/hosts/agent-authentication.test.ts',
        name: 'of a hundred that try one secret at once, one is enrolled',
        broken: {
          file: 'server/hosts/enrolments.ts',
          find: '  suspendedAt: null,\n  usedAt: null,\n',
          replace: '  suspendedAt: null,\n',
        },
      },
    ],
  },
  {
    statement:
      'A key can see and do only what its role and clusters allow, over every transport. Guessing is limited.',
    tests: [
      {
        test: 'test/server/api/fast-path.slow.test.ts',
        name: 'never returns bytes that were cached for a key with other permissions',
        broken: {
          file: 'server/api/compiled/response-cache.ts',
          find: 'permissionsKey}\\n',
          replace: 'caller.viewer.grants[0]?.role}\\n',
        },
      },
      {
        test: 'test/server/access/cluster-scope.slow.test.ts',
        name: 'a key for no cluster has no permissions anywhere, but may query its own identity',
        broken: {
          file: 'server/access/grants.ts',
          find: 'if (grant.clusters?.length === 0) return [];',
          replace: '',
        },
      },
      {
        test: 'test/server/api/rate-limits.test.ts',
        name: '120 from one address: after 20 it must wait; the right key is accepted, from there and from elsewhere',
        broken: {
          file: 'server/api/authenticate.ts',
          find: 'await attempts.recordFailure(sourceAddress);',
          replace: '',
        },
      },
    ],
  },
  {
    statement:
      'Forged answers of an OpenID provider are refused. A person gets the rights of one group until the session ends.',
    tests: [
      {
        test: 'test/server/access/oidc-protocol.long.test.ts',
        name: 'an ID token whose groups were added after signing',
        broken: {
          file: 'server/access/oidc-provider.ts',
          find: '          enableNonRepudiationChecks,\n',
          replace: '',
        },
      },
      {
        test: 'test/server/access/oidc-protocol.long.test.ts',
        name: 'fails with another state, without one, in another browser, or a second time',
        broken: {
          file: 'server/access/oidc-endpoint.ts',
          find: "({ checks }) => checks.state === searchParams.get('state')",
          replace: '() => true',
        },
      },
      {
        test: 'test/server/access/oidc.slow.test.ts',
        name: 'ends immediately when revoked, with its connections, but the user’s other sessions do not',
        broken: {
          file: 'server/access/sessions.ts',
          find: '        () => evict(id),\n      );\n      expiryNotifier.notifyEnded(id);',
          replace: '      );\n      expiryNotifier.notifyEnded(id);',
        },
      },
    ],
  },
  {
    statement: 'After a restore, old cursors are refused and no command is sent again.',
    tests: [
      {
        test: 'test/e2e/restart/restore.long.test.ts',
        name: 'starts a new generation when the database is older than the data directory indicates',
        broken: {
          file: 'server/operations/recover.ts',
          find: 'if (restored) {',
          replace: "if (restored && operation.id === '') {",
        },
      },
    ],
  },
  {
    statement: 'An alarm is delivered with the same id, even if the server is killed in between.',
    tests: [
      {
        test: 'test/server/features/monitoring/webhooks/killed.long.test.ts',
        name: 'an alarm is still delivered if only its event was stored',
        broken: {
          file: 'server/features/monitoring/webhooks/watch.ts',
          find: 'let position = Math.min(stored ? Number(stored.value) : reader.head(), reader.head());',
          replace: 'let position = reader.head();',
        },
      },
      {
        test: 'test/server/features/monitoring/webhooks/units.test.ts',
        name: 'an alarm that ends within the grace period is never sent, however often it recurs',
        broken: {
          file: 'server/features/monitoring/webhooks/conditions.ts',
          find: 'if (!existing.toldAt) continue;',
          replace: '',
        },
      },
    ],
  },
  {
    statement:
      'Skep never rebuilds a working cluster from one manager, and changes nothing while two swarms have the same id.',
    tests: [
      {
        test: 'test/agent/recover-swarm.test.ts',
        name: 'refuses an engine that sees a leader',
        broken: {
          file: 'agent/commands/membership.ts',
          find: 'if (!swarm.Error) throw',
          replace: 'if (swarm.Error === undefined) throw',
        },
      },
      {
        test: 'test/server/swarm/clusters/split.long.test.ts',
        name: 'finds two when two hosts claim to be the same node',
        broken: {
          file: 'server/swarm/clusters/health/split-brain.ts',
          find: 'const key = duplicates.length > 0 ?',
          replace: 'const key = duplicates.length > 9 ?',
        },
      },
    ],
  },
  {
    statement:
      'A move never gives data two writers, starts no task on a partial copy, and keeps its source, whatever fails at any step.',
    tests: [
      {
        test: 'test/server/features/storage/move/move.slow.test.ts',
        name: 'starts no task on a partial copy when docker deploys the stack during the move',
        broken: {
          file: 'server/features/storage/move/copy-data.ts',
          find: 'for (const node of [target, source])',
          replace: 'for (const node of [source])',
        },
      },
      {
        test: 'test/server/features/storage/move/retained-copies.long.test.ts',
        name: 'does not switch if a container has used the source since it was copied',
        broken: {
          file: 'server/features/storage/move/copy-data.ts',
          find: 'await assertUntouched(deps, deps.moves.get(operationId));',
          replace: '',
        },
      },
      {
        test: 'test/server/features/storage/move/retained-copies.long.test.ts',
        name: 'keeps the copy while the source is dead, and starts the service on it when it is accepted',
        broken: {
          file: 'server/features/storage/move/confirm-source.ts',
          find: 'return result?.sourceDoubt === null;',
          replace: 'return !result?.sourceDoubt;',
        },
      },
    ],
  },
  {
    statement:
      'In a protected cluster, a change that may start a service without its data is refused for every caller, unless it is overridden with a reason. That includes two requests at once.',
    tests: [
      {
        test: 'test/promises/protected-data.slow.test.ts',
        name: 'refuses each mutation that would start a service without its data',
        broken: {
          file: 'server/swarm/services/data/protection/rule.ts',
          find: 'return { guards: mergeGuards(added) };',
          replace: 'return {};',
        },
      },
    ],
  },
  {
    statement:
      'When a node returns from Down, a pinned service starts there only after its old task has stopped, also while the server is down. This needs the running agent of one manager.',
    tests: [
      {
        test: 'test/promises/one-writer.slow.test.ts',
        name: 'gives a pinned service no second writer when its node returns from Down, with or without the server',
        broken: {
          file: 'agent/pins/plan.ts',
          find: "if (tasks.some(isOldWriter)) return 'watch';",
          replace: "if (tasks.some(isOldWriter)) return 'release';",
        },
      },
    ],
  },
];
