# shellcheck shell=sh
# Starts a process that runs `restore_file` unless Corosync loads $new_version or stops.

# Restores the former file unless Corosync loads this one or stops in time.
installed=$(sha256sum < "$conf")
(
  trap '' HUP
  for _ in $(seq "$guard_s"); do
    sleep 1
    version=$(print_running_version)
    [ -n "$version" ] && [ "$version" -lt "$new_version" ] && [ "$(sha256sum < "$conf")" = "$installed" ] || exit 0
  done
  restore_file
) </dev/null >/dev/null 2>&1 &
