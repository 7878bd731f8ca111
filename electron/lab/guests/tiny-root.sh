# shellcheck shell=sh
# Creates the root file system of a small container in the folder $1.

set -eu
mkdir -p "$1"
cd "$1"
mkdir -p bin sbin dev etc proc sys run tmp
for program in sh sleep; do
  file=$(command -v "$program")
  cp -L "$file" bin/
  for library in $(ldd "$file" | grep -o '/[^ )]*'); do mkdir -p ".${library%/*}"; cp -Ln "$library" ".$library"; done
done
printf %s "$init_program" > sbin/init
chmod 755 sbin/init
