# shellcheck shell=sh
# Switches a NIC to a bridge and back. trial-script.ts describes its folder, and adds the steps of the network program.

PATH=/usr/sbin:/usr/bin:/sbin:/bin
cd "$folder" || exit 0
exec >> log 2>&1

# ifupdown and systemd-networkd ignore a name that begins with a dot.
put() { partial=${2%/*}/.ringmaster-new; cp -p "$1" "$partial" && sync "$partial" && mv "$partial" "$2" && sync "${2%/*}"; }
install_one() { put "new.$1" "$2"; }
restore_one() { if [ -e "old.$1" ]; then cmp -s "old.$1" "$2" || put "old.$1" "$2"; else rm -f "$2" && sync "${2%/*}"; fi; }
restore_files() { restore_each || failed=yes; }
is_kept() { ln -s rollback verdict 2>/dev/null; [ "$(readlink verdict)" = keep ]; }
now() { cut -d . -f 1 /proc/uptime; }

roll_back() {
  switch_back
  restore_runtime_settings
}

failed=
case $1 in
  switch) set -e; switch; exit ;;
  try)
    deadline=$(($(now) + within_s))
    # The caller must get its answer before the network goes down.
    sleep 1
    # Without this file nothing would be rolled back.
    touch begun || exit 0
    timeout -k 2 "$within_s" sh trial.sh switch || exit 0
    touch switched
    while [ ! -L verdict ] && [ "$(now)" -lt "$deadline" ]; do sleep 0.2; done
    exit 0 ;;
  end) is_kept || [ ! -e begun ] || roll_back ;;
  boot) is_kept || restore_files ;;
  *) exit 2 ;;
esac
# The next boot tries again.
[ -z "$failed" ] || exit 1
rm -rf "$folder.last"
mv "$folder" "$folder.last"
rm -f "$unit_link" "$unit_file"
