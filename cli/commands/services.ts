// `skep service`: manages services, with the commands and flags of the Docker CLI.
import type { Command } from 'commander';
import { addGroup, type CliRuntime } from '../command.ts';
import { addCommands, type CommandLoaders } from '../load-commands.ts';

const subcommands: CommandLoaders = {
  ls: async () => (await import('../service/list.ts')).addServiceList,
  ps: async () => (await import('../service/tasks.ts')).addServiceTasks,
  inspect: async () => (await import('../service/inspect.ts')).addServiceInspect,
  logs: async () => {
    const { addLogs } = await import('./logs.ts');
    return (runtime, parent) => addLogs(runtime, parent, 'service');
  },
  create: async () => (await import('./service-changes.ts')).addServiceChanges,
  update: async () => (await import('./service-changes.ts')).addServiceChanges,
  scale: async () => (await import('../service/scale.ts')).addServiceScale,
  rollback: async () => (await import('./service-rollback.ts')).addServiceRollback,
  history: async () => {
    const { addHistory } = await import('./history.ts');
    return (runtime, parent) => addHistory(runtime, parent, 'service');
  },
  rm: async () => (await import('../service/remove.ts')).addServiceRemove,
  'accept-move': async () => (await import('../service/accept-move.ts')).addServiceAcceptMove,
  move: async () => (await import('./service-move.ts')).addServiceMove,
  pin: async () => (await import('./service-pins.ts')).addServicePins,
  unpin: async () => (await import('./service-pins.ts')).addServicePins,
  top: async () => (await import('./top.ts')).addServiceTop,
};

export const addService = (runtime: CliRuntime, program: Command, subcommand?: string): Promise<void> =>
  addCommands(runtime, addGroup(program, 'service', 'Manage services'), subcommands, subcommand);
