// A mutation that an operation plans to run as its child.

import type { Permission } from '../../../shared/permissions.ts';
import type { MutationRequest } from '../../operations/mutation.ts';

export type PlannedStep = MutationRequest & {
  /** Identifies the child within its parent. It must be the same after a restart. */
  key: string;
  /** A step may depend on the steps of lower stages. */
  stage: number;
  /** What the mutation also requires for this input. */
  additionalPermissions?: readonly Permission[];
  /** The kind and name of the object that the step changes. */
  kind: string;
  name: string;
  /** False if `input` references something that does not exist yet. */
  ready: boolean;
  /** The step writes a spec, so its access is checked at the start even if it depends on earlier steps. */
  mayNeedHostAccess?: boolean;
  /** The networks that the step refers to. Without this list, it may depend on any new network. */
  networks?: readonly string[];
  /** A stack that is deployed before this one creates one of its external objects. */
  needsEarlierStack?: boolean;
};

/** `clusterId` is null if the cluster does not exist yet. */
export type StepPlan = { clusterId: string | null; steps: readonly PlannedStep[] };
