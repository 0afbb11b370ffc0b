// The result of collecting the inputs of a followed stack.
import type { SourceInput } from '../../../../../stack-file/collect.ts';
import type { Stack } from '../../../../../stack-file/stack.ts';
import type { Diagnostic } from '../../../../../stack-file/value.ts';
import type { StackDependencies } from '../../stacks/order.ts';
import type { DeployOptions, LocalFile } from './source-options.ts';
import type { StoredValueUse } from './stored-values.ts';

/** The input of `planStack` and `deployStack`, without `cluster`. `planStack` lacks some of the options. */
export type DeployInput = SourceInput & DeployOptions & { stack: string; reuseAttachments: boolean };

type CommonInputs = {
  /**
   * Changes exactly if the deployment or the obstacle does. It leaves out the content of local secrets, which is not
   * stored. Never show it: it would let a reader test guesses of a variable.
   */
  hash: string;
  /** The repository's variables that the files name and the stack does not override, confirmed or not. */
  repositoryVariables: string[];
  /** The subset of `repositoryVariables` that is not confirmed. */
  unconfirmedVariables: string[];
  /** The variables that have no value and no default. */
  missingVariables: string[];
};

/** A relative bind mount that starts in the host folder, with the warning to give if git has its path. */
export type HostMount = { path: string; warning: Diagnostic };

export type MountedPath = { path: string; objectId: string };

export type ReadyInputs = CommonInputs &
  StackDependencies & {
    status: 'READY';
    input: DeployInput;
    /** The names of the services, with the prefix of the stack. */
    services: string[];
    /** The committed files and folders whose copy on the nodes is mounted. `hash` leaves them out. */
    mountedFiles: MountedPath[];
    /** Without stored values. */
    warnings: Diagnostic[];
    /** Store these in place of the options' `localFiles`: they have no secrets and no unused files. */
    localFiles: LocalFile[];
    /** For `createPlanMask`. */
    storedValues: StoredValueUse[];
  };

/** The first two wait for a person. The others need another commit or other options. */
type ObstacleStatus =
  | 'UNCONFIRMED_VARIABLES'
  | 'MISSING_VARIABLES'
  | 'MISSING_FILE'
  | 'UNSUPPORTED_FILE'
  | 'ENCRYPTED_FILE'
  | 'RELATIVE_MOUNT'
  | 'INVALID_FILE';

/** The texts contain no stored values. */
export type Obstacle = { status: ObstacleStatus; message: string; hint: string; isStackFile?: boolean };
/** A stack without the settings that depend on missing variables. It is only for checks, and must never be deployed. */
export type KnownParts = { stack: Stack; storedValues: StoredValueUse[] };
/** `known` is set only with `listsAllObstacles`. */
export type BlockedInputs = CommonInputs & Obstacle & { known?: KnownParts };

/** Plain JSON that lets `isUnchanged` skip a stack without reading a file. Like `hash`, it is not for display. */
export type Fingerprint = {
  /** Git's id of each path that was looked up, or null if it was missing. */
  objectIds: [path: string, id: string | null][];
  optionsHash: string;
};

export type CollectedInputs = (ReadyInputs | BlockedInputs) & { fingerprint: Fingerprint };
