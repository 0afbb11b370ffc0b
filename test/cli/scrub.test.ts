// CLI error messages contain no secrets, whether in one of the server's formats or mistyped.
import { expect, it } from 'vitest';
import { scrubSecrets } from '../../cli/output/scrub.ts';
import { secretPatterns } from '../../shared/secrets.ts';

const half = 'Zm9vYmFyLXF1eGZvb2JhLWJhcnF1eC1mb29iYXI';
const pem = (eol: string) => ['-----BEGIN PRIVATE KEY-----', half, '-----END PRIVATE KEY-----', ''].join(eol);

/** Whole ones, one at least of each shape. */
const whole = [
  `SWMTKN-1-3pu6hszjas19xyp7ghgosyx9k8-${half}`,
  `SWMTKN-2-1-3pu6hszjas19xyp7ghgosyx9k8-${half}`,
  `SWMKEY-1-${half}+/=`,
  `skep_key_01J9Z0a1_${half}`,
  `skep_enr_01J9Z0a1.${half}.cGlucGlu`,
  `skep_ticket_${half}`,
  `skep_session_${half}`,
  `skep_signin_${half}`,
  `whsec_${half}+/=`,
  pem('\n'),
  pem('\r\n'),
  JSON.stringify(JSON.stringify(pem('\n'))),
];
const slips = [`skep_key_${half}`, `skep_ticket_%${half}`, `SWMTKN-${half}`, `whsec_%2B${half}`];

it('has an example of every secret format', () => {
  for (const [pattern] of secretPatterns)
    expect(whole.some((secret) => secret.search(pattern) >= 0)).toBe(true);
});

it.each([...whole, ...slips])('shows nothing of %j', (secret) => {
  for (const text of [secret, `the host "${secret}" is not there`, `#${secret} and more`]) {
    expect(scrubSecrets(text)).not.toContain(half);
    expect(scrubSecrets(text).length).toBeGreaterThan(0);
  }
  expect(scrubSecrets(`before '${secret}' after`)).toMatch(/^before .* after$/s);
});
