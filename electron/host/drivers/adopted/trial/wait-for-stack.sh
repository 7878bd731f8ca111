# shellcheck shell=sh
# Waits for the QDevice vote and for Pacemaker, where the node had them before the trial. Needs stack.sh.

end=$(( $(now) + within_s ))
is_back() {
  missing='the QDevice does not vote'
  [ ! -e "$trial/qdevice-vote" ] || has_qdevice_vote || return 1
  missing='Pacemaker has not rejoined the cluster'
  ! grep -qx pacemaker "$trial/stack" || has_joined_pacemaker
}
until is_back; do
  has_not_rolled_back
  [ "$(now)" -lt "$end" ] || { echo "$missing"; exit 77; }
  sleep 1
done
