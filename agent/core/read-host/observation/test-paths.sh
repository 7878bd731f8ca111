# shellcheck shell=sh
# Reads lines of a volume and its path, and prints whether each exists.

tab=$(printf "\t") datasets=
while IFS=$tab read -r name path; do
  word=missing
  case $path in
    zfs:*)
      [ -n "$datasets" ] || datasets=$(zfs list -H -o name -t filesystem,volume 2>/dev/null | tr "\n" "\t" | grep .) || continue
      case $tab$datasets in *"$tab${path#zfs:}$tab"*) word=found ;; esac ;;
    *) [ ! -e "$path" ] || word=found ;;
  esac
  case $word$name in found*:snippets/*) [ -x "$path" ] || echo "plain $name" ;; esac
  echo "$word $name"
done
