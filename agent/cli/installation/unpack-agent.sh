# shellcheck shell=sh
# Unpacks the folders among the arguments from the standard input.

set -eu
home="${RINGMASTER_ROOT:-}/var/lib/ringmaster"
in="$home/incoming/upgrade-$$"
mkdir -p "$in" "$home/agents" "$home/runtimes"
trap 'rm -rf "$in"' EXIT
tar -xzf - -C "$in" --no-same-owner
for part; do [ -e "$home/$part" ] || mv -T "$in/$part" "$home/$part"; done
