// Runs docs/repositories.md against git servers on loopback, and compares its output.
import { it, onTestFinished } from 'vitest';
import { checkConsoleExamples } from '../../support/console-examples.ts';
import { startGitServer } from '../../support/git/http-server.ts';
import { hasSshServer, sshServerMissing, startSshGitServer } from '../../support/git/ssh-server.ts';
import { type ManualShell, prepare, startManualSystem } from '../../support/manual-shell.ts';
import { until } from '../../support/until.ts';

it('docs/repositories.md', async ({ skip }) => {
  skip(!hasSshServer, sshServerMissing);
  const [http, ssh] = await Promise.all([startGitServer(), startSshGitServer()]);
  onTestFinished(http.close);
  onTestFinished(ssh.close);
  const env = { SKEP_CONSOLE_URL: 'https://skep.example.org' };
  const { shell } = await startManualSystem({ hosts: 1, env });
  const infra = await ssh.createRepository('infra');
  const apps = await http.createRepository('apps', { credentials: 'ci:token' });
  await infra.commit({ 'proxy.yml': '' });
  await apps.commit({ 'shop.yml': '' }, { branch: 'production', subject: 'Add the shop', author: 'ci' });
  shell.save('token.txt', 'token\n');
  await prepare(shell, 'skep swarm init --host web-1 --name production');

  const urls = [
    ['git@git.example.org:team/infra.git', infra.url],
    ['https://git.example.org/team/apps.git', apps.url],
  ] as const;
  const paste: ManualShell['paste'] = async (command) => {
    const { code, output } = await shell.paste(
      urls.reduce((text, [shown, url]) => text.replace(shown, url), command),
    );
    return { code, output: urls.reduce((text, [shown, url]) => text.replaceAll(url, shown), output) };
  };
  const addDeployKey = async (): Promise<void> => {
    ssh.authorize(JSON.parse(await prepare(shell, 'skep repo show infra --format json')).deployKey);
    await prepare(shell, 'skep repo update infra --interval 1m');
    await until(
      async () => /Status: +OK/.test(await prepare(shell, 'skep repo show infra')),
      'infra is fetched',
    );
  };
  await checkConsoleExamples(
    'docs/repositories.md',
    { ...shell, paste },
    { before: { 'skep repo ls': addDeployKey }, varying: [/SHA256:\S+/] },
  );
});
