// Recognizes an install command that no other machine can use.
import { isLoopbackHost } from './loopback.ts';

export const isLocalOnly = (installCommand: string | null | undefined): boolean =>
  isLoopbackHost(/\bhttps?:\/\/(\[.*?\]|[\w.-]+)/.exec(installCommand ?? '')?.[1] ?? '');

export const localOnlyWarning = {
  title: 'This address works only on the machine of the server',
  remedy:
    'For other hosts, start the server with SKEP_HOST=0.0.0.0 and SKEP_TLS=self-signed, or set SKEP_AGENT_URL',
};
