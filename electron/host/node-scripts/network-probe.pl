# One host's part in a network test without the agent. It needs only the modules of perl-base. network-probe.py is the same program in
# Python: change both together. network/ssh-probe/protocol.ts describes the input and the output.
use strict;
use Config;
use Errno;
use IO::Handle;
use Socket qw(:all);

my ($token, $test_port, $rounds, $interval_ms, $slow_rounds, $limit_s) = @ARGV;
alarm $limit_s;
my ($SO_ATTACH_FILTER, $SO_RCVBUFFORCE, $SIOCGSTAMP, $PMTUDISC_PROBE) = (26, 33, 0x8906, 3);
# perl-base lacks Time::HiRes, so the probe calls gettimeofday(2) by its number where it knows that.
my $gettimeofday = { 'x86_64-linux-gnu' => 96, 'aarch64-linux-gnu' => 169 }->{ $Config{archname} =~ s/-thread.*//r };
my $now = eval { require Time::HiRes; \&Time::HiRes::time } || sub {
  my $time = "\0" x 16;
  return 0 if !$gettimeofday || syscall($gettimeofday, $time, 0) != 0;
  my ($seconds, $microseconds) = unpack 'l!l!', $time;
  return $seconds + $microseconds / 1e6;
};
my (@listeners, @flows, %senders, %seen);

sub get_family { $_[0] =~ /:/ ? AF_INET6 : AF_INET }

sub pack_address {
  my ($address, $port) = @_;
  my $bits = inet_pton(get_family($address), $address) // die "Invalid address\n";
  return $address =~ /:/ ? pack_sockaddr_in6($port, $bits) : pack_sockaddr_in($port, $bits);
}

sub open_listener {
  my ($address) = @_;
  socket(my $listener, get_family($address), SOCK_RAW, IPPROTO_UDP) or die "$!\n";
  # The filter skips the IPv4 header, and accepts datagrams that are for the test port or empty.
  my @code = ([$address =~ /:/ ? 0x01 : 0xb1, 0, 0, 0], [0x48, 0, 0, 2], [0x15, 2, 0, $test_port], [0x48, 0, 0, 4],
    [0x15, 0, 1, 8], [6, 0, 0, 160], [6, 0, 0, 0]);
  my $program = join '', map { pack 'SCCL', @$_ } @code;
  setsockopt($listener, SOL_SOCKET, $SO_ATTACH_FILTER, pack('S x![P] P', scalar @code, $program)) or die "$!\n";
  bind($listener, pack_address($address, 0)) or die "$!\n";
  setsockopt($listener, SOL_SOCKET, $_, pack('i', 4 << 20)) for SO_RCVBUF, $SO_RCVBUFFORCE;
  # The first call turns the timestamps on.
  read_timestamp($listener);
  return $listener;
}

sub open_sender {
  my ($address) = @_;
  socket(my $sender, get_family($address), SOCK_DGRAM, 0) or die "$!\n";
  my ($level, $option) = $address =~ /:/ ? (41, 23) : (0, 10);
  setsockopt($sender, $level, $option, pack('i', $PMTUDISC_PROBE)) or die "$!\n";
  bind($sender, pack_address($address, 0)) or die "$!\n";
  return $sender;
}

sub read_timestamp {
  ioctl($_[0], $SIOCGSTAMP, my $time = "\0" x 16) or return 0;
  my ($seconds, $microseconds) = unpack 'l!l!', $time;
  return sprintf '%d%06d', $seconds, $microseconds;
}

sub send_packet {
  my ($flow) = @_;
  my $start = $now->();
  my $payload = sprintf '%s %d %d %.0f ', $token, $flow->{id}, $flow->{sent}, $start * 1e6;
  if (!defined send($flow->{socket}, pack("A$flow->{bytes}", $payload), MSG_DONTWAIT, $flow->{to})) {
    return if $!{EMSGSIZE};
    $flow->{denied}++ if $!{EPERM};
  }
  print "late $flow->{id} $flow->{sent}\n" if $now->() - $start > 0.0005;
  $flow->{sent}++;
}

sub receive {
  for (@listeners) {
    my ($listener, $address) = @$_;
    for (1 .. 10000) {
      my $peer = recv($listener, my $packet, 160, MSG_DONTWAIT) or last;
      my $datagram = $address =~ /:/ ? $packet : substr $packet, (ord($packet) & 15) * 4;
      next if length $datagram < 8;
      my ($port, $length) = unpack 'x2 n n', $datagram;
      if (substr($datagram, 8) =~ /^$token (\d+ \d+ \d+) /) {
        print "received $1 ", read_timestamp($listener), "\n";
      } elsif ($length == 8 && keys %seen < 10000) {
        my $bits = ($address =~ /:/ ? unpack_sockaddr_in6($peer) : unpack_sockaddr_in($peer))[1];
        my $key = inet_ntop(get_family($address), $bits) . " $address $port";
        print "empty $key\n" if !$seen{$key}++;
      }
    }
  }
}

sub read_command {
  return undef if select(my $bits = "\1", undef, undef, $_[0]) < 1;
  sysread STDIN, my $command, 1;
  return $command // '';
}

while (my $line = <STDIN>) {
  my ($kind, $address, $to, @numbers) = split ' ', $line or last;
  eval {
    if ($kind eq 'listen') {
      push @listeners, [open_listener($address), $address];
    } else {
      my %flow = (sent => 0, denied => 0);
      @flow{qw(port id bytes first step count)} = @numbers;
      $flow{socket} = $senders{"$address $to $flow{port}"} //= open_sender($address);
      push @flows, { %flow, to => pack_address($to, $flow{port}) };
    }
  } or print "failed $address $@";
}
print "no-clock\n" if !$now->();
STDOUT->printflush("ready\n");
exit if read_command(undef) ne 'g';

for my $number (0 .. $rounds + $slow_rounds - 1) {
  for my $flow (@flows) {
    my $age = $number - $flow->{first};
    send_packet($flow) if $age >= 0 && $age % $flow->{step} == 0 && $age / $flow->{step} < $flow->{count};
  }
  receive();
  STDOUT->printflush("round $number\n") if $number % 20 == 0 || $number >= $rounds;
  last if defined read_command($number < $rounds ? $interval_ms / 1000 : 1);
}
print "sent $_->{id} $_->{sent} $_->{denied}\n" for @flows;
STDOUT->printflush("done\n");

receive() until (read_command(0.05) // 'none') eq '';
receive();
my %inodes = map { (stat $_->[0])[1] => 1 } @listeners;
my $dropped = 0;
for my $path ('/proc/net/raw', '/proc/net/raw6') {
  open my $table, '<', $path or next;
  $dropped += $_->[-1] for grep { $inodes{$_->[9]} } map { [split] } <$table>;
}
print "end $dropped\n";
