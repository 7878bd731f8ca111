/**
 * Keeps the files of Corosync that a host had before it joined, each under a name that only this join uses. So a rollback never
 * takes away a file that this join did not write, nor restores one of an earlier join. Shell, for /etc/corosync.
 */
import { randomBytes } from 'node:crypto';

const EACH = 'for one in corosync.conf authkey; do';

export const newMark = (): string => `before-join-${randomBytes(4).toString('hex')}`;

export const keepOwnFiles = (mark: string): string =>
  `${EACH} if [ -e "$one" ]; then cp -p "$one" "$one.${mark}"; else : > "$one.${mark}-none"; fi; done`;

export const restoreOwnFiles = (mark: string): string => `${EACH}
  if [ -e "$one.${mark}" ]; then mv -f "$one.${mark}" "$one"
  elif [ -e "$one.${mark}-none" ]; then rm -f "$one" "$one.${mark}-none"; fi || break
done`;

/** Renames the host's own files after the join, so that they stay as those of the last join. */
export const nameOwnFiles = (mark: string): string => `${EACH}
  [ ! -e "$one.${mark}" ] || mv -f "$one.${mark}" "$one.before-join"
  rm -f "$one.${mark}-none"
done`;
