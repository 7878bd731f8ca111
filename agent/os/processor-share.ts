import { performance } from 'node:perf_hooks';

/** The returned function tells which share of a core this process has used since its last call. */
export function processorShare(): () => number {
  let [usedMs, atMs] = [processorMs(), performance.now()];
  return () => {
    const [usedBefore, before] = [usedMs, atMs];
    usedMs = processorMs();
    atMs = performance.now();
    return (usedMs - usedBefore) / (atMs - before);
  };
}

function processorMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}
