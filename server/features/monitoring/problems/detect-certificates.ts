// Detects certificates that will expire because nothing renews them: those of nodes that stay down, and the
// server's own.
import { X509Certificate } from 'node:crypto';
import { formatTime } from '../../../../shared/format-time.ts';
import { nextStep, stepView } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { Cluster, ObservedNode } from '../../../swarm/clusters/cluster.ts';
import { parseSwarmSettings } from '../../../swarm/clusters/settings.ts';
import type { DetectedProblem } from './problem.ts';

/** The certificate that the server presents, in PEM, or null without TLS. */
export type GetServerCertificate = () => { cert: string; isSelfSigned: boolean } | null;

const dayMs = 86_400_000;
/**
 * No API tells when a node's certificate expires. A node renews it after at most 80 % of its lifetime (swarmkit,
 * ca/certificates.go), so this fraction was left when the node went down.
 */
const minRemainingRatio = 0.2;
const serverNoticeMs = 14 * dayMs;
/** ACME clients renew when a third of the lifetime is left, which must not raise a warning. */
const maxNoticeRatio = 1 / 6;

const detectNodeCertificate = (
  clusterId: string,
  { id, hostname, downSince }: ObservedNode,
  lifetimeMs: number,
  now: Date,
): DetectedProblem[] => {
  const downMs = Date.parse(downSince ?? '');
  const [earliestMs, latestMs] = [downMs + minRemainingRatio * lifetimeMs, downMs + lifetimeMs];
  const noticeMs = (downMs + earliestMs) / 2;
  if (!(now.getTime() >= noticeMs)) return [];
  const hasExpired = now.getTime() >= latestMs;
  return [
    {
      kind: 'NODE_CERTIFICATE_EXPIRES',
      severity: 'WARNING',
      clusterId,
      subject: { kind: 'NODE', id, name: hostname },
      what: `the certificate of ${hostname} ${hasExpired ? 'has expired' : 'expires while it is down'}`,
      since: new Date(noticeMs),
      cause: hasExpired
        ? 'it was down for longer than a certificate is valid, so it can only join as a new node'
        : `a node that is down cannot renew it, and it expires between ${formatTime(earliestMs)} and ${formatTime(latestMs)}`,
      next: nextStep(
        hasExpired
          ? 'Remove the node'
          : `Start ${hostname} before then; later it must join again. If it does not come back, remove it`,
        skep.decommission(id),
        stepView('NODE_DECOMMISSION'),
      ),
      graceMs: 0,
    },
  ];
};

export const detectNodeCertificates = ({ id, nodes, swarm }: Cluster, now: Date): DetectedProblem[] => {
  const all = [...nodes.values()];
  const down = all.filter(({ status }) => status.state === 'DOWN');
  if (down.length === 0 || !swarm) return [];
  const lifetimeMs = 1_000 * parseSwarmSettings(swarm.spec).certificateExpirySeconds || 90 * dayMs;
  // A host that joined again has a new certificate.
  const readyHosts = new Set(all.flatMap(({ hostId, status }) => (status.state === 'READY' && hostId) || []));
  return down
    .filter(({ hostId }) => hostId === null || !readyHosts.has(hostId))
    .flatMap((node) => detectNodeCertificate(id, node, lifetimeMs, now));
};

export const createServerCertificateDetector = (getCertificate: GetServerCertificate) => {
  let parsed: { pem: string; fromMs: number; toMs: number } | null = null;
  return (now: Date): DetectedProblem[] => {
    const certificate = getCertificate();
    if (!certificate) return [];
    if (parsed?.pem !== certificate.cert) {
      const { validFrom, validTo } = new X509Certificate(certificate.cert);
      parsed = { pem: certificate.cert, fromMs: Date.parse(validFrom), toMs: Date.parse(validTo) };
    }
    const { fromMs, toMs } = parsed;
    const noticeMs = toMs - Math.min(serverNoticeMs, maxNoticeRatio * (toMs - fromMs));
    if (now.getTime() < noticeMs) return [];
    const hasExpired = now.getTime() > toMs;
    const { isSelfSigned } = certificate;
    return [
      {
        kind: 'SERVER_CERTIFICATE_EXPIRES',
        severity: hasExpired ? 'ERROR' : 'WARNING',
        clusterId: null,
        subject: { kind: 'SERVER', id: 'certificate', name: 'server' },
        what: `the server’s TLS certificate ${hasExpired ? 'expired' : 'expires'} on ${formatTime(toMs)}`,
        since: new Date(noticeMs),
        cause: isSelfSigned
          ? 'the server renews its self-signed certificate only when it starts or reloads'
          : 'the file in SKEP_TLS_CERT was not renewed, or the server has not read it since',
        next: nextStep(
          `${isSelfSigned ? 'Reload' : 'Renew it, then reload'} or restart the server`,
          'systemctl reload skep-server',
        ),
        graceMs: 0,
      },
    ];
  };
};
