/** Tells this agent's databases from those of other programs by their first bytes, without opening them. */

/** `application_id` in the header of an SQLite file: "Rngm" (sqlite.org/fileformat.html, 1.3.16). */
export const APPLICATION_ID = 0x526e676d;

/** Bytes to read: the header, and the first page with the names of the tables. */
export const FIRST_PAGE_BYTES = 4096;

const MAGIC = 'SQLite format 3\0';
const ID_AT = 68;

export type DatabaseOwner =
  | 'ours'
  /** The database belongs to another program. */
  | 'other'
  /** Empty, damaged or something else. */
  | 'no-database';

export function databaseOwner(firstPage: Uint8Array): DatabaseOwner {
  const text = new TextDecoder('latin1').decode(firstPage);
  if (!text.startsWith(MAGIC) || firstPage.length < 100) return 'no-database';
  const view = new DataView(firstPage.buffer, firstPage.byteOffset, firstPage.byteLength);
  if (view.getUint32(ID_AT) === APPLICATION_ID) return 'ours';
  // Earlier agents wrote no id. A database with the table `tree` belongs to Proxmox VE, even if such an agent has added
  // its own tables.
  const has = (table: string): boolean => text.includes(`CREATE TABLE ${table} (`);
  return has('entry') && has('state') && !has('tree') ? 'ours' : 'other';
}
