#!/usr/bin/env bash
# Installs each package of the app in dist/packages as a user would, and runs its self-test. It is meant for a runner that is
# thrown away afterwards, and fails when it finds no package.
set -euo pipefail
shopt -s nullglob
cd "$(dirname "$0")/../dist/packages"

tested=0
for package in ringmaster_*.deb *.AppImage *.dmg *.exe; do
  echo "== $package"
  case $package in
    *.deb)
      sudo apt-get -q update
      sudo DEBIAN_FRONTEND=noninteractive apt-get -qy --no-install-recommends install "./$package" xvfb xauth
      xvfb-run --auto-servernum ringmaster --self-test
      ;;
    *.AppImage)
      # The Debian package has brought the libraries and the display. A runner may have no FUSE.
      APPIMAGE_EXTRACT_AND_RUN=1 xvfb-run --auto-servernum "./$package" --self-test
      ;;
    *.dmg)
      # The runner has Apple silicon, and one image is for Intel.
      arch -x86_64 /usr/bin/true || sudo softwareupdate --install-rosetta --agree-to-license
      image=$(mktemp -d)
      installed=$(mktemp -d)/Ringmaster.app
      hdiutil attach -nobrowse -readonly -mountpoint "$image" "$package"
      ditto "$image/Ringmaster.app" "$installed"
      hdiutil detach -force "$image"
      "$installed/Contents/MacOS/Ringmaster" --self-test
      ;;
    *.exe)
      # /S installs without questions. Git's bash would turn it into a path.
      MSYS_NO_PATHCONV=1 "./$package" /S
      "$(cygpath "$LOCALAPPDATA")/Programs/ringmaster/Ringmaster.exe" --self-test
      ;;
  esac
  tested=$((tested + 1))
done

if [ "$tested" = 0 ]; then
  echo "There is no package of the app in $PWD." >&2
  exit 1
fi
