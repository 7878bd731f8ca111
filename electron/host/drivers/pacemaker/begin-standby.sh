# shellcheck shell=sh
# Puts the node into standby, unless no other node could run its resources. Follows standby-node.sh.

! is_on "$node" standby || exit 0
other=
partition=$(ask_pacemaker crm_node --partition) || silent
for one in $partition; do [ "$one" = "$node" ] || is_on "$one" standby || other=$one; done
if [ -z "$other" ]; then
  resources=$(pacemaker_resources) || silent
  [ -z "$resources" ] || { echo "$alone_word"; exit 0; }
fi
attribute "$node" ringmaster-standby --update on 2>&1 && attribute "$node" standby --update on 2>&1
