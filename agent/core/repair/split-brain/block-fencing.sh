# shellcheck shell=sh
# Mounts /bin/false over the fence agents, and kills those that run.

for name in fence_legacy $(sed -n 's/.* type="\(fence_[A-Za-z0-9_-]*\)".*/\1/p' /var/lib/pacemaker/cib/cib.xml); do
  agent=/usr/sbin/$name
  [ "$name" = fence_watchdog ] || [ ! -e "$agent" ] || [ "$agent" -ef /bin/false ] || mount --bind /bin/false "$agent" ||
    echo "Could not block $name."
done
for fencer in $(pidof pacemaker-fenced); do pkill -KILL -P "$fencer"; done
