// docs/reference.md lists the settings and error codes of the code. `npm run docs` writes it.
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { guardNames } from '../../../server/operations/operation.ts';
import { Failure, failureCodes, isFailureCode, toFailureInfo } from '../../../server/platform/failure.ts';
import { readSettings } from '../../support/settings.ts';

const settingsIn = (path: string): string =>
  readSettings(fileURLToPath(new URL(`../../../${path}`, import.meta.url)))
    .filter(({ meaning }) => !meaning.startsWith('For tests:'))
    .map(
      ({ name, value, meaning }) =>
        `| \`${name}\` | ${value && `\`${value}\``} | ${meaning.replace(/\.$/, '')} |`,
    )
    .join('\n');

const guards: readonly string[] = guardNames;
const noteOn = (code: string): string => {
  if (guards.includes(code)) return 'guard';
  return isFailureCode(code) && toFailureInfo(new Failure(code, '')).retryable ? 'retry' : '';
};
const codes = Object.entries(failureCodes)
  .sort(([one], [other]) => (one < other ? -1 : 1))
  .map(([code, meaning]) => `| \`${code}\` | ${meaning} | ${noteOn(code)} |`)
  .join('\n');

it('docs/reference.md is up to date; otherwise run: npm run docs', async () => {
  await expect(`# Reference

The settings and error codes. \`npm run docs\` writes this page from the code.

## Server settings

Set them as environment variables. If a value is invalid, the server names the variable and exits with code 2.

| variable | default | meaning |
| --- | --- | --- |
${settingsIn('server/config/config.ts')}

## Agent settings

Each is also a flag, which takes precedence: \`--docker-socket\` for \`SKEP_AGENT_DOCKER_SOCKET\`.

| variable | default | meaning |
| --- | --- | --- |
${settingsIn('agent/config.ts')}

## Error codes

You find the code in an operation’s \`failure.code\` or an error’s \`extensions.code\`. Codes are stable; expect new ones.

- **retry**: the same request may succeed later.
- **guard**: a safety check. Override it with \`--override\` and a reason.

| code | meaning | |
| --- | --- | --- |
${codes}
`).toMatchFileSnapshot('../../../docs/reference.md');
});
