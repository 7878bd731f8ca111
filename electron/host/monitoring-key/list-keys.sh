# shellcheck shell=sh
# Prints the type and the text of each monitoring key. Follows key-files.sh.

for file in $own_files; do
  [ ! -e "$file" ] || awk -v start="command=\"$folder/" '!/^[ \t]*#/ && index($1, start) { print $2, $3 }' "$file" || exit
done
