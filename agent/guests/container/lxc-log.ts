/** Finds in lxc's log why a container did not start: lxc-start itself says only that it has failed. Pure. */

/** lxc logs the optional mount of common.conf as an error and goes on. The others only report that something before them has failed. */
const NO_CAUSE =
  /sys\/fs\/fuse\/connections|Received container state|Failed to (?:setup|spawn) container|An error occurred in another process|The container failed to start|To get more details|Additional information can be obtained/i;
/** lxc goes on after most errors about cgroups. */
const SELDOM_CAUSE = /cgroup|cgfsng/i;

export function causeInLog(text: string): string | null {
  const errors = [...text.matchAll(/^lxc-start \S+ \S+ ERROR\s+(\S+) - \S+:\S+:\d+ - (.+)$/gm)].filter(
    ([line]) => !NO_CAUSE.test(line),
  );
  const [, , said] =
    errors.find(([, part, message]) => !SELDOM_CAUSE.test(`${part} ${message}`)) ?? errors.at(-1) ?? [];
  return said === undefined ? null : `lxc-start: ${said}`;
}
