# shellcheck shell=sh
# Stores the standard input as $name in $folder. The file is called $part until `is_whole` has accepted it.

mkdir -p "$folder" && cd "$folder" || exit 1
[ ! -e "$name" ] || exit "$exists_code"
find . -maxdepth 1 -type f -regextype posix-extended -regex '[.]/[.][0-9a-f]{32}[.]part' -mmin +1440 -delete 2> /dev/null
trap 'rm -f "$part"' EXIT
trap 'exit 1' HUP INT TERM PIPE
cat > "$part" && is_whole && sync "$part" || exit 1
# Some file systems have no hard links.
ln "$part" "$name" 2> /dev/null || { [ ! -e "$name" ] || exit "$exists_code"; mv "$part" "$name"; }
