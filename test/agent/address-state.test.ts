// What an agent reports about the address of its node, second by second.
import { expect, it } from 'vitest';
import { createAddressObserver } from '../../agent/observe/address-state.ts';

const initials = { WORKING: 'w', MISSING: 'm', NOT_LISTENING: 'n', PENDING: 'p' } as const;

// Each character is one second. The host works (+), lacks the address (-), has it without gossip (x), lacks both (0),
// or is not visible to the agent (?). The engine restarts before a second that follows a space.
it.each([
  ['a healthy host', '+++', 'www'],
  ['a DHCP renewal', '+--+--+-----+', 'wwwwwwwwwwwww'],
  ['a lost address that returns', '+---------+', 'wwwwwwwwmmw'],
  ['a host behind NAT', '---------', 'pppppppmm'],
  ['an engine that opens its port after a moment', '+ xxx+', 'w pppw'],
  ['an interface that appears late', '+ 00000000xx +', 'w pppppppmnn w'],
  ['an interface that appears before the agent starts', 'xxxxxxxx', 'pppppppn'],
  ['an agent in a container with its own network', '?????????', '?????????'],
])('%s', (_, seconds, expected) => {
  let [nowMs, run, current] = [0, 0, '+'];
  const observe = createAddressObserver({
    clock: { monotonicMs: () => nowMs },
    network: {
      hasAddress: () => (current === '?' ? undefined : '+x'.includes(current)),
      isGossipListening: () => '+-'.includes(current),
    },
  });
  let reported = '';
  for (current of seconds) {
    if (current === ' ') {
      run += 1;
      reported += ' ';
      continue;
    }
    const state = observe('10.0.0.2', String(run));
    reported += state ? initials[state] : '?';
    nowMs += 1_000;
  }
  expect(reported).toBe(expected);
});
