# shellcheck shell=sh
# `tell FROM` reports on the update in $dir.
# It prints the state, a form feed, the end of the output, a form feed, and the output after line `from`. The process is looked for
# before its result, which it writes last. systemd is not asked about a unit that has begun: an update may restart systemd too.
# dpkg draws its progress with carriage returns, so a line begins after the last one.

state() {
  boot='' pid=''
  if [ ! -e "$dir/begun" ] && systemctl --quiet is-active "ringmaster-update-${dir##*/}.service" 2>/dev/null; then echo running; return; fi
  [ -e "$dir/begun" ] || { echo not-begun; return; }
  read -r boot pid < "$dir/begun"
  now=$(print_boot_id)
  if [ "$boot" = "$now" ] && [ ! -e "$dir/ended" ] && grep -qsaF "$dir/run" "/proc/$pid/cmdline"; then echo running
  elif [ -s "$dir/ended" ]; then echo ended "$(cat "$dir/ended")"; cat "$dir/refusal" 2>/dev/null
  elif [ "$boot" = "$now" ]; then echo killed
  else echo interrupted; fi
}
tell() {
  state
  printf '\f'; tail -n 100 "$dir/output" 2>/dev/null | tr -d '\f'
  printf '\f'; tail -n +$(($1 + 1)) "$dir/output" 2>/dev/null | head -n "$most_lines" |
    sed -E 's/.*\r(.)/\1/; s/^(.{400}).+/\1.../'
  exit 0
}
tell_last() {
  lines=$(cat "$dir/output" 2>/dev/null | wc -l)
  from=$((lines > $1 ? lines - $1 : 0))
  echo from "$from"
  tell "$from"
}
