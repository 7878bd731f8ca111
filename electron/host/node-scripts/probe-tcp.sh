#!/bin/sh
# Tests a TCP port. Needs node.sh.

# probe_tcp ADDRESS PORT: prints "open", "refused" or another reason.
# sshd bans an address that often connects without logging in (PerSourcePenalties). With TCP_QUICKACK (12) off, Linux delays
# the last packet of the handshake, and SO_LINGER sends a reset in its place, so the server never gets the connection.
# shellcheck disable=SC2016 # Perl and bash expand them.
probe_tcp() {
  if perl -e 'use Socket qw(getaddrinfo)' 2>/dev/null; then
    output=$(limited 8 perl -e 'use Socket qw(:all);
      my ($error, @peers) = getaddrinfo($ARGV[0], $ARGV[1], { socktype => SOCK_STREAM });
      for my $peer (@peers) {
        my $socket;
        socket($socket, $peer->{family}, SOCK_STREAM, 0) && setsockopt($socket, IPPROTO_TCP, 12, 0)
          && setsockopt($socket, SOL_SOCKET, SO_LINGER, pack("ii", 1, 0)) && connect($socket, $peer->{addr})
          && close($socket) && exit 0;
        $error = "$!";
      }
      print "connect: $error"; exit 1' -- "$1" "$2" 2>&1)
  else
    output=$(limited 8 bash -c 'exec 3<>"/dev/tcp/$0/$1"' "$1" "$2" 2>&1)
  fi
  case $?:$output in
    0:*) echo open ;;
    124:* | 137:*) echo 'no answer' ;;
    *refused*) echo refused ;;
    *) echo "$output" | sed -n '$s/.*: //p' ;;
  esac
}
