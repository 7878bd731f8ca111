# shellcheck shell=sh
# Kills all guests on this node but those that `omit_spared` filters out. `print_vm_pid` reads $id.

list_guests() {
  # shellcheck disable=SC2046 # The paths are patterns.
  { list_vms | sed 's/^/vm:/'
    grep -ls 'populated 1' $(list_event_files '*') | sed 's|.*/lxc/\([0-9]*\)/.*|ct:\1|'
  } | sort -u | omit_spared
}
for guest in $(list_guests); do
  echo "Stopping $guest"
  id=${guest#*:}
  case $guest in
    vm:*) print_vm_pid | xargs -rn1 start-stop-daemon --stop --oknodo --retry TERM/10/KILL/30 --pid ;;
    *) timeout 10 lxc-stop --kill --name "$id"
      for file in $(list_event_files "$id"); do [ ! -e "$file" ] || echo 1 > "${file%.*}.kill"; done ;;
  esac &
done
wait
for _ in $(seq 30); do [ -z "$(list_guests)" ] || sleep 1; done
left=$(list_guests | xargs)
[ -z "$left" ] || { echo "Still running after SIGKILL: $left. Check its storage, or power off this node."; exit 1; }
