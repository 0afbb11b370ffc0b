// The allow list of an agent that holds no pins, like those of earlier versions.
import { allowGroups, groupsOffByDefault, serviceReadCommands } from '../../protocol/allow.ts';

/** Returns the agent's environment with the default commands, except `HoldPins`, and with these groups. */
export const allowWithoutHolds = (...groups: string[]): { SKEP_AGENT_ALLOW: string } => {
  const defaults = [...allowGroups].flatMap(([group, names]) => (groupsOffByDefault.has(group) ? [] : names));
  const names = [...defaults, ...serviceReadCommands].filter((name) => name !== 'HoldPins');
  return { SKEP_AGENT_ALLOW: [...names, ...groups].join() };
};
