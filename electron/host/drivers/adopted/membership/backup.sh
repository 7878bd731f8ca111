# shellcheck shell=sh
# Packs the paths among the arguments that exist, and prints the name of the archive. Needs node.sh.
# tar exits with 1 when a file changed while it was read. The archive is then complete, but may be inconsistent.

umask 077
cd / && mkdir -p "$backup_directory" || exit
for path; do shift; [ ! -e "$path" ] || set -- "$@" "$path"; done
[ $# -gt 0 ] || exit 0
archive=$backup_directory/$(date +%Y%m%d-%H%M%S)-$label.tar.gz
[ ! -e "$archive" ] || archive=${archive%.tar.gz}-$$.tar.gz
for _ in 1 2 3; do
  if errors=$(tar -czf "$archive" "$@" 2>&1); then durable "$archive"; echo "$archive"; exit 0; fi
done
rm -f "$archive"; echo "The backup failed: $errors"; exit 1
