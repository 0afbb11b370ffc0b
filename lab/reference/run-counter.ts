// Counts the containers that each service has started, from the events of the engines. Swarm's task history cannot
// do that: it has five tasks per slot, and none after a scale to 0.
import { get, type IncomingMessage } from 'node:http';
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';
import type { LabHost } from '../engines/host.ts';

export type RunCounter = {
  /** Follows the events of a host, also after its engine has restarted. */
  watch(host: LabHost): void;
  count(service: string): number;
  stop(): void;
};

type ContainerEvent = { Actor: { ID: string; Attributes: Record<string, string> } };

// With `since`, the engine first replays its recent events, which covers the time until the connection.
const path = `/events?since=1&filters=${encodeURIComponent('{"type":["container"],"event":["start"]}')}`;

export function createRunCounter(): RunCounter {
  const serviceByContainer = new Map<string, string | undefined>();
  const controller = new AbortController();
  const { signal } = controller;

  async function readEvents({ socketPath }: LabHost): Promise<void> {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      get({ socketPath, path, signal, agent: false }, resolve).on('error', reject);
    });
    for await (const line of createInterface(response)) {
      const { Actor }: ContainerEvent = JSON.parse(line);
      serviceByContainer.set(Actor.ID, Actor.Attributes['com.docker.swarm.service.name']);
    }
  }

  return {
    async watch(host) {
      while (!signal.aborted) {
        // The request fails while the engine is down.
        await readEvents(host).catch(() => undefined);
        await delay(500);
      }
    },
    count: (service) => [...serviceByContainer.values()].filter((name) => name === service).length,
    stop: () => controller.abort(),
  };
}
