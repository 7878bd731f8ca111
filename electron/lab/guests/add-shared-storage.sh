# shellcheck shell=sh
# Adds the shared storage of the lab to storage.cfg, once.

grep -qsx "dir: $id" /etc/pve/storage.cfg || cat >> /etc/pve/storage.cfg << END

dir: $id
	path $path
	content images,rootdir
	shared 1
	is_mountpoint 1
END
