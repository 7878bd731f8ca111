# shellcheck shell=sh
# Prints a sentence for each reason why this host cannot get the name $name.

if ! command -v hostname >/dev/null; then echo 'The program "hostname" is not installed. Install it.'
elif unshare --uts true 2>/dev/null && ! said=$(unshare --uts hostname "$name" 2>&1); then echo "The host does not accept the name $name ($said). Choose another name."; fi
for file in /etc /etc/hostname /etc/hosts; do
  [ ! -e "$file" ] || [ -w "$file" ] || echo "$file is read-only or immutable. Make it writable."
done
