# shellcheck shell=sh
# Installs the key of Pacemaker Remote from the standard input, which has it in one line of base64.

set -e
umask 077
[ -d /etc/pacemaker ] || install -d -m 750 -g haclient /etc/pacemaker
# read fails for a line that was cut short.
read -r key
printf %s "$key" | base64 -d > "$key_file.new"
chown hacluster:haclient "$key_file.new"
chmod 400 "$key_file.new"
mv -f "$key_file.new" "$key_file"
