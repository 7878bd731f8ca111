/**
 * The macros of Proxmox VE's firewall: names for the ports of well-known services. Names and ports: pve-firewall(8).
 * Each traffic is a protocol, its ports after a slash, and the ports of the sender after a `<`.
 */
import { readIcmpKind, type IcmpKind } from './icmp.ts';
import { ICMP, ICMPV6, readPorts, readProtocol, type PortRange } from './protocols.ts';

export interface Traffic extends IcmpKind {
  readonly protocol: number;
  readonly toPorts: readonly PortRange[] | null;
  readonly fromPorts: readonly PortRange[] | null;
}

const NAMES: Readonly<Record<string, readonly [about: string, traffic: string]>> = {
  Amanda: ['Amanda, backups', 'udp/10080 tcp/10080'],
  Auth: ['identd', 'tcp/113'],
  BGP: ['BGP, routes between networks', 'tcp/179'],
  BitTorrent: ['BitTorrent up to 3.1', 'tcp/6881:6889 udp/6881'],
  BitTorrent32: ['BitTorrent from 3.2 on', 'tcp/6881:6999 udp/6881'],
  CVS: ['CVS server', 'tcp/2401'],
  Ceph: ['Ceph: monitors, OSDs and metadata servers', 'tcp/6789 tcp/3300 tcp/6800:7300'],
  Citrix: ['Citrix ICA', 'tcp/1494 udp/1604 tcp/2598'],
  DAAP: ['shared music (DAAP)', 'tcp/3689 udp/3689'],
  DCC: ['DCC, spam checksums', 'tcp/6277'],
  DHCPfwd: ['forwarded DHCP', 'udp/67:68<67:68'],
  DHCPv6: ['DHCP for IPv6', 'udp/546:547<546:547'],
  DNS: ['name servers', 'udp/53 tcp/53'],
  Distcc: ['distcc, distributed compiling', 'tcp/3632'],
  FTP: ['FTP, without its data connections', 'tcp/21'],
  Finger: ['Finger', 'tcp/79'],
  GNUnet: ['GNUnet', 'tcp/2086 udp/2086 tcp/1080 udp/1080'],
  GRE: ['GRE tunnels', '47'],
  Git: ['Git server', 'tcp/9418'],
  HKP: ['OpenPGP key server', 'tcp/11371'],
  HTTP: ['web, not encrypted', 'tcp/80'],
  'HTTP/3': ['web over QUIC', 'udp/443'],
  HTTPS: ['web, encrypted', 'tcp/443'],
  ICPV2: ['Squid inter-cache queries', 'udp/3130'],
  ICQ: ['ICQ', 'tcp/5190'],
  IMAP: ['reading mail (IMAP)', 'tcp/143'],
  IMAPS: ['reading mail (IMAP), encrypted', 'tcp/993'],
  IPIP: ['IP in IP tunnels', '94'],
  IPsec: ['IPsec', 'udp/500<500 50'],
  IPsecah: ['IPsec with authentication headers', 'udp/500<500 51'],
  IPsecnat: ['IPsec through NAT', 'udp/500 udp/4500 50'],
  IRC: ['IRC', 'tcp/6667'],
  Jetdirect: ['HP printers', 'tcp/9100'],
  L2TP: ['L2TP tunnels', 'udp/1701'],
  LDAP: ['LDAP directory', 'tcp/389'],
  LDAPS: ['LDAP directory, encrypted', 'tcp/636'],
  MDNS: ['local name resolution (mDNS)', 'udp/5353'],
  MSNP: ['Microsoft Notification Protocol', 'tcp/1863'],
  MSSQL: ['Microsoft SQL Server', 'tcp/1433'],
  Mail: ['mail servers: SMTP, SMTPS, submission', 'tcp/25 tcp/465 tcp/587'],
  Munin: ['Munin, monitoring', 'tcp/4949'],
  MySQL: ['MySQL and MariaDB', 'tcp/3306'],
  NNTP: ['news (NNTP)', 'tcp/119'],
  NNTPS: ['news (NNTP), encrypted', 'tcp/563'],
  NTP: ['time servers', 'udp/123'],
  NeighborDiscovery: ['IPv6 neighbor and router discovery', 'icmpv6/133 icmpv6/134 icmpv6/135 icmpv6/136'],
  OSPF: ['OSPF, routes within a network', '89'],
  OpenVPN: ['OpenVPN', 'udp/1194'],
  PBS: ['Proxmox Backup Server', 'tcp/8007'],
  PCA: ['pcAnywhere', 'udp/5632 tcp/5631'],
  PMG: ['Proxmox Mail Gateway web interface', 'tcp/8006'],
  POP3: ['fetching mail (POP3)', 'tcp/110'],
  POP3S: ['fetching mail (POP3), encrypted', 'tcp/995'],
  PPtP: ['PPTP tunnels', '47 tcp/1723'],
  Ping: ['ping', 'icmp/echo-request icmpv6/echo-request'],
  PostgreSQL: ['PostgreSQL', 'tcp/5432'],
  Printer: ['printers (LPD)', 'tcp/515'],
  RDP: ['Windows Remote Desktop', 'tcp/3389'],
  RIP: ['RIP, routes within a network', 'udp/520'],
  RNDC: ['control of BIND', 'tcp/953'],
  Razor: ['Razor, spam checksums', 'tcp/2703'],
  Rdate: ['time synchronization with rdate', 'tcp/37'],
  Rsync: ['rsync server', 'tcp/873'],
  SANE: ['scanners', 'tcp/6566'],
  SMB: ['Windows shares', 'udp/135,445 udp/137:139 udp/1024:65535<137 tcp/135,139,445'],
  SMBswat: ['Samba Web Administration Tool', 'tcp/901'],
  SMTP: ['mail between servers', 'tcp/25'],
  SMTPS: ['SMTP over TLS', 'tcp/465'],
  SNMP: ['SNMP, monitoring', 'udp/161:162 tcp/161'],
  SPAMD: ['SpamAssassin', 'tcp/783'],
  SPICEproxy: ['SPICE guest consoles', 'tcp/3128'],
  SSH: ['SSH', 'tcp/22'],
  SVN: ['Subversion server', 'tcp/3690'],
  SixXS: ['SixXS tunnels for IPv6', 'tcp/3874 udp/3740 41 udp/5072,8374'],
  Squid: ['Squid, web proxy', 'tcp/3128'],
  Submission: ['mail submission from clients', 'tcp/587'],
  Syslog: ['remote logging', 'udp/514 tcp/514'],
  TFTP: ['TFTP', 'udp/69'],
  Telnet: ['Telnet', 'tcp/23'],
  Telnets: ['Telnet, encrypted', 'tcp/992'],
  Time: ['the time protocol of RFC 868', 'tcp/37'],
  Trcrt: ['traceroute', 'udp/33434:33524 icmp/echo-request icmpv6/echo-request'],
  VNC: ['VNC displays 0 to 99', 'tcp/5900:5999'],
  VNCL: ['VNC viewers in listening mode', 'tcp/5500'],
  Web: ['web: HTTP and HTTPS', 'tcp/80 tcp/443'],
  Webcache: ['web caches on port 8080', 'tcp/8080'],
  Webmin: ['Webmin', 'tcp/10000'],
  Whois: ['Whois', 'tcp/43'],
};

export const MACROS: ReadonlyMap<string, string> = new Map(
  Object.entries(NAMES).map(([name, [about]]) => [name, about]),
);

/** Null when there is no such macro. Proxmox VE takes its names in any case. */
export function macroTraffic(name: string): { readonly name: string; readonly traffic: readonly Traffic[] } | null {
  const found = Object.entries(NAMES).find(([known]) => known.toLowerCase() === name.toLowerCase());
  return found === undefined ? null : { name: found[0], traffic: found[1][1].split(' ').map(readTraffic) };
}

function readTraffic(text: string): Traffic {
  const [, name = '', to, from] = /^([^/]+)(?:\/([^<]+))?(?:<(.+))?$/.exec(text) ?? [];
  const protocol = readProtocol(name) ?? 0;
  const isIcmp = protocol === ICMP || protocol === ICMPV6;
  return {
    protocol,
    toPorts: to === undefined || isIcmp ? null : readPorts(to),
    fromPorts: from === undefined ? null : readPorts(from),
    icmpType: to === undefined || !isIcmp ? null : (readIcmpKind(protocol, to)?.icmpType ?? null),
  };
}
