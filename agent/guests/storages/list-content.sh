# shellcheck shell=sh
# The arguments are pairs of a content and its folder. A qcow2 image has its virtual size at byte 24 (QEMU, qcow2.txt).

while [ $# -gt 0 ]; do
  line="|$1|%y|%s|%T@|%P\\0"
  if [ ! -d "$2" ]; then :
  elif [ "$1" = images ]; then
    find -L "$2" -ignore_readdir_race -mindepth 2 -maxdepth 2 \
      \( -type f -name '*.qcow2' -exec od -An -j24 -N8 --endian=big -tu8 {} \; -o -true \) -printf "$line" || exit
  else
    find -L "$2" -ignore_readdir_race -mindepth 1 -maxdepth 1 -printf "$line" || exit
  fi
  shift 2
done
