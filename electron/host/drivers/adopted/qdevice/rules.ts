/** Decides whether a server can be the QDevice of a cluster. Pure. */
import { listed } from '../../../../../agent/core/conf/named-node.ts';
import { withoutFullStop } from '../../../../../agent/core/typography.ts';
import type { Check } from '../../../api.ts';

export interface QnetdAddress {
  readonly host: string;
  readonly port: number;
}

export interface Qnetd {
  readonly hasSystemd: boolean;
  readonly isRunning: boolean;
  readonly isEnabled: boolean;
  readonly hasTlsOff: boolean;
  /** The names of the clusters that are connected; null when corosync-qnetd-tool did not answer. */
  readonly clusters: readonly string[] | null;
}

/** Reads the output of describe_qnetd in qdevice.sh. */
export function readQnetd(output: string): Qnetd {
  const lines = output.split('\n');
  return {
    hasSystemd: lines.includes('systemd'),
    isRunning: lines.includes('running'),
    isEnabled: lines.includes('enabled'),
    hasTlsOff: lines.includes('tls-off'),
    clusters: lines.includes('clusters-unknown')
      ? null
      : lines.flatMap((line) => /^cluster (.+)$/.exec(line)?.[1] ?? []),
  };
}

export function checkQnetd(server: string, { clusters, hasTlsOff }: Qnetd, clusterName: string): Check[] {
  const check = { id: 'qnetd', title: 'Other clusters' };
  const tls: Check = {
    id: 'qnetd-tls',
    title: 'TLS',
    state: 'warn',
    detail: `corosync-qnetd on ${server} runs with TLS off, so the connection will be neither encrypted nor authenticated.`,
  };
  const describeClusters = (): Check[] => {
    if (clusters === null) {
      const detail = `corosync-qnetd-tool on ${server} did not respond. Make sure that this host serves no other cluster named ${clusterName}.`;
      return [{ ...check, state: 'warn', detail }];
    }
    if (clusters.includes(clusterName)) {
      const detail = `${server} already serves a cluster named ${clusterName}. corosync-qnetd identifies clusters by name only and would treat both as one cluster. Use another host.`;
      return [{ ...check, state: 'fail', detail }];
    }
    const detail = `${server} also serves ${listed(clusters)}. corosync-qnetd keeps running, and keeps its CA.`;
    return clusters.length === 0 ? [] : [{ ...check, state: 'pass', detail }];
  };
  return [...describeClusters(), ...(hasTlsOff ? [tls] : [])];
}

export interface ProbeResult {
  readonly node: string;
  /** The output of probe_tcp or try_login in node-scripts. */
  readonly result: string;
}

export const describeFailures = (failures: readonly ProbeResult[]): string =>
  listed(failures.map(({ node, result }) => `${node} (${withoutFullStop(result)})`));

/** Before corosync-qnetd runs, a refused connection shows that the packets get through. */
export function checkQnetdPort(
  { host, port }: QnetdAddress,
  probes: readonly ProbeResult[],
  isRunning: boolean,
): Check {
  const failures = probes.filter(({ result }) => result !== 'open' && (isRunning || result !== 'refused'));
  const check = { id: 'qnetd-port', title: `TCP port ${port}` };
  if (failures.length > 0) {
    const detail = `TCP port ${port} on ${host} is unreachable from ${describeFailures(failures)}. Make sure that corosync-qnetd listens there, and open the port in the firewalls.`;
    return { ...check, state: 'fail', detail };
  }
  const detail = isRunning
    ? `Every node can connect to ${host}.`
    : `${host} is reachable from every node. The port is checked again once corosync-qnetd runs.`;
  return { ...check, state: 'pass', detail };
}
