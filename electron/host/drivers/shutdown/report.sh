# shellcheck shell=sh
# Prints the phase of the shutdown job in $directory, and its log.

if ! cd "$directory" 2>/dev/null || [ ! -e log ]; then echo not-started; exit; fi
alive=$(systemctl list-jobs --no-legend ringmaster-job.service | grep start; systemctl is-active ringmaster-job.service | grep ^activ)
if cat outcome 2>/dev/null; then cat log; exit; fi
has_rebooted() { ! grep -qxFf boot /proc/sys/kernel/random/boot_id; }
if [ ! -s state ]; then echo preparing
elif has_rebooted && [ -n "$alive" ] && ! grep -q ^starting state; then printf 'starting boot\nBooting\n'; exit
elif [ -n "$alive" ] || { grep -qx powering-off state && ! has_rebooted; } || [ "$(systemctl is-system-running)" = stopping ]; then cat state
else echo halted; fi
tail -n 1 log
