// Creates a CA, and a certificate from it for a git server on loopback.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

export const createTestCa = (parentFolder: string): { ca: string; cert: string; key: string } => {
  const cwd = mkdtempSync(join(parentFolder, 'ca-'));
  const request = (args: string): void => {
    const command = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 ${args}`;
    execFileSync('openssl', command.split(' '), { cwd, stdio: 'pipe' });
  };
  request('-subj /CN=test-ca -keyout ca.key -out ca.pem');
  request(
    '-subj /CN=git -keyout git.key -out git.pem -CA ca.pem -CAkey ca.key' +
      ' -addext subjectAltName=IP:127.0.0.1,DNS:localhost -addext basicConstraints=CA:FALSE',
  );
  const read = (name: string): string => readFileSync(join(cwd, name), 'utf8');
  return { ca: read('ca.pem'), cert: read('git.pem'), key: read('git.key') };
};
