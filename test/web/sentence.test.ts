// The console shows server messages as sentences, and never changes a name or a command.
import { expect, it } from 'vitest';
import { toSentenceCase } from '../../web/src/ui/sentence.ts';

it.each([
  ['the swarm has no leader', 'The swarm has no leader'],
  ['wait, then try again', 'Wait, then try again'],
  ['db starts on another node', 'db starts on another node'],
  ['node-1 is down', 'node-1 is down'],
  ['host.example has no agent', 'host.example has no agent'],
  ['systemctl restart docker', 'systemctl restart docker'],
])('shows "%s" as "%s"', (message, sentence) => expect(toSentenceCase(message)).toBe(sentence));
