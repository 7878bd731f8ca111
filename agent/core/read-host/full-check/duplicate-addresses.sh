# shellcheck shell=sh
# Prints the local addresses among the arguments that another host uses too.

for address; do
  line=$(ip -o address show to "$address")
  case $line in *dadfailed*) echo "$address" ;; *' inet '*)
    arping -V 2>&1 | grep -q iputils || continue
    nic=$(echo "$line" | awk '{ print $2; exit }')
    arping -D -c 1 -w 1 -I "$nic" "$address" | sed -n "s/.*reply from .*\[\(.*\)\].*/$address \1/p" & ;;
  esac
done; wait
