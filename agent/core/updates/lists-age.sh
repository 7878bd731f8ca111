# shellcheck shell=sh
# Prints the age of the package lists in seconds. Needs manager.sh.

exec 2>/dev/null
case $manager in
  apt) ls "$lists"*_Packages* >/dev/null || exit 0; set -- "$lists"*Release "$lists"*_Packages* "$lists"../periodic/update-*stamp ;;
  dnf) set -- /var/cache/dnf/*/repodata/* /var/cache/libdnf5/*/repodata/* ;;
  zypper) set -- /var/cache/zypp/raw/*/repodata/repomd.xml ;;
  *) exit 0 ;;
esac
newest=$(stat -c %Z "$@" | sort -n | tail -n 1)
[ -z "$newest" ] || echo $(($(date +%s) - newest))
