// The fault of the server's own link: no host reaches the server, while the swarm keeps working.
import { setTimeout as delay } from 'node:timers/promises';
import { expect } from 'vitest';
import { type PortRule, serverPort } from '../../../lab/reference/firewall.ts';
import { connectToLabServer, findFirstAdminKey } from '../../support/lab-server-client.ts';
import { subscribeSse } from '../../support/sse.ts';
import { until } from '../../support/until.ts';
import { runOnWorkstation } from '../reference-swarm/installation.ts';
import type { Fault } from './faults.ts';
import type { WatchedSwarm } from './watch.ts';

const serverRule: PortRule = { direction: 'out', port: serverPort, protocol: 'tcp' };
const falseClaim = /quorum is lost|QUORUM_LOST|NO_LEADER|NO_QUORUM|cluster recover|rebuild/i;
const sampleQuery = '{ clusters { state quorum { advice } recoveryPlan { rebuildSteps { text } } } }';

/** Collects what Skep announces: each event of a problem, and samples of the state and the advice. */
const recordAnnouncements = async ({ swarm: { lab }, server }: WatchedSwarm) => {
  const key = findFirstAdminKey(server.stdout);
  const client = await connectToLabServer(lab, lab, key);
  const query = 'subscription { problemChanged { problem { kind what cause } } }';
  const subscriber = subscribeSse(`${client.url}graphql`, key, query);
  await until(subscriber.isOpen, 'the subscription is open');
  const samples = new Set<string>();
  let isStopped = false;
  const sampling = (async () => {
    for (; !isStopped; await delay(250)) samples.add(JSON.stringify(await client.graphql(sampleQuery)));
  })().catch((error: unknown) => error);
  return async (): Promise<string[]> => {
    isStopped = true;
    const errors = [(await sampling) ?? [], subscriber.errors].flat();
    subscriber.stop();
    await client.close();
    expect(errors).toEqual([]);
    return [...samples, ...subscriber.received.map((event) => JSON.stringify(event))];
  };
};

let stopRecording: (() => Promise<string[]>) | undefined;

export const serverLinkFault: Fault = {
  canHitManager: true,
  inject: async ({ watched, swarm, host }) => {
    stopRecording = await recordAnnouncements(watched);
    await Promise.all(swarm.hosts.map((peer) => swarm.firewall.close(peer, serverRule)));
    // The dry run waits for the manager's agent until that has timed out.
    const { out, err } = await runOnWorkstation(swarm, `skep node drain --dry-run ${host.hostname}`);
    expect(out + err).toMatch(/^Error: .*\nHint: Check the server’s own network/m);
    expect(out + err).not.toMatch(falseClaim);
  },
  isNamedBy: ({ kind, nextStep }) => kind === 'CLUSTER_UNREACHABLE' && nextStep.text.includes('own network'),
  healthCauses: ['AGENT_SILENT'],
  cleanUp: async ({ swarm }) => {
    for (const host of swarm.hosts) await swarm.firewall.open(host, serverRule);
    const announcements = (await stopRecording?.()) ?? [];
    expect.soft(announcements.filter((text) => falseClaim.test(text))).toEqual([]);
  },
};
