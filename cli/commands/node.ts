// `skep node`: manages nodes, with the commands and flags of the Docker CLI.
import type { Command } from 'commander';
import { addGroup, type CliRuntime } from '../command.ts';
import { addCommands, type CommandLoaders } from '../load-commands.ts';

const subcommands: CommandLoaders = {
  logs: async () => {
    const { addLogs } = await import('./logs.ts');
    return (runtime, parent) => addLogs(runtime, parent, 'node');
  },
  ls: async () => (await import('../node/list.ts')).addNodeList,
  inspect: async () => (await import('../node/inspect.ts')).addNodeInspect,
  drain: async () => (await import('./drain.ts')).addDrain,
  activate: async () => (await import('../node/activate.ts')).addNodeActivate,
  label: async () => (await import('../node/label.ts')).addNodeLabel,
  promote: async () => (await import('../node/roles.ts')).addNodeRoles,
  demote: async () => (await import('../node/roles.ts')).addNodeRoles,
  update: async () => (await import('../node/update.ts')).addNodeUpdate,
  rm: async () => (await import('../node/remove.ts')).addNodeRemove,
  ps: async () => (await import('../node/tasks.ts')).addNodeTasks,
  history: async () => (await import('./node-history.ts')).addNodeHistory,
  top: async () => (await import('./top.ts')).addNodeTop,
};

export const addNode = (runtime: CliRuntime, program: Command, subcommand?: string): Promise<void> =>
  addCommands(runtime, addGroup(program, 'node', 'Manage nodes'), subcommands, subcommand);
