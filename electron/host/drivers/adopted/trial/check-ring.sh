# shellcheck shell=sh
# Fails while the membership lacks what it had before the trial. Needs node.sh.

for _ in 1 2 3; do
  lacks=$(ring_lacks "$(cat "$trial/ring")" "$(ring)")
  [ -n "$lacks" ] || exit 0
  sleep 1
done
echo "$lacks"; exit 77
