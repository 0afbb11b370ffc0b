// Connects the server's channels to the volume code of agents in memory. Unlike `moveService`, it lets a test ask for
// what the server's own checks would refuse first.
import { createExecute, type Execute } from '../../../../../../agent/commands/executors.ts';
import { createEngine } from '../../../../../../agent/engine/engine.ts';
import { createLog } from '../../../../../../agent/log.ts';
import { createChannels as createAgentChannels } from '../../../../../../agent/streams/channels.ts';
import type { VolumeDeps } from '../../../../../../agent/volumes/deps.ts';
import { digestVolume, exportVolume } from '../../../../../../agent/volumes/export-volume.ts';
import { createHolders } from '../../../../../../agent/volumes/holders.ts';
import { importVolume } from '../../../../../../agent/volumes/import-volume.ts';
import type { LabHost } from '../../../../../../lab/host.ts';
import { allowedNames } from '../../../../../../protocol/allow.ts';
import { parseBinaryFrame } from '../../../../../../protocol/channel.ts';
import type { StreamDeps } from '../../../../../../server/features/storage/move/transfer/deps.ts';
import {
  createAgentConnection,
  createAgentConnections,
} from '../../../../../../server/hosts/agents/agent-connections.ts';
import { createChannels } from '../../../../../../server/hosts/agents/channels.ts';
import type { Host } from '../../../../../../server/hosts/host.ts';
import { createClock } from '../../../../../../shared/clock.ts';

export type LinkedAgent = {
  hostId: string;
  execute: Execute;
  /** Breaks the connection on both sides. */
  disconnect(): void;
  /** Resolves when the agent has cleaned up after its streams. */
  idle(): Promise<void>;
};

/** Copies a binary frame, as a socket would. */
const parseFrame = (frame: string | Buffer) =>
  typeof frame === 'string' ? JSON.parse(frame) : parseBinaryFrame(Buffer.from(frame));

/** @param hostRoot the folder in which the agents look for the disk of /var/lib/docker. */
export const linkAgents = (hostRoot: string) => {
  const connections = createAgentConnections();
  const hosts = new Map<string, Host>();
  const deps: StreamDeps = {
    hosts: { find: (id) => hosts.get(id) ?? null },
    channels: createChannels(connections),
  };

  const link = ({ hostname: hostId, socketPath }: LabHost): LinkedAgent => {
    const clock = createClock();
    const engine = createEngine({ socketPath });
    const volumeDeps: VolumeDeps = {
      engine,
      holders: createHolders({ engine, clock }),
      hostRoot,
      stateFolder: null,
      clock,
    };
    const agentChannels = createAgentChannels({
      serve: async (body, channel) => {
        if (body.kind === 'ExportVolume') await exportVolume(volumeDeps, body, channel);
        if (body.kind === 'ImportVolume') await importVolume(volumeDeps, body, channel);
        if (body.kind === 'DigestVolume') await digestVolume(volumeDeps, body, channel);
      },
      allow: new Set(allowedNames),
      log: createLog({ level: 'fatal', write: () => {} }),
    });
    const connection = createAgentConnection(hostId, 'boot', {
      close: () => {},
      probe: async () => true,
      send: (frame) => agentChannels.receive(parseFrame(frame), frame.length),
    });
    agentChannels.attached({
      send: async (frame) => deps.channels.receive(connection, parseFrame(frame), frame.length),
    });
    connections.open(connection);
    // The server opens channels only to an agent that listens for commands.
    void connection.commands().next();
    hosts.set(hostId, { id: hostId, name: hostId, report: { allow: allowedNames } } as Host);
    return {
      hostId,
      execute: createExecute({ engine, hostRoot, volumeDeps }),
      disconnect: () => {
        connections.remove(connection);
        agentChannels.detached();
      },
      idle: agentChannels.stopped,
    };
  };
  return { deps, link };
};
