/**
 * Preloaded into a command of a test (`node --import`): suspends pvecm when it announces its first step. It has then found that the
 * cluster can carry a change, and the test can freeze a node before the change begins.
 */
const write = process.stderr.write.bind(process.stderr);

process.stderr.write = (text: string | Uint8Array): boolean => {
  process.stderr.write = write;
  process.kill(process.pid, 'SIGSTOP');
  return write(text);
};
