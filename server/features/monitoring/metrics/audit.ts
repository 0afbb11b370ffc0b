// Audit log metrics: the records written, the signed head, and the result of the last verification.
import type { HeadSigner } from '../../../audit/heads.ts';
import type { EventRow } from '../../../platform/events/stored-event.ts';
import { counter, gauge, type MetricSource, toEpochSeconds } from './family.ts';

export const createAuditMetrics = () => {
  const records = counter({
    name: 'skep_audit_records_total',
    help: 'Records added to the audit log.',
    labels: ['phase'],
  });
  let lastVerification: { ok: boolean; at: Date } | null = null;
  const listLastVerification = () => (lastVerification ? [lastVerification] : []);
  const sources = (heads: Pick<HeadSigner, 'newest'>): readonly MetricSource[] => [
    records,
    gauge(
      {
        name: 'skep_audit_head',
        help: 'Number of the newest signed record.',
        labels: [],
      },
      () => [heads.newest()],
      (head) => head && { labels: {}, value: head.seq },
    ),
    gauge(
      {
        name: 'skep_audit_verification_ok',
        help: '1: the last `verifyAudit` found no fault. Missing until the first one.',
        labels: [],
      },
      listLastVerification,
      ({ ok }) => ({ labels: {}, value: Number(ok) }),
    ),
    gauge(
      {
        name: 'skep_audit_verification_timestamp_seconds',
        help: 'When the last `verifyAudit` ended.',
        labels: [],
      },
      listLastVerification,
      ({ at }) => ({ labels: {}, value: toEpochSeconds(at) }),
    ),
  ];
  return {
    sources,
    /** Records are counted on commit, so that rolled-back ones are excluded. */
    committed: (rows: readonly Pick<EventRow, 'topic' | 'afterJson'>[]): void => {
      for (const { topic, afterJson } of rows)
        if (topic === 'AUDIT') records.increment({ phase: JSON.parse(afterJson).phase });
    },
    verified: (ok: boolean, at: Date): void => {
      lastVerification = { ok, at };
    },
  };
};
