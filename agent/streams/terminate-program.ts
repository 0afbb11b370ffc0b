// Terminates a program in a container after its user disconnects. The engine has no call for this and would
// let it run forever.
import { setTimeout as delay } from 'node:timers/promises';
import type { Engine } from '../engine/engine.ts';

/** An environment variable that all processes of the program inherit. */
export const formatExecMarker = (id: string): string => `SKEP_EXEC=${id}`;

/** The time to clean up after SIGHUP. */
const graceMs = 1_000;

/** Uses only shell builtins. `read` drops the null bytes between the variables. */
const killScript = `for p in /proc/[0-9]*; do
  while IFS= read -r line || [ -n "$line" ]; do
    case $line in *"$1"*) kill "-$2" "\${p#/proc/}"; break;; esac
  done < "$p/environ"
done 2> /dev/null`;

/** @returns false if the container has no shell or the engine refuses. */
export async function terminateProgram(
  engine: Engine,
  container: string,
  { id, user }: { id: string; user: string | undefined },
): Promise<boolean> {
  const sendSignal = async (signal: string): Promise<boolean> => {
    const { Id } = await engine.createExec(container, {
      Cmd: ['sh', '-c', killScript, 'sh', formatExecMarker(id), signal],
      AttachStdout: true,
      // A different user may not be able to read the program's environment.
      User: user,
    });
    const stream = await engine.attach(Id, false);
    for await (const _ of stream);
    const { ExitCode } = await engine.exec(Id);
    return ExitCode !== 126 && ExitCode !== 127;
  };
  try {
    if (!(await sendSignal('HUP'))) return false;
    await delay(graceMs);
    return await sendSignal('KILL');
  } catch {
    return false;
  }
}
