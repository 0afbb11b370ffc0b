// The catalogue of the `skep` commands that next steps suggest, such as `skep.activateNode(name)`.
import { accessCommands } from './access.ts';
import { clusterCommands } from './clusters.ts';
import { hostCommands } from './hosts.ts';
import { nodeCommands } from './nodes.ts';
import { serverCommands } from './server.ts';
import { serviceCommands } from './services.ts';
import { stackCommands } from './stacks.ts';

export const skep = {
  ...accessCommands,
  ...clusterCommands,
  ...hostCommands,
  ...nodeCommands,
  ...serverCommands,
  ...serviceCommands,
  ...stackCommands,
};
