// Prints a line of a subcommand's output.

export const printToStderr = (text: string): void => void process.stderr.write(`${text}\n`);
export const print = (text: string): void => void process.stdout.write(`${text}\n`);
