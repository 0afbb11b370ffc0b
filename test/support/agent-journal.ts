// Reads the agents' command journals, so that tests can detect a command that took effect twice.
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Member } from './system.ts';

export type JournalLine = {
  state: 'accepted' | 'started' | 'result' | 'confirmed';
  id: string;
  at: number;
  kind?: string;
  args?: Record<string, unknown>;
  completion?: { outcome: string; result?: any; failure?: { code: string; message: string } };
};

/** Returns the lines of an agent's journal, oldest first, except one that is just overwriting the padding. */
export const readJournal = ({ agent }: Member): JournalLine[] => {
  const path = join(agent.stateDir, 'journal.jsonl');
  if (!existsSync(path)) return [];
  return readFileSync(path, 'utf8')
    .split('\n')
    .slice(0, -1)
    .filter((line) => !line.includes('\t'))
    .map((line) => JSON.parse(line));
};

/** Returns the ids of commands that an agent started more than once. */
export const findCommandsStartedTwice = (members: readonly Member[]): string[] => {
  const started = members.flatMap((member) =>
    readJournal(member)
      .filter(({ state }) => state === 'started')
      .map(({ id }) => id),
  );
  return started.filter((id, index) => started.indexOf(id) !== index);
};

/** Returns the mutating commands that the agents accepted, with their kind, arguments and result. */
export const listJournaledCommands = (
  members: readonly Member[],
): { kind: string; args: any; outcome: string; result: any }[] =>
  members.flatMap((member) => {
    const lines = readJournal(member);
    return lines.flatMap(({ state, id, kind, args }) => {
      const completion = lines.find((line) => line.id === id && line.state === 'result')?.completion;
      return state === 'accepted' && kind !== undefined
        ? [{ kind, args, outcome: completion?.outcome ?? 'NONE', result: completion?.result }]
        : [];
    });
  });
