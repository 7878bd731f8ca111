# shellcheck shell=sh
# Receives the files of a trial, runs `prepare_trial`, and starts the rollback timer. Needs stack.sh and timer-service.sh.

umask 077
give_up() { leave_no_trace; echo "$2"; exit "$1"; }
decided() { [ -e "$trial/decided" ]; }
over() { decided && [ -s "$trial/outcome" ] && ! grep -q '^waits ' "$trial/outcome" && { [ ! -e "$trial/disarmed" ] || ! rollback_timer_runs; }; }
# A trial that is decided is over within seconds: its own rollback timer takes it away, or says how it rolled back.
for _ in 1 2 3 4 5 6 7 8; do if ! decided || over; then break; fi; sleep 1; done
# Its timer may be removing that trial right now, and would delete the files of this one.
if over; then
  [ ! -d /run/systemd/system ] || systemctl stop ringmaster-trial.service 2>/dev/null
  leave_no_trace
fi
# Broken off before anything was changed.
if [ ! -s "$trial/meta.json" ] && [ ! -e "$trial/added" ] && [ ! -e "$trial/linked" ] && ! rollback_timer_runs; then leave_no_trace; fi
if decided; then echo 'it is still rolling back from another change'; exit 73; fi
if ! mkdir "$trial" 2>/dev/null; then
  # Without its rollback timer the other change would stay for good.
  rollback_timer_runs || start_rollback_timer
  refuse_second_trial
fi
echo starting > "$timer_pid"
while read -r name data; do printf %s "$data" | base64 -d > "$trial/$name" || give_up 74 'the files did not arrive'; done
(cd "$trial" && sha256sum --status -c sums) || give_up 74 'the files did not arrive whole'
prepare_trial
echo effect > "$trial/phase"
echo $(( $(now) + within_s )) > "$trial/deadline"
start_rollback_timer >/dev/null 2>&1 || give_up 77 'its rollback timer cannot be started'
durable "$trial/"* "$trial" "$trial/.." /etc/systemd/system /etc/systemd/system/multi-user.target.wants
for _ in 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19 20 21 22 23 24 25 26 27 28 29 30 31 32 33 34 35 36 37 38 39 40; do
  rollback_timer_runs && exit 0
  sleep 0.2 2>/dev/null || sleep 1
done
give_up 77 'its rollback timer does not start'
