/** Begins new flows between the nodes of Proxmox VE with a script in its own language, and reads what became of them. Pure. */
import { keyOf, type Flow, type Passage } from '../../../../agent/core/firewall/rules/flows.ts';
import { quote } from '../../../../agent/core/shell-word.ts';

/**
 * All nodes run it at the same time. Corosync has the ports of the ring, so no other socket can be opened there. A raw socket gets a
 * copy of each packet that has passed the firewall instead (raw(7)); its filter takes only empty datagrams. knet drops those without
 * a word (udp_transport_rx_is_data in libknet/transport_udp.c). Each comes from a new port, so it belongs to no known flow, and
 * sendto(2) fails with EPERM when the firewall does not let it out. A TCP handshake is reset before its last packet, as in
 * node-scripts/probe-tcp.sh, so that sshd does not count it towards a ban.
 */
// shellcheck skip: This is Perl.
const PROBE = `use strict; use Socket qw(:all); use Fcntl; use Errno;
my $rounds = shift;
my @flows = map { [split] } <STDIN>;
my (%said, %opening);
sub family { $_[0] =~ /:/ ? AF_INET6 : AF_INET }
sub place { my ($ip, $port) = @_; my $bits = inet_pton(family($ip), $ip);
  family($ip) == AF_INET ? pack_sockaddr_in($port, $bits) : pack_sockaddr_in6($port, $bits) }
my @ears;
for my $flow (grep { $_->[0] eq 'hear' } @flows) {
  my (undef, undef, undef, $to) = @$flow;
  next if grep { $_->[1] eq $to } @ears;
  my $header = family($to) == AF_INET ? [0xb1, 0, 0, 0] : [0x01, 0, 0, 0];
  my $filter = join '', map { pack 'SCCL', @$_ } $header, [0x48, 0, 0, 4], [0x15, 0, 1, 8], [6, 0, 0, 128], [6, 0, 0, 0];
  my $ear;
  socket($ear, family($to), SOCK_RAW, IPPROTO_UDP) && setsockopt($ear, SOL_SOCKET, 26, pack('S x![P] P', 5, $filter))
    && bind($ear, place($to, 0)) or next;
  push @ears, [$ear, $to];
  $said{"hears $to"} = 1;
}
for my $flow (grep { $_->[0] eq 'send' && $_->[1] eq 'tcp' } @flows) {
  my (undef, @key) = @$flow;
  socket(my $socket, family($key[2]), SOCK_STREAM, 0) or die "socket: $!\\n";
  fcntl($socket, F_SETFL, O_NONBLOCK);
  setsockopt($socket, IPPROTO_TCP, 12, 0);
  setsockopt($socket, SOL_SOCKET, SO_LINGER, pack('ii', 1, 0));
  $opening{"@key"} = [$socket, place(@key[2, 3])];
}
for (1 .. $rounds) {
  for my $flow (grep { $_->[0] eq 'send' && $_->[1] eq 'udp' } @flows) {
    my (undef, @key) = @$flow;
    socket(my $socket, family($key[2]), SOCK_DGRAM, 0) or die "socket: $!\\n";
    bind($socket, place($key[1], 0)) or next;
    if (defined send($socket, '', 0, place(@key[2, 3]))) { $said{"sent @key"} = 1 }
    elsif ($!{EPERM}) { $said{"denied @key"} = 1 }
  }
  for (1 .. 10) {
    for my $key (keys %opening) {
      my ($socket, $place) = @{$opening{$key}};
      my $isOpen = connect($socket, $place) || $!{EISCONN};
      next if !$isOpen && ($!{EINPROGRESS} || $!{EALREADY});
      $said{($isOpen ? 'open' : $!{ECONNREFUSED} ? 'refused' : 'silent') . " $key"} = 1;
      close $socket;
      delete $opening{$key};
    }
    select undef, undef, undef, 0.025;
  }
  for (@ears) {
    my ($ear, $to) = @$_;
    while (my $peer = recv($ear, my $packet, 128, MSG_DONTWAIT)) {
      next if length $packet < 8;
      my $from = inet_ntop(family($to), (family($to) == AF_INET ? unpack_sockaddr_in($peer) : unpack_sockaddr_in6($peer))[1]);
      my $port = unpack 'x2 n', substr $packet, -8;
      $said{"heard @$_[1 .. 4]"} = 1 for grep { $_->[0] eq 'hear' && $_->[3] eq $to && $_->[4] == $port
        && place($_->[2], 0) eq place($from, 0) } @flows;
    }
  }
}
$said{"silent $_"} = 1 for keys %opening;
print "$_\\n" for keys %said;`;

const ROUNDS_PER_S = 4;

export const probeScript = (seconds: number): string =>
  `limited ${seconds + 15} perl -e ${quote(PROBE)} ${seconds * ROUNDS_PER_S}`;

/** Corosync's older transports log every packet that they cannot read, SCTP has no empty ones, and a fence device answers none. */
export const canProbe = ({ from, isMutual, isUnsure, protocol }: Flow): boolean =>
  from.node !== null && isUnsure !== true && (protocol === 'tcp' || isMutual === true);

/** The input of the script on this node. */
export const probeInput = (flows: readonly Flow[], node: string): string =>
  flows
    .flatMap((flow) => [
      ...(flow.from.node === node ? [`send ${keyOf(flow)}\n`] : []),
      ...(flow.to.node === node && flow.protocol === 'udp' ? [`hear ${keyOf(flow)}\n`] : []),
    ])
    .join('');

/**
 * `said`: the lines that all nodes have printed. `before`: those from before the change, which tell whether a port has a listener: a
 * refusal comes from a closed port as well as from a rule.
 */
export function passageIn(said: ReadonlySet<string>, before: ReadonlySet<string>, flow: Flow): Passage {
  const has = (word: string): boolean => said.has(`${word} ${keyOf(flow)}`);
  if (flow.protocol === 'tcp') {
    const passes = has('open') || (has('refused') && !before.has(`open ${keyOf(flow)}`));
    return { leaves: passes || null, arrives: passes || (has('refused') || has('silent') ? false : null) };
  }
  if (!has('sent')) return { leaves: has('denied') ? false : null, arrives: null };
  return { leaves: true, arrives: has('heard') || (said.has(`hears ${flow.to.address}`) ? false : null) };
}
