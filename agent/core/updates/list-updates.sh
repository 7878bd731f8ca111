# shellcheck shell=sh
# Prints the pending updates. Needs manager.sh and apt.sh.

case $manager in
  apt)
    steps=$(simulate 2>&1); code=$?
    printf '%s\n' "$steps"
    printf '%s\n' "$steps" | judge any
    unfinished | sed 's/^/unfinished /'
    exit "$code" ;;
  dnf)
    logs=$(mktemp -d) || exit
    trap 'rm -r "$logs"' EXIT
    rpm -qa --qf 'installed %{NAME}.%{ARCH} %{EVR}\n' | sort -V
    dnf --quiet --cacheonly --setopt=logdir="$logs" repoquery --upgrades --latest-limit=1 --qf 'update %{name}.%{arch} %{evr}\n' ;;
  zypper)
    ls /var/cache/zypp/raw/*/repodata >/dev/null 2>&1 || exit 0
    ZYPP_READONLY_HACK=1 ZYPP_LOGFILE=/dev/null zypper --non-interactive --no-refresh --xmlout list-updates ;;
esac
