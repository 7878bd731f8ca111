# shellcheck shell=sh
# It follows the Fence Agent API (doc/FenceAgentAPI.md of fence-agents): options come on standard input, and "status" ends with 2
# for a machine that is off. A request is an empty file named ID.ACTION.NODE.request.

action=reboot plug=
if [ "${1:-}" = -o ]; then action=${2:-}; plug=${4:-}; else
  while IFS='=' read -r name value || [ -n "$name" ]; do
    case $name in action) action=$value ;; plug | port) plug=$value ;; esac
  done
fi
fail() { echo "$1" >&2; exit 1; }
ask() {
  case $2 in '' | *[!a-z0-9]*) fail "the lab has no node \"$2\"" ;; esac
  request=$requests/$(cat /proc/sys/kernel/random/uuid).$1.$2
  : > "$request.request"
  for _ in $(seq 300); do
    if [ -e "$request.answer" ]; then
      answer=$(cat "$request.answer")
      rm -f "$request.answer"
      case $answer in failed:*) fail "${answer#failed: }" ;; esac
      return
    fi
    sleep 0.1
  done
  rm -f "$request.request"
  fail 'the power switch of the lab does not answer'
}
case $action in
  metadata) cat << 'END'
<?xml version="1.0" ?>
<resource-agent name="fence_lab" shortdesc="The power switch of the lab">
<longdesc>Kills and starts the nodes of one Ringmaster lab.</longdesc>
<parameters>
  <parameter name="action" unique="0" required="1"><content type="string" default="reboot"/><shortdesc lang="en">Fencing action</shortdesc></parameter>
  <parameter name="plug" unique="0" required="1"><content type="string"/><shortdesc lang="en">Name of the node in the lab</shortdesc></parameter>
</parameters>
<actions><action name="on" automatic="0"/><action name="off"/><action name="reboot"/><action name="status"/><action name="list"/><action name="monitor"/><action name="metadata"/></actions>
</resource-agent>
END
    ;;
  monitor) ask list all ;;
  list) ask list all; echo "$answer" ;;
  status) ask status "$plug"; echo "Status: $answer"; [ "$answer" = ON ] || exit 2 ;;
  on | off | reboot) ask "$action" "$plug" ;;
  *) fail "there is no action $action" ;;
esac
