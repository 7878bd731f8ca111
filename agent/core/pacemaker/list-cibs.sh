# shellcheck shell=sh
# Prints a line for each copy of the CIB on this host, and for the running one.

PATH=$PATH:/usr/sbin
describe_cib() {
  tag=$(printf %s "$2" | tr '\n' ' ' | grep -o '<cib [^>]*>' | head -n 1)
  used=no
  case $2 in *'<primitive '* | *'<bundle '*) used=yes ;; esac
  printf 'cib\t%s\t%s\t%s\n' "$1" "$used" "$tag"
}
if [ -e "$cib_directory" ]; then ls "$cib_directory" >/dev/null || exit 1; fi
for file in "$cib_directory/cib.xml" "$cib_directory/cib-"*; do
  case $file in *.sig) continue ;; esac
  [ ! -f "$file" ] || describe_cib "$file" "$(cat "$file")"
done
if pidof pacemakerd >/dev/null; then describe_cib "$running_cib" "$(timeout 20 cibadmin --query 2>/dev/null)"; fi
echo end
