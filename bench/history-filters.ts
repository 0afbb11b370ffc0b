// The filters of the measure `history`. They have frequent, rare and absent values, and frequent ones that never occur
// together.
import { clusterId, type InstallationSize } from './large-installation.ts';
import { fingerprints } from './seed-access.ts';

/** The filters in `matching` must find something, and those in `empty` nothing. */
type Filters = { matching: readonly object[]; empty: readonly object[] };
export type Listing = { field: string; filterType: string; selection: string; filters: Filters };

const absentCluster = 'd'.repeat(25);
/** The audit log starts six hours earlier. */
export const early = '2026-01-01T06:00:00Z';
const daysAgo = (days: number): Date => new Date(Date.now() - days * 86_400_000);

export const createListings = ({ hosts }: InstallationSize) => {
  const goneMachine = `worker-${hosts}`;
  const machines = [
    { machines: ['worker-7'] },
    { machines: [goneMachine] },
    { machines: [goneMachine], cluster: clusterId },
    { machines: Array.from({ length: 20 }, (_, index) => `worker-${index}`) },
  ];
  const auditLog = {
    field: 'auditLog',
    filterType: 'AuditFilter',
    selection: 'seq at action outcome actor { name } summary',
  };
  const nodeHistory = {
    field: 'nodeHistory',
    filterType: 'NodeHistoryFilter',
    selection: 'id at kind hostId machineName reason actor { name } summary',
  };
  const { frequent, rare, absent } = fingerprints;
  const bothTokens = ['WORKER', 'MANAGER'];
  return {
    nodeHistory: {
      ...nodeHistory,
      filters: {
        matching: [
          {},
          { cluster: clusterId },
          ...machines,
          { kinds: ['LABEL'] },
          { kinds: ['JOINED', 'REMOVED'] },
          { labelKeys: ['zone'] },
          { labelKeys: ['owner'] },
          { newValues: ['drain', 'manager'] },
          { newValues: ['pause', 'o1'] },
          { actors: ['key-0'] },
          { actors: Array.from({ length: 20 }, (_, index) => `key-${index}`) },
          { since: early },
          { until: early },
          { machines: ['worker-7'], kinds: ['LABEL'], labelKeys: ['zone'] },
          { cluster: clusterId, actors: ['key-9'], newValues: ['drain', 'manager'], since: early },
        ],
        empty: [
          { cluster: absentCluster },
          { kinds: ['LEFT'] },
          { labelKeys: ['absent'] },
          { newValues: ['absent'] },
          { actors: ['external'] },
          { since: daysAgo(-1) },
          { cluster: clusterId, actors: ['external'], newValues: ['z1'] },
          { actors: ['key-0'], kinds: ['ROLE', 'AVAILABILITY'] },
          { actors: ['key-0'], newValues: ['drain', 'manager'], cluster: clusterId },
          { labelKeys: ['zone'], kinds: ['AVAILABILITY'] },
          { labelKeys: ['zone'], newValues: ['r1'] },
          { kinds: ['ROLE'], newValues: ['drain'] },
        ],
      },
    },
    outagePage: {
      field: 'outages',
      filterType: 'OutageFilter',
      selection: 'id machineName startedAt endedAt cause summary',
      filters: {
        matching: [
          {},
          { cluster: clusterId },
          ...machines,
          { since: daysAgo(300) },
          { since: daysAgo(10) },
          { until: daysAgo(300) },
          { since: daysAgo(300), until: daysAgo(290) },
          { ongoing: false },
        ],
        empty: [
          { cluster: absentCluster },
          { ongoing: true },
          { since: daysAgo(0) },
          { until: daysAgo(400) },
        ],
      },
    },
    auditPage: {
      ...auditLog,
      filters: {
        matching: [
          {},
          { cluster: clusterId },
          { machine: 'worker-7' },
          { machine: goneMachine },
          { actor: 'key-0' },
          { actions: ['drainNodes', 'promoteNodes'] },
          { outcome: 'FAILED' },
          { machine: 'worker-7', action: 'updateNodeLabels' },
        ],
        empty: [{ cluster: absentCluster }, { action: 'initCluster' }],
      },
    },
    auditRefused: {
      ...auditLog,
      filters: {
        matching: [
          { isRefused: true },
          { isRefused: false },
          { isRefused: true, cluster: clusterId, to: early },
          { isRefused: true, actor: 'key-9' },
        ],
        empty: [
          { isRefused: true, actor: 'key-0' },
          { isRefused: true, cluster: absentCluster },
          { isRefused: true, phase: ['DENIED'] },
        ],
      },
    },
    auditRotations: {
      ...auditLog,
      filters: {
        matching: [{ rotatedTokens: ['MANAGER'] }, { rotatedTokens: bothTokens, cluster: clusterId }],
        empty: [
          { rotatedTokens: bothTokens, action: 'updateNodeLabels' },
          { rotatedTokens: bothTokens, isRefused: true },
          { rotatedTokens: bothTokens, cluster: absentCluster },
        ],
      },
    },
    auditPerson: {
      ...auditLog,
      filters: {
        matching: [
          { actor: 'key-1', includeCreatedKeys: true },
          { actor: 'key-1', includeCreatedKeys: true, isRefused: true },
          { actor: 'key-49', includeCreatedKeys: true },
        ],
        empty: [
          { actor: 'key-1', includeCreatedKeys: true, action: 'initCluster' },
          { actor: 'key-49', includeCreatedKeys: true, cluster: absentCluster },
        ],
      },
    },
    joinTokens: {
      ...nodeHistory,
      filters: {
        matching: [
          { tokenFingerprints: [frequent] },
          { tokenFingerprints: [rare, 'unknown'], cluster: clusterId },
          { tokenFingerprints: [frequent], machines: ['worker-7'] },
        ],
        empty: [
          { tokenFingerprints: [absent] },
          { tokenFingerprints: [frequent], actors: ['key-0'] },
          { tokenFingerprints: [frequent], newValues: ['manager'] },
        ],
      },
    },
    auditScan: {
      ...auditLog,
      filters: {
        matching: [
          { from: early },
          { to: early },
          { from: early, to: '2026-01-01T06:01:00Z' },
          { from: '2026-01-02T00:00:00Z' },
          { to: early, cluster: clusterId },
        ],
        empty: [{ from: daysAgo(-1) }, { to: '2025-01-01T00:00:00Z' }],
      },
    },
  } satisfies Record<string, Listing>;
};
