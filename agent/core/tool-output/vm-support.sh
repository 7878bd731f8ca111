# shellcheck shell=sh
# Prints the CPU features, firmware, machine types and CPU models that VMs can use here.

exec 2>/dev/null
(. /etc/os-release && echo system "$ID" "$VERSION_ID")
# shellcheck disable=SC2046 # The splitting puts all words on one line.
[ ! -w /dev/kvm ] || [ "$(uname -m)" != x86_64 ] || echo features $(grep -m 1 ^flags /proc/cpuinfo | tr ' ' '\n' | grep -xE "$features")
# shellcheck disable=SC2046 # The splitting puts all words on one line.
[ ! -e /usr/share/OVMF/OVMF_CODE_4M.fd ] || echo firmware 4m $([ ! -e /usr/share/OVMF/OVMF_CODE.fd ] || echo 2m)
machines=$(qemu-system-x86_64 -machine help) || exit 0
# shellcheck disable=SC2046 # The splitting puts all words on one line.
echo machines $(echo "$machines" | grep -oE '^pc-(i440fx|q35)-[0-9.]+ ')
known=$(sed -n "s/.*<model name='\([^']*\)'.*/\1/p" /usr/share/libvirt/cpu_map/x86_*.xml) || exit 0
# shellcheck disable=SC2046 # The splitting puts all words on one line.
echo models $(qemu-system-x86_64 -cpu help | awk '{ print $1 == "x86" ? $2 : $1 }' | grep -xF "$known")
