// Explains why a host's engine is not responding, according to its agent.
import type { HostReport } from '../../protocol/report.ts';
import type { Host } from './host.ts';

type EngineError = { code: string | null; message: string };

/** Agents of earlier versions, and the reports that were stored for them, only have the text `CODE: message`. */
const parseOlderAgentEngineFailure = (text: string): EngineError => {
  const [, code = null, message = text] = /^([A-Z_]+): (.*)$/s.exec(text) ?? [];
  return { code, message };
};

/** Returns null while the engine responds. */
export const getEngineError = (report: HostReport | null): EngineError | null =>
  report?.engineFailure ? (report.engineError ?? parseOlderAgentEngineFailure(report.engineFailure)) : null;

/**
 * Whether the engine's socket refuses connections. An engine that is merely slow may be waiting for a leader
 * election.
 */
export const isEngineUnreachable = ({ report }: Host): boolean =>
  getEngineError(report)?.code === 'ENGINE_UNREACHABLE';
