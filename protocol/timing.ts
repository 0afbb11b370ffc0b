// How soon an agent notices a lost server and connects again. The server derives from this how long it waits for agents.

/** Seconds between two pings, each way. */
export const heartbeatSeconds = 10;
/** An agent closes a connection that has been silent for more than this many heartbeats. */
export const maxSilentHeartbeats = 2;
/** The maximum delay between two connection attempts of an agent. */
export const maxReconnectDelayMs = 10_000;
