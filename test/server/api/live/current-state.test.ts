// A replayed event has the state of its time, and also the state of now.
import type { Client } from 'graphql-ws';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { at } from '../../../support/at.ts';
import { createPerform, type Perform } from '../../../support/perform.ts';
import { type System, startSystem } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';
import { connect, subscribe } from '../../../support/ws-subscriber.ts';

let system: System;
let perform: Perform;
let socket: Client;
let cluster: string;
let start: string;

beforeAll(async () => {
  system = await startSystem({ engines: { kind: 'simulated', version: '28.5', speed: 10 }, hosts: 2 });
  cluster = await system.formSwarm();
  perform = createPerform(system.server.url, system.server.adminKey);
  socket = connect(system.server.socketUrl, system.server.adminKey);
  start = (await system.graphql('{ eventCursor }')).eventCursor;
});
afterAll(async () => {
  await socket?.dispose();
  await system?.stop();
});

const replay = (field: string, selection: string) => {
  const subscriber = subscribe(socket, `subscription { ${field}(after: "${start}") { kind ${selection} } }`);
  onTestFinished(subscriber.stop);
  return subscriber;
};

it('currentService follows the service until it is removed', async () => {
  const selection = 'service { replicas } currentService { replicas }';
  const live = replay('serviceChanged', selection);
  await perform('createService', { cluster, name: 'web', image: 'bb:1', replicas: 0 });
  // Two changes between two reads of the service would be one event.
  await live.next(({ kind }) => kind === 'ADDED', 'the creation');
  await perform('updateService', { cluster, service: 'web', replicas: 1 });
  expect(await live.next(({ service }) => service.replicas === 1, 'the update')).toMatchObject({
    currentService: { replicas: 1 },
  });
  const readFirst = () => replay('serviceChanged', selection).next(() => true, 'the first event');
  expect(await readFirst()).toMatchObject({ service: { replicas: 0 }, currentService: { replicas: 1 } });
  await perform('removeService', { cluster, service: 'web' });
  expect((await live.next(({ kind }) => kind === 'REMOVED', 'the removal')).currentService).toBeNull();
  expect(await readFirst()).toMatchObject({ service: { replicas: 0 }, currentService: null });
});

it('currentOperation has the state and the maintenance that a query returns', async () => {
  const { node } = await system.graphql(`{ node(ref: "${at(system.members, 1).host.hostname}") { id } }`);
  const { id } = await perform('rollMaintenance', { cluster, nodes: [node.id], proceed: 'NONE' });
  const fields = 'id state maintenance { nodes { nodeId } }';
  const operation = await until(async () => {
    const { operation } = await system.graphql(`{ operation(id: "${id}") { ${fields} } }`);
    return operation.state === 'SUCCEEDED' && operation;
  }, 'the maintenance has ended');
  const events = replay('operationChanged', `operation { id state } currentOperation { ${fields} }`);
  const first = await events.next((event) => event.operation.id === id, 'its first event');
  expect(first.operation.state).not.toBe('SUCCEEDED');
  expect(first.currentOperation).toEqual({ ...operation, maintenance: { nodes: [{ nodeId: node.id }] } });
});

it('currentProblem is null once the problem is over', async () => {
  const { host } = at(system.members, 1);
  const selection = 'problem { kind } currentProblem { kind }';
  const isDown = ({ problem }: Record<string, any>): boolean => problem.kind === 'NODE_DOWN';
  const live = replay('problemChanged', selection);
  await host.stop();
  expect((await live.next(isDown, 'the problem')).currentProblem).toEqual({ kind: 'NODE_DOWN' });
  await host.start();
  await live.next((event) => isDown(event) && event.kind === 'REMOVED', 'its end');
  expect(await replay('problemChanged', selection).next(isDown, 'the problem')).toMatchObject({
    kind: 'ADDED',
    currentProblem: null,
  });
});
