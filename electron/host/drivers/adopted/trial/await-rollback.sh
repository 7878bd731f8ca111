# shellcheck shell=sh
# Restarts a rollback timer that is down, and waits for the outcome of its rollback. Needs timer-service.sh.

[ -e "$trial/decided" ] || ! rollback_timer_is_down || restart_rollback_timer || exit 77
end=$(( $(now) + within_s ))
while [ "$(now)" -lt "$end" ]; do
  [ -s "$trial/outcome" ] && ! grep -q '^waits ' "$trial/outcome" && { cat "$trial/outcome"; exit 0; }
  sleep 1
done
echo 'it is still rolling back'
exit 79
