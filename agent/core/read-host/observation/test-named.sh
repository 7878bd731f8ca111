# shellcheck shell=sh
# Reads the devices, images and files that resources name, and prints whether this node has each.

while read -r id kind name; do
  state=missing
  case $kind in
    docker | podman)
      case ${name##*/} in *[:@]*) ;; *) name=$name:latest ;; esac
      [ "$kind" = docker ] && list=/var/lib/docker/image/overlay2/repositories.json || list=/var/lib/containers/storage/overlay-images/images.json
      kind=image
      grep -qsF -e "\"$name\"" -e "/$name\"" "$list" && state=present || [ -s "$list" ] || state=unread ;;
    mount) printf "mount %s\n" "$name"; continue ;;
    definition)
      [ ! -e "$name" ] || state=present
      awk "$list_sources" "$name" 2>/dev/null | while read -r part source; do
        [ "$part" = file ] && path=$source || path=/sys/class/net/$source
        [ -e "$path" ] && found=present || found=missing
        printf "source %s %s %s %s\n" "$id" "$part" "$found" "$source"
      done ;;
    *) [ ! -e "$name" ] || state=present ;;
  esac
  printf "named %s %s %s %s\n" "$id" "$kind" "$state" "$name"
done
