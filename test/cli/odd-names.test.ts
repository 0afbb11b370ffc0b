// A machine chooses its hostname, so a name must never run as code, act as an option or imitate a line of Skep's.
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Receiver, startReceiver } from '../server/features/monitoring/webhooks/receiver.ts';
import { at } from '../support/at.ts';
import { queryDatabase } from '../support/database.ts';
import { startInProcessAgent } from '../support/in-process.ts';
import { readOperation, startOperation, waitForAgents, waitForOperation } from '../support/operations.ts';
import { pasteCommand } from '../support/paste.ts';
import { createPerform, type Perform } from '../support/perform.ts';
import { type CliRunner, createAdminCli, skepFile } from '../support/skep.ts';
import { type System, startSystem } from '../support/system.ts';
import { until } from '../support/until.ts';

const substitution = 'web $(touch ran)';
const controls = "w'\nFORGED \u001b[2J\u202e$(touch ran)";
const controlPattern = /[\p{Cc}\p{Bidi_Control}]/u;

describe('machines with odd names, on simulated engines', () => {
  let system: System;
  let perform: Perform;
  let skep: CliRunner;
  let receiver: Receiver;
  let cluster: string;
  let worker: { hostId: string; nodeId: string };
  /** This host is the manager of another swarm. */
  let strangerId: string;
  const agents: { end(): Promise<void> }[] = [];

  const succeed = async (mutation: string, input: Record<string, unknown>) => {
    const result = await perform(mutation, input);
    expect(result).toMatchObject({ state: 'SUCCEEDED' });
    return result;
  };
  const readHost = async (id: string) =>
    (await system.graphql('query($id: ID!) { host(id: $id) { name hostname node { id hostname } } }', { id }))
      .host;
  const renameWorker = async (hostname: string): Promise<void> => {
    await at(system.members, 1).host.rename(hostname);
    await until(
      async () => (await readHost(worker.hostId)).node.hostname === hostname,
      'the node is renamed',
    );
  };
  /** Gives both hosts a name as an earlier release stored it. */
  const storeNames = async (name: string): Promise<void> => {
    await system.server.stop();
    for (const [id, value] of [
      [strangerId, name],
      [worker.hostId, `${name}2`],
    ] as const)
      await queryDatabase(system.dir, 'UPDATE "Host" SET "name" = ? WHERE "id" = ?', value, id);
    await system.server.start();
    await waitForAgents(system.graphql);
  };
  const getCommand = (text: string): string => text.slice(text.lastIndexOf('run: skep ') + 'run: '.length);
  const startMaintenance = async (): Promise<{ id: string; detail: string }> => {
    const { id } = await startOperation(system.graphql, 'rollMaintenance', {
      cluster,
      nodes: [worker.nodeId],
    });
    const detail = await until(async () => {
      const { steps } = await readOperation(system.graphql, id);
      return steps.find((step: { detail: string | null }) => step.detail?.includes('maintenance proceed'))
        ?.detail;
    }, 'the maintenance waits');
    return { id, detail };
  };
  const runInShell = (command: string) =>
    promisify(execFile)('bash', ['-c', `skep() { "$NODE" "$CLI" "$@"; }\n${command}`], {
      cwd: system.dir,
      env: { ...skep.env, NODE: process.execPath, CLI: skepFile },
    });
  const joinStranger = async () => {
    const { failure } = await perform('joinHosts', { cluster, hosts: [{ host: strangerId }] });
    expect(failure.code).toBe('IN_OTHER_SWARM');
    return failure;
  };
  const enrolAs = async (index: number, hostname: string): Promise<string> => {
    const host = at(system.machines.hosts, index);
    const original = { ...host };
    await host.rename(hostname);
    const { payload } = await succeed('createEnrolment', {});
    const agent = await startInProcessAgent({
      clock: system.machines.clock,
      dir: system.dir,
      host: original,
      server: system.server.agentUrl,
      enrolment: payload.secret,
    });
    agents.push(agent);
    return until(async () => {
      const { hosts } = await system.graphql('{ hosts { edges { node { id hostname } } } }');
      return hosts.edges.find(({ node }: any) => node.hostname === hostname)?.node.id;
    }, 'the machine is enrolled');
  };

  beforeAll(async () => {
    const engines = { kind: 'simulated', version: '28.5', speed: 10 } as const;
    system = await startSystem({ engines, hosts: 4, enrolledHosts: 2 });
    cluster = await system.formSwarm();
    perform = createPerform(system.server.url, system.server.adminKey);
    skep = createAdminCli(system);
    skep.env.SKEP_CLUSTER = cluster;
    receiver = await startReceiver();
    const { hostId } = at(system.members, 1);
    worker = { hostId, nodeId: (await readHost(hostId)).node.id };
    strangerId = await enrolAs(2, substitution);
    const advertiseAddr = at(system.machines.hosts, 2).address;
    await succeed('initCluster', { host: strangerId, name: 'other', advertiseAddr });
  });
  afterAll(async () => {
    await Promise.all(agents.map((agent) => agent.end()));
    await receiver?.close();
    await system?.stop();
  });

  it('quotes the name that a machine chose in the hint of IN_OTHER_SWARM', async () => {
    expect(await pasteCommand(getCommand((await joinStranger()).hint))).toEqual({
      args: ['swarm', 'leave', '--host', substitution],
      files: [],
    });
  });

  it.each([`${substitution}3`, `${controls}3`])('quotes the hostname %j in a maintenance', async (name) => {
    await renameWorker(name);
    const { id, detail } = await startMaintenance();
    const pasted = await pasteCommand(getCommand(detail)).catch((error: unknown) => error);
    await succeed('proceedMaintenance', { operation: id });
    await waitForOperation(system.graphql, id);
    expect(pasted).toEqual({ args: ['maintenance', 'proceed', name, '--cluster', 'test'], files: [] });
    expect(detail).not.toMatch(controlPattern);
  });

  it('prints a command that works for a hostname which looks like an option', async () => {
    await renameWorker('--help');
    const { id, detail } = await startMaintenance();
    const { stdout } = await runInShell(getCommand(detail));
    if (stdout !== '--help\n') await succeed('proceedMaintenance', { operation: id });
    expect(await waitForOperation(system.graphql, id)).toMatchObject({ state: 'SUCCEEDED' });
    expect(stdout).toBe('--help\n');
  });

  it('keeps a stored name with control characters usable, and on one line', async () => {
    await storeNames(controls);
    const { message, hint } = await joinStranger();
    expect(message).toContain("w'\\u000aFORGED \\u001b[2J\\u202e");
    expect(hint).not.toMatch(controlPattern);
    const command = getCommand(hint);
    expect(await pasteCommand(command)).toEqual({ args: ['swarm', 'leave', '--host', controls], files: [] });
    const { stdout } = await runInShell(command.replace('swarm leave --host', 'host inspect -q'));
    expect(stdout).toBe(`${strangerId}\n`);
  });

  it('starts no line with a part of a name or label, and keeps the data exact', async () => {
    await succeed('createWebhook', { name: 'chat', url: receiver.url, changes: ['LABEL'] });
    await renameWorker(`${controls}4`);
    const set = [{ key: 'note', value: controls }];
    await succeed('updateNodeLabels', { cluster, nodes: [worker.nodeId], set });
    const { data } = (await receiver.waitFor('node.label_changed')).body;
    expect.soft(data.text).not.toMatch(controlPattern);
    expect(data.change.new).toBe(controls);

    const drain = await succeed('drainNodes', { cluster, nodes: [worker.nodeId], reason: controls });
    await at(system.members, 1).agent.stop();
    await until(async () => (await skep('problems')).out.includes('FORGED'), 'the host has a problem');
    const { problems } = await system.graphql(
      '{ problems { what cause summary nextStep { text command } } }',
    );
    expect.soft(JSON.stringify(problems).replaceAll('\\\\', '')).not.toMatch(/\\n|\\u001b|\u202e/);
    const { nodeId, hostId } = worker;
    for (const line of [
      `node inspect --pretty ${nodeId}`,
      `node update --availability active ${nodeId} --dry-run`,
      `node promote ${nodeId} --dry-run`,
      `node rm ${nodeId}`,
      `decommission ${nodeId} --dry-run`,
      `drain ${nodeId}`,
      `node history ${nodeId}`,
      `host inspect ${hostId}`,
      `host prune ${hostId} --dry-run`,
      `swarm join --host ${strangerId}`,
      `op show ${drain.id}`,
      'problems',
      'audit -n 20',
    ]) {
      const { out, err } = await skep(line);
      expect.soft(out + err, line).toContain('FORGED');
      expect.soft(out + err, line).not.toMatch(/^(Hint: )?FORGED|[^\P{Cc}\n\t]|\u202e/mu);
    }
    const [node] = JSON.parse((await skep(`node inspect ${nodeId}`)).out);
    expect(node).toMatchObject({
      Description: { Hostname: `${controls}4` },
      Spec: { Labels: { note: controls } },
    });
    expect(await readHost(strangerId)).toMatchObject({ name: controls });
  });

  it.each([
    ['a\nb', 'control characters'],
    ['a\u001b[2J', 'control characters'],
    ['a\u202eb', 'control characters'],
    ['--help', 'must not start with a dash'],
  ])('refuses the new name %j', async (name, reason) => {
    const refusal = { code: 'BAD_USER_INPUT', message: expect.stringContaining(reason) };
    expect(await perform.error('renameHost', { id: strangerId, name })).toEqual(refusal);
    expect(await perform.error('createEnrolment', { name })).toEqual(refusal);
  });

  it('accepts a name with spaces and letters of any script', async () => {
    await succeed('renameHost', { id: strangerId, name: 'Büro 2 (東京)' });
    await succeed('createEnrolment', { name: 'Büro 3' });
  });

  it('enrols a machine whose hostname is no valid name under a similar one', async () => {
    expect(await readHost(await enrolAs(3, '--a\nb'))).toMatchObject({ name: 'a-b', hostname: '--a\nb' });
  });
});
