/** Keeps the timers on the nodes from firing while the app is at work. A node that misses its renewals acts by itself. */

/** The timers fire this long after the app has gone. */
export const LEASE_S = 45;
const RENEW_MS = 8_000;

/** Returns the function that ends the renewals. It waits for those under way, which could overwrite a later deadline. */
export function renewLease<Node>(nodes: readonly Node[], renew: (node: Node) => Promise<unknown>): () => Promise<void> {
  const pending = new Map<Node, Promise<unknown>>();
  const timer = setInterval(() => {
    for (const node of nodes.filter((candidate) => !pending.has(candidate))) {
      const renewal = renew(node).catch(() => undefined);
      pending.set(
        node,
        renewal.finally(() => pending.delete(node)),
      );
    }
  }, RENEW_MS);
  return async () => {
    clearInterval(timer);
    await Promise.all(pending.values());
  };
}
