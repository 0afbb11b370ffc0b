// Makes a process exit soon after its parent, even if the parent was killed with SIGKILL. The demo loads it
// into its server and agents with `--import`.
const parent = process.ppid;
const watch = setInterval(() => {
  if (process.ppid === parent) return;
  clearInterval(watch);
  process.kill(process.pid, 'SIGTERM');
  setTimeout(() => process.kill(process.pid, 'SIGKILL'), 3_000).unref();
}, 200);
watch.unref();
