# shellcheck shell=sh
# The script of the unit. Its argument is the folder of the update. Needs apt.sh.
# NEEDRESTART_MODE: Ubuntu's needrestart would restart services, this unit among them. A shell runs a trap after its command has ended,
# so a shutdown waits for dpkg, and no further step begins.

dir=$1
export PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin HOME=/root LC_ALL=C RINGMASTER_UPDATE="$dir"
export DEBIAN_FRONTEND=noninteractive APT_LISTCHANGES_FRONTEND=none UCF_FORCE_CONFFOLD=1 NEEDRESTART_MODE=l
stopping=''
trap 'stopping=yes' TERM
echo "$(print_boot_id) $$" > "$dir/begun.$$" && ln "$dir/begun.$$" "$dir/begun" || exit 0
rm "$dir/begun.$$"
sync "$dir/begun" "$dir" "$dir/.."
exec >> "$dir/output" 2>&1 < /dev/null
find_manager
when_unlocked() {
  for _ in $(seq "$lock_tries"); do
    [ -z "$stopping" ] || { echo 'E: The unit was stopped before the update had ended.'; return 1; }
    before=$(wc -l < "$dir/output")
    "$@" && return
    code=$?
    tail -n +$((before + 1)) "$dir/output" | grep -qE '^E: Could not get lock|^dpkg: error: .* locked by another process' || break
    sleep 5
  done
  return "$code"
}
upgrade() {
  if [ -n "$(unfinished)$(ls "${status%/*}/updates")" ]; then
    echo 'dpkg has not finished an earlier installation.'
    # A package whose dependency is not unpacked yet fails here, and apt-get then installs both.
    when_unlocked dpkg --admindir="${status%/*}" --force-confdef --force-confold --configure --pending
  fi
  # This spares the download of an update that the hook would refuse.
  simulate 2>/dev/null | judge "$(cat "$dir/agreed")" > "$dir/refusal"
  [ ! -s "$dir/refusal" ] || return 1
  # shellcheck disable=SC2046 # repair_option prints one word or none.
  when_unlocked apt-get -q -y $(repair_option) -o Dpkg::Use-Pty=0 \
    -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold \
    -o "DPkg::Pre-Install-Pkgs::=. $dir/check" -o DPkg::Tools::Options::.::Version=2 dist-upgrade
}
upgrade
echo $? > "$dir/ended.new" && sync "$dir/ended.new" "$dir/output" && mv "$dir/ended.new" "$dir/ended" && sync "$dir"
