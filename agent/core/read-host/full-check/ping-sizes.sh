# shellcheck shell=sh
# Prints the MTU towards each address among the arguments, and whether packets of that size pass.

command -v ping >/dev/null || exit 127
try() {
  ip=$(getent ahosts -- "$1" | awk '{ print $1; exit }')
  ip=${ip:-$1}
  route=$(ip -o route get "$ip") || return
  card=${route#* dev }
  mtu=$(cat "/sys/class/net/${card%% *}/mtu") || return
  case $ip in *:*) header=48 ;; *) header=28 ;; esac
  [ "$mtu" -le 9216 ] || mtu=9216
  small() { ping -n -c 2 -i 0.2 -W 1 "$ip" >/dev/null; }
  # One answer to a large packet is enough, and a sound path gives it at once.
  if timeout 0.3 ping -n -c 1 -W 1 -M 'do' -s $((mtu - header)) "$ip" >/dev/null; then passes=all
  elif ! small; then passes=none
  elif said=$(ping -n -c 4 -i 0.2 -W 1 -M 'do' -s $((mtu - header)) "$ip" 2>&1); then passes=all
  elif printf %s "$said" | grep -qiE 'frag needed|too long|too big|usage|invalid'; then passes=none
  elif small; then passes=small
  else passes=none; fi
  echo "$1 $mtu $passes"
}
for address; do try "$address" 2>/dev/null & done
wait
