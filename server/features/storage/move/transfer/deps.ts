// What the functions of this folder need from the rest of the server.
import type { Channels } from '../../../../hosts/agents/channels.ts';
import type { Commands } from '../../../../hosts/agents/commands.ts';
import type { Hosts } from '../../../../hosts/registry.ts';

export type TransferDeps = { hosts: Pick<Hosts, 'find'>; channels: Channels; commands: Commands };

/** Copying uses only streams. */
export type StreamDeps = Omit<TransferDeps, 'commands'>;
