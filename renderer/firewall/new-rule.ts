/** A rule as the form has it, and the line that it becomes. Pure. */

export interface NewRule {
  readonly action: 'ACCEPT' | 'DROP' | 'REJECT';
  readonly direction: 'IN' | 'OUT';
  /** The name of a macro, `tcp` or `udp` for a port, or '' for everything. */
  readonly service: string;
  /** Only `tcp` and `udp` have this. */
  readonly ports: string;
  /** From where, or for OUT to where; '' is anywhere. */
  readonly peer: string;
}

export const isPort = (service: string): service is 'tcp' | 'udp' => service === 'tcp' || service === 'udp';

export function ruleLine({ action, direction, peer, ports, service }: NewRule): string {
  const what = service === '' || isPort(service) ? action : `${service}(${action})`;
  return [
    `${direction} ${what}`,
    ...(isPort(service) ? [`-p ${service} -dport ${withoutSpaces(ports)}`] : []),
    ...(peer.trim() === '' ? [] : [`${direction === 'IN' ? '-source' : '-dest'} ${withoutSpaces(peer)}`]),
  ].join(' ');
}

/** People write `80, 443`. */
const withoutSpaces = (list: string): string => list.replaceAll(/\s+/g, '');
