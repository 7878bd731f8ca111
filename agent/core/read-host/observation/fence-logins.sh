# shellcheck shell=sh
# Logs in to each fence device among the arguments, and prints the result.

PATH=$PATH:/usr/sbin
is_known() { timeout -k 1 4 stonith_admin --list-registered | tr -d ' ' | grep -qxF "$1"; }
log_in() { is_known "$1" && timeout -k 1 15 stonith_admin --query "$1" --timeout 20; }
test_device() {
  log_in "$1"
  code=$?
  case $code in 0 | 124 | 137) ;; *) sleep 2; log_in "$1"; code=$? ;; esac
  case $code in
    0) state=works ;;
    124 | 137) state=late ;;
    *) if is_known "$1"; then state=fails; else state=unused; fi ;;
  esac
}
echo "node $(timeout -k 1 4 crm_node --name)"
for device; do
  { test_device "$device" >/dev/null 2>&1; echo "$state $device"; } &
done
wait
