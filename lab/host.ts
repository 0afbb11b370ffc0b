// The interface of a lab machine, shared by real engines in namespaces and simulated engines.

/**
 * A machine with a Docker Engine that a test or the demo can break. Each method settles when the change has
 * been made, not when the swarm has noticed it, and is safe to call twice.
 */
export type LabHost = {
  /** The position of the host in its lab, starting at 1. */
  readonly index: number;
  /** The current hostname, which `rename` changes. */
  readonly hostname: string;
  /** The IPv4 address at which the other hosts of the lab reach this one. */
  readonly address: string;
  /** The Unix socket of the Engine API. */
  readonly socketPath: string;
  /** The engine version, for example `28.5`. */
  readonly version: string;
  /** The network namespace. Simulated hosts have none. */
  readonly netns?: string;
  /**
   * Returns the local path of the host's file system, which is valid until the host is powered off. Simulated
   * hosts have none.
   */
  files?(): string;
  /** Kills the engine process but keeps its data. */
  kill9(): Promise<void>;
  /** Starts a stopped engine and waits until it responds. */
  start(): Promise<void>;
  /** Stops the engine gracefully. */
  stop(): Promise<void>;
  /** Freezes the engine (SIGSTOP), so that its socket accepts connections but never responds. */
  pause(): Promise<void>;
  /** Reverts `pause`. */
  resume(): Promise<void>;
  /** Simulates a power failure. The whole machine is down until `start` is called. */
  powerOff(): Promise<void>;
  /** Disconnects the host from the network. The local socket still responds. */
  cut(): Promise<void>;
  /** Reverts `cut`. */
  heal(): Promise<void>;
  /**
   * Destroys the machine and starts a blank one with the same hostname and address. Its engine has a new id,
   * no volumes and no swarm state. This object stands for the new machine afterwards.
   */
  replace(): Promise<void>;
  /**
   * Stops the engine, overwrites its swarm state with that of another host of the lab, and starts it. Both
   * engines then run the same node. Their ids still differ, and no volume is copied.
   */
  cloneFrom(original: Pick<LabHost, 'index'>): Promise<void>;
  /** Changes the hostname without a restart. The engine reports it at once, and its node within 20 seconds. */
  rename(hostname: string): Promise<void>;
  /** Waits until the engine responds, and throws after `timeoutMs`. */
  ready(timeoutMs: number): Promise<void>;
  /** Removes the machine and all its data. */
  down(): Promise<void>;
  /**
   * Runs a command on the machine and returns its standard output. Simulated hosts do not have this method.
   */
  exec?(command: readonly string[]): Promise<string>;
  /** Imports the image bb:1 into the engine. Simulated hosts need no images and do not have this method. */
  importImage?(): Promise<void>;
};
