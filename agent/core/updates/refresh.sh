# shellcheck shell=sh
# Refreshes the package lists. Needs manager.sh.

echo "$manager"
case $manager in
  apt)
    for _ in $(seq 12); do
      said=$(apt-get -q update 2>&1); code=$?
      case $said in *'Could not get lock'*) sleep 5 ;; *) break ;; esac
    done
    printf '%s\n' "$said"
    if [ "$code" = 0 ] && ! printf '%s\n' "$said" | grep -q '^Err:'; then
      mkdir -p "$lists../periodic" && touch "$lists../periodic/update-success-stamp"
    fi
    exit "$code" ;;
  dnf) dnf --assumeno --refresh makecache ;;
  zypper) zypper --non-interactive refresh ;;
esac
