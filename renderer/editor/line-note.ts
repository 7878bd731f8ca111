/** Words that the editor shows inside a line. They are no part of the text. */
export interface LineNote {
  readonly line: number;
  /** They stand before this column. */
  readonly column: number;
  readonly text: string;
  readonly isMuted?: boolean;
}
