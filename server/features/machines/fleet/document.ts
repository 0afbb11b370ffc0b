// The types of a parsed fleet document, which declares a cluster's nodes, networks, services and stacks.

import type * as z from 'zod';
import type { MutationInputs } from '../../../../shared/generated/mutations.ts';
import type { Availability, NodeRole } from '../../../swarm/clusters/observe/observation.ts';
import type { networkOptionsSchema } from '../../../swarm/networks/create.ts';
import type { ServiceOptionsInput } from '../../../swarm/services/options.ts';

/** One entry of `nodes`. It applies to one host or to all matching hosts. */
export type NodeEntry = {
  /** The line in the document, for error messages. */
  line: number;
  /** The name or id of a host, or null if `match` is set. */
  host: string | null;
  /** Conditions that a host must all meet, or null if `host` is set. */
  match: { name: string | null; engineLabels: Record<string, string> } | null;
  role: NodeRole;
  availability: Availability;
  /** The labels that the node must have. */
  labels: { key: string; value: string }[];
  /** The keys of labels that the node must not have. */
  withoutLabels: string[];
  /** The addresses are used only when the host joins. */
  advertiseAddr: string | null;
  listenAddr: string | null;
  dataPathAddr: string | null;
};

export type NetworkEntry = {
  line: number;
  name: string;
  /** The raw input for createNetwork, without the cluster. */
  input: MutationInputs['createNetwork'];
  /** The same input, parsed by the schema of createNetwork. */
  desired: z.infer<typeof networkOptionsSchema>;
};

export type ServiceEntry = {
  line: number;
  name: string;
  /** The raw input for createService, without the cluster. */
  input: MutationInputs['createService'];
  /** The same input, parsed by the schema of createService. Null fields are left unchanged. */
  desired: ServiceOptionsInput & { mode: 'REPLICATED' | 'GLOBAL' | null };
};

/** The content of the files is sent with each request, because it may hold secrets. */
export type StackEntry = { line: number; name: string; files: string[]; prune: boolean };

/** Plain JSON, without secrets. */
export type FleetDocument = {
  /** The id or name of the cluster. */
  cluster: string;
  /** Used when the cluster is created. */
  init: { dataPathPort: number | null; defaultAddrPool: string[] | null; subnetSize: number | null };
  nodes: NodeEntry[];
  networks: NetworkEntry[];
  services: ServiceEntry[];
  stacks: StackEntry[];
};
