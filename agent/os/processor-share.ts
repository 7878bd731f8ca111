import { performance } from 'node:perf_hooks';

/** The returned function tells which share of a core this process has used since its last call. */
export function processorShare(): () => number {
  let usedMs = processorMs();
  let atMs = performance.now();
  return () => {
    const usedBefore = usedMs;
    const before = atMs;
    usedMs = processorMs();
    atMs = performance.now();
    return (usedMs - usedBefore) / (atMs - before);
  };
}

function processorMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}
