# shellcheck shell=sh
# Removes a monitoring key. Follows key-files.sh.

result=unchanged
# The script goes first, because a connection that is already open does not need the key again.
if [ -e "$program" ]; then
  rm "$program" || exit
  result=changed
fi
rmdir "${program%/*}" 2>/dev/null
for file in $own_files; do
  grep -qsF "command=\"$program\"" "$file" || continue
  replace_key "$file"
  result=changed
done
echo "$result"
