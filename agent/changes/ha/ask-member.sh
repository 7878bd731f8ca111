# shellcheck shell=sh
# Prints whether Pacemaker and sbd run, and the mount of each folder among the arguments.

if pidof pacemakerd >/dev/null 2>&1; then echo pacemaker runs; elif command -v pacemakerd >/dev/null; then echo pacemaker installed; fi
if pidof sbd >/dev/null 2>&1; then echo sbd runs; fi
index=0
for folder; do
  (
    said=$(timeout -s KILL "$within_s" stat -f -- "$folder" 2>&1)
    case $? in
      0) echo "mount $index $(mount_of "$folder")" ;;
      124 | 137) echo "away $index did not respond within $within_s s" ;;
      *) echo "away $index fails with \"${said##*: }\"" ;;
    esac
  ) 2>/dev/null &
  index=$((index + 1))
done
wait
