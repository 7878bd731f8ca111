/** Words that the editor shows inside a line. They are no part of the text. */
export interface LineNote {
  readonly line: number;
  /** They stand before this column. */
  readonly column: number;
  readonly text: string;
  readonly isMuted?: boolean;
  /** The whole text with the change that this note shows. Copying uses it, so the copy matches the screen. */
  readonly announced?: string;
}
