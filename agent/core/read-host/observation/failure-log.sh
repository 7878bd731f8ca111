# shellcheck shell=sh
# Prints the log lines of the failed actions of Pacemaker.

{ [ -d /run/systemd/system ] && pidof pacemakerd; } >/dev/null || exit "$no_file"
monitor=$(print_status 2>/dev/null)
case $monitor in *'<failure '* | *' status="failed"'*) ;; *) exit 0 ;; esac
journal() { timeout -k 1 2 journalctl -q -b -o short-unix "$@" 2>/dev/null | grep -aviE "$secret_lines"; }
journal -n 5000 _SYSTEMD_UNIT=pacemaker.service + SYSLOG_FACILITY=3 PRIORITY=3 | grep -aE "$failure_lines" |
  tac | awk '/fenced\[/ ? ++fencer <= 60 : ++others <= 200' | tac | cut -c 1-400
printf '%s\n' "$monitor" | awk "$failed_units" | while read -r id unit; do
  journal -n 60 --unit="$unit" | awk -v id="$id" "$last_words" | cut -c 1-400
done
exit 0
